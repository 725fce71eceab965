package server

import (
	"bytes"
	"encoding/binary"
	"io"
	"slices"
	"testing"
	"time"

	"pestle/broker/internal/poll"
	"pestle/broker/internal/queue"
	"pestle/broker/step"
)

// The writer goroutine sends the output that did not fit in the socket buffer. Every byte
// sent is reported to the core exactly once.
func TestOutputIsWholeAndInOrderThroughAFullSocket(t *testing.T) {
	sock, far := socketPair(t)
	mail := queue.New[message]()
	c := newConn(1, sock, mail, newSegmentTimes(), lifecycle{}, newBudget(1))
	var all []byte
	told := 0
	for word := uint32(0); len(all) < 16<<20; word++ {
		block := bytes.Repeat(binary.BigEndian.AppendUint32(nil, word), 1000)
		all = append(all, block...)
		c.send(block, false, time.Now())
		told += c.writeNow()
	}
	if told == 0 || told == len(all) {
		t.Fatalf("%d bytes of %d were written at once: the socket was not filled", told, len(all))
	}
	got := make([]byte, len(all))
	if _, err := io.ReadFull(far, got); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, all) {
		t.Error("what arrived is not what was sent")
	}
	c.finish()
	<-c.writerGone
	for _, m := range mail.Take(nil) {
		if m.event.Kind == step.EvSent {
			told += m.event.N
		}
	}
	if told != len(all) {
		t.Errorf("%d bytes were told to be sent, want %d", told, len(all))
	}
}

// After the event loop has written to a socket itself, it runs the broker's state machine
// again without waiting for another event, because the state machine may be waiting for
// that write to complete.
func TestInlineWritesAreReportedToTheCore(t *testing.T) {
	sock, far := socketPair(t)
	segments := newSegmentTimes()
	c := newConn(1, sock, queue.New[message](), segments, lifecycle{}, newBudget(1))
	l := &loop{
		mail: queue.New[message](), peers: newPeers(t, 1), core: newCore(t), ready: make(chan struct{}),
		conns: map[step.ConnID]*conn{1: c}, segments: segments,
	}
	l.fx.List = []step.Effect{{Kind: step.FxSend, Conn: 1, Data: []byte("abc")}}
	if _, err := l.applyEffects(step.Time{}); err != nil {
		t.Fatal(err)
	}
	got := make([]byte, 3)
	if _, err := io.ReadFull(far, got); err != nil || string(got) != "abc" {
		t.Fatalf("%q arrived, %v", got, err)
	}
	if !l.eager {
		t.Fatal("the core waits for the next event")
	}
	if batch := l.nextBatch(nil, nil); len(batch) != 0 || l.eager {
		t.Errorf("the next batch is %+v, want an empty one, once", batch)
	}
}

func TestNothingOvertakesTheWriter(t *testing.T) {
	sock, _ := socketPair(t)
	c := newConn(1, sock, queue.New[message](), newSegmentTimes(), lifecycle{}, newBudget(1))
	c.send([]byte("first"), false, time.Now())
	if out, _, _ := c.take(nil); string(out.tail) != "first" {
		t.Fatalf("the writer gets %q", out.tail)
	}
	c.send([]byte("second"), false, time.Now())
	if n := c.writeNow(); n != 0 {
		t.Errorf("%d bytes overtook what the writer has", n)
	}
	c.markWritten()
	if n := c.writeNow(); n != len("second") {
		t.Errorf("%d bytes were written when the writer was done, want all", n)
	}
}

// A batch with output for very many connections must not hold up the event loop.
func TestWriterGoroutinesServeTheConnectionsBeyondTheLimit(t *testing.T) {
	sock, _ := socketPair(t)
	c := newConn(1, sock, queue.New[message](), newSegmentTimes(), lifecycle{}, newBudget(1))
	l := &loop{toFlush: append(slices.Repeat([]*conn{{}}, maxInlineWrites), c)}
	c.writerRuns.Store(true) // so that the output stays queued
	c.send([]byte("abc"), false, time.Now())
	l.flush(step.Time{})
	if len(c.out.tail) != 3 || len(c.wake) != 1 {
		t.Errorf("the loop left %d bytes, the writer was woken %d times; want 3 and 1", len(c.out.tail), len(c.wake))
	}
}

func TestStreamsAreLeftToTheReaderGoroutine(t *testing.T) {
	sock, _ := socketPair(t)
	c := newConn(1, sock, queue.New[message](), newSegmentTimes(), lifecycle{}, newBudget(1))
	if n := c.forwardPolled(make([]byte, poll.ReadSize)); n != 0 || !c.mail.Empty() {
		t.Errorf("the event loop took %d bytes of a full read", n)
	}
	if n := c.forwardPolled(make([]byte, 200)); n != 200 || c.mail.Empty() {
		t.Errorf("the event loop took %d bytes of 200", n)
	}
}

// A flush may come at any moment of a writer goroutine's retirement.
func TestOutputIsNeverLeftWithoutAWriter(t *testing.T) {
	sock, far := socketPair(t)
	c := newConn(1, sock, queue.New[message](), newSegmentTimes(), lifecycle{}, newBudget(1))
	c.writerRuns.Store(true) // this test is the writer
	c.send([]byte("a"), false, time.Now())
	c.flush()
	if c.retireWriter() {
		t.Fatal("the writer ends although it was woken")
	}
	<-c.wake
	if !c.retireWriter() {
		t.Fatal("a writer without work stays")
	}
	c.finish()
	if got, err := io.ReadAll(far); string(got) != "a" {
		t.Errorf("the next writer has sent %q, %v", got, err)
	}
}
