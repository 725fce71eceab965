package poll

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"testing"
	"time"
)

// keepBusy makes the poller read enough blocks from a lent socket to detach it, and reports
// whether it did.
func keepBusy(t *testing.T, p *Poller, near, far net.Conn) (detached bool) {
	t.Helper()
	read := 0
	over := lend(p, near, func(data []byte) int { read += len(data); return len(data) })
	for sent := 1; sent <= 2*detachAfter; sent++ {
		if _, err := far.Write([]byte{1}); err != nil {
			t.Fatal(err)
		}
		for read < sent {
			p.Wait(forever, idle)
		}
	}
	Recall(near)
	<-over
	return inspect(near, func(d *descriptor) bool { return d.handle == nil })
}

func inspect(sock net.Conn, test func(*descriptor) bool) bool {
	d := &sock.(*Conn).sock
	d.mu.Lock()
	defer d.mu.Unlock()
	return test(d)
}

func TestADetachedSocketIsStillAConnection(t *testing.T) {
	read := func(c net.Conn) error { _, err := c.Read(make([]byte, 1)); return err }
	write := func(c net.Conn) error { _, err := c.Write([]byte{1}); return err }
	past := time.Unix(1, 0)
	for name, c := range map[string]struct {
		act  func(near, far net.Conn) error
		want error
	}{
		"reading":        {func(near, far net.Conn) error { return errors.Join(write(far), read(near)) }, nil},
		"writing":        {func(near, far net.Conn) error { return errors.Join(write(near), read(far)) }, nil},
		"end of input":   {func(near, far net.Conn) error { return errors.Join(far.Close(), read(near)) }, io.EOF},
		"half close":     {func(near, far net.Conn) error { return errors.Join(near.(*Conn).CloseWrite(), read(far)) }, io.EOF},
		"close":          {func(near, far net.Conn) error { return errors.Join(near.Close(), read(far)) }, io.EOF},
		"read if closed": {func(near, _ net.Conn) error { return errors.Join(near.Close(), read(near)) }, net.ErrClosed},
		"call if closed": {func(near, _ net.Conn) error { return errors.Join(near.Close(), near.(*Conn).CloseWrite()) }, net.ErrClosed},
		"read deadline":  {func(near, _ net.Conn) error { return errors.Join(near.SetDeadline(past), read(near)) }, os.ErrDeadlineExceeded},
		"write deadline": {func(near, _ net.Conn) error { return errors.Join(near.SetDeadline(past), write(near)) }, os.ErrDeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPoller(t)
			near, far := connect(t, p)
			if !keepBusy(t, p, near, far) {
				t.Fatal("the socket was not detached")
			}
			if err := c.act(near, far); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}

// The second round writes through the handle that replaces the original one.
func TestASocketStaysAttachedDuringAWrite(t *testing.T) {
	p := newPoller(t)
	near, far := connect(t, p)
	if err := errors.Join(near.(*Conn).sock.handle.(*net.TCPConn).SetWriteBuffer(64<<10), far.(*net.TCPConn).SetReadBuffer(256<<10)); err != nil {
		t.Fatal(err)
	}
	sent := bytes.Repeat([]byte("abc"), 1<<20)
	for range 2 {
		written := make(chan error)
		go func() { _, err := WriteBuffers(near, net.Buffers{sent[:1], sent[1:]}); written <- err }()
		for inspect(near, func(d *descriptor) bool { return d.users == 0 }) {
			runtime.Gosched()
		}
		if keepBusy(t, p, near, far) {
			t.Fatal("the socket was detached during a write")
		}
		got := make([]byte, len(sent))
		_, err := io.ReadFull(far, got)
		if err = errors.Join(err, <-written); err != nil || !bytes.Equal(got, sent) {
			t.Fatalf("the output did not arrive whole: %v", err)
		}
		if !keepBusy(t, p, near, far) {
			t.Fatal("the socket was not detached after the write")
		}
	}
	if err := near.SetWriteDeadline(time.Now().Add(time.Hour)); err != nil || keepBusy(t, p, near, far) {
		t.Errorf("the socket has lost its write deadline: %v", err)
	}
}

// A missed interrupt makes this test hang.
func TestAnInterruptEndsABlockedWait(t *testing.T) {
	p := newPoller(t)
	for range 100 {
		p.blocked.Store(true)
		go p.Interrupt()
		for !p.set.pending() {
			p.set.block(time.Hour)
		}
		if p.Wait(0, idle); p.set.collect(0) {
			t.Fatal("the interrupt would end the next wait too")
		}
	}
}

// A busy Wait ends after yieldEvery in any case, so a missed interrupt would only be slow.
func TestAnInterruptAfterTheLastCheckForWorkRingsTheBell(t *testing.T) {
	p := newPoller(t)
	p.block(forever, func() bool { p.Interrupt(); return true })
	if !p.set.pending() {
		t.Error("the wait ended by its time limit, not by the interrupt")
	}
}
