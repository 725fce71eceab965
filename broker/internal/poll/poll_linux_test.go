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

const forever = time.Duration(1<<63 - 1)

func idle() bool { return true }

func newPoller(t *testing.T) *Poller {
	t.Helper()
	p := New()
	if p == nil {
		t.Fatal("Linux provides no poller")
	}
	t.Cleanup(p.Close)
	return p
}

// connect returns both ends of a TCP connection. The poller has adopted the near one.
func connect(t *testing.T, p *Poller) (near, far net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if far, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if near, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	near = p.Adopt(near)
	t.Cleanup(func() { near.Close(); far.Close() })
	return near, far
}

// lend starts a loan, and returns a channel that is closed when Lend has returned.
func lend(p *Poller, sock net.Conn, consume func([]byte) int) <-chan struct{} {
	over := make(chan struct{})
	go func() { defer close(over); Lend(sock, consume) }()
	for !lent(p, sock) {
		runtime.Gosched()
	}
	return over
}

func lent(p *Poller, sock net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return sock.(*Conn).consume != nil
}

func all(data []byte) int { return len(data) }

// The input passes from the poller to the reader and back many times.
func TestInputIsWholeAndInOrderAcrossLoans(t *testing.T) {
	p := newPoller(t)
	near, far := connect(t, p)
	sent := make([]byte, 4<<20)
	for i := range sent {
		sent[i] = byte(i % 251)
	}
	go func() { _, _ = far.Write(sent); far.Close() }()

	var got []byte
	var polled, read int
	failure := make(chan error, 1)
	go func() {
		defer p.Interrupt()
		for block := make([]byte, 30_000); ; {
			Lend(near, func(data []byte) int {
				n := min(len(data), 1000)
				got, polled = append(got, data[:n]...), polled+n
				return n
			})
			n, err := near.Read(block)
			if got, read = append(got, block[:n]...), read+n; err != nil {
				failure <- err
				return
			}
		}
	}()
	for len(failure) == 0 {
		p.Wait(forever, func() bool { return len(failure) == 0 })
	}
	if err := <-failure; !errors.Is(err, io.EOF) || !bytes.Equal(got, sent) || polled == 0 || read == 0 {
		t.Errorf("%d bytes were polled and %d read, equal to those sent: %v; then %v", polled, read, bytes.Equal(got, sent), err)
	}
}

func TestWhatEndsABlockedReadEndsALoan(t *testing.T) {
	past := time.Unix(1, 0)
	for name, c := range map[string]struct {
		act  func(net.Conn) error
		want error
	}{
		"Close":           {net.Conn.Close, net.ErrClosed},
		"SetDeadline":     {func(c net.Conn) error { return c.SetDeadline(past) }, os.ErrDeadlineExceeded},
		"SetReadDeadline": {func(c net.Conn) error { return c.SetReadDeadline(past) }, os.ErrDeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPoller(t)
			near, _ := connect(t, p)
			over := lend(p, near, all)
			if err := c.act(near); err != nil {
				t.Fatal(err)
			}
			<-over
			Lend(near, all) // must not block
			if _, err := near.Read(make([]byte, 1)); !errors.Is(err, c.want) {
				t.Errorf("Read returned %v, want %v", err, c.want)
			}
		})
	}
}

// The kernel reports a reset only once, so the poller must keep it for the reader.
func TestReaderGetsTheErrorThatThePollerSaw(t *testing.T) {
	p := newPoller(t)
	near, far := connect(t, p)
	over := lend(p, near, all)
	if err := errors.Join(far.(*net.TCPConn).SetLinger(0), far.Close()); err != nil {
		t.Fatal(err)
	}
	for lent(p, near) {
		p.Wait(forever, idle)
	}
	<-over
	if _, err := near.Read(make([]byte, 1)); err == nil || errors.Is(err, io.EOF) {
		t.Errorf("Read returned %v, want a reset", err)
	}
}

func TestReadersTakeOverWhenThePollerCloses(t *testing.T) {
	p := newPoller(t)
	near, far := connect(t, p)
	over := lend(p, near, all)
	p.Close()
	<-over
	Lend(near, all) // must not block
	got := make([]byte, 2)
	if _, err := far.Write([]byte("ab")); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(near, got); err != nil || string(got) != "ab" {
		t.Errorf("read %q, %v", got, err)
	}
}

// The buffer has room for two reads, and every socket always has input. Each must get its turn,
// and its input must stay intact until the next Wait.
func TestBusySocketsTakeTurns(t *testing.T) {
	p := newPoller(t)
	p.buffer = p.buffer[:ReadSize+1]
	const sockets = 8
	served, blocks := map[byte]bool{}, map[byte][]byte{}
	var senders []net.Conn
	for i := range byte(sockets) {
		near, far := connect(t, p)
		lend(p, near, func(data []byte) int { blocks[i] = data; return len(data) })
		senders = append(senders, far)
	}
	for round := 0; len(served) < sockets; round++ {
		if round > 100*sockets {
			t.Fatalf("only %d of %d sockets were read", len(served), sockets)
		}
		for i, far := range senders {
			if round > 0 && blocks[byte(i)] == nil {
				continue // its last byte is still unread
			}
			if _, err := far.Write([]byte{byte(i)}); err != nil {
				t.Fatal(err)
			}
		}
		clear(blocks)
		p.Wait(forever, idle)
		for i, data := range blocks {
			if served[i] = true; len(blocks) > 2 || !bytes.Equal(data, []byte{i}) {
				t.Fatalf("one Wait read %v", blocks)
			}
		}
	}
}

// A missed interrupt or deadline makes this test hang.
func TestWaitEndsAtAnInterruptOrItsLimit(t *testing.T) {
	p := newPoller(t)
	work := make(chan struct{}, 1)
	for range 2000 {
		go func() { work <- struct{}{}; p.Interrupt() }()
		for len(work) == 0 {
			p.Wait(forever, func() bool { return len(work) == 0 })
		}
		<-work
	}
	p.prepareToPark(forever)
	p.Wait(time.Nanosecond, idle)
	if p.parked.Load() {
		t.Error("the poller still counts as waiting")
	}
}
