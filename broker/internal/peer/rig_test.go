package peer

import (
	"bytes"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"pestle/broker/internal/poll"
)

// patience is the timeout for events that must happen. It only keeps a failing test from
// hanging.
const patience = 2 * time.Minute

// node is a Transport under test, together with the frames it has received.
type node struct {
	*Transport
	id      uint64
	address string
	arrived chan *Frame
	log     *logBuffer
	held    atomic.Bool // if true, delivered frames are not released automatically
}

// start runs a node on loopback. An empty address picks a free port.
func start(t *testing.T, id uint64, address string, set func(*limits)) *node {
	t.Helper()
	return startWith(t, id, address, func(n *node) {
		if set != nil {
			set(&n.limits)
		}
	})
}

// startWith is like start, but lets the caller change the whole node before it serves.
func startWith(t *testing.T, id uint64, address string, set func(*node)) *node {
	t.Helper()
	if address == "" {
		address = "127.0.0.1:0"
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	n := &node{id: id, address: l.Addr().String(), arrived: make(chan *Frame, 1<<16), log: &logBuffer{}}
	n.Transport = New(Config{Node: id, Listener: l, Deliver: n.deliver, Log: slog.New(slog.NewTextHandler(n.log, nil))})
	n.limits.open = patience
	if id%2 == 0 { // the tests then cover both ways of reading
		n.cfg.Poller = startPoller(t)
	}
	set(n)
	n.Serve()
	t.Cleanup(n.Close)
	return n
}

// startPoller returns a poller that reads its sockets until the end of the test.
func startPoller(t *testing.T) *poll.Poller {
	p := poll.New()
	if p == nil {
		return nil
	}
	var over atomic.Bool
	var polling sync.WaitGroup
	polling.Go(func() {
		for !over.Load() {
			p.Wait(patience, func() bool { return !over.Load() })
		}
	})
	t.Cleanup(func() {
		over.Store(true)
		p.Interrupt()
		polling.Wait()
		p.Close()
	})
	return p
}

func (n *node) deliver(f *Frame) {
	if !n.held.Load() {
		f.Release()
	}
	n.arrived <- f
}

func (n *node) tell(to *node, frames ...string) {
	for _, f := range frames {
		n.Tell(to.id, to.address, []byte(f))
	}
	n.Flush(true)
}

func (n *node) next(t *testing.T) *Frame {
	t.Helper()
	select {
	case f := <-n.arrived:
		return f
	case <-time.After(patience):
		t.Fatalf("node %d gets nothing; its log:\n%s", n.id, n.log)
		return nil
	}
}

func (n *node) want(t *testing.T, from uint64, frames ...string) {
	t.Helper()
	for _, want := range frames {
		if f := n.next(t); f.From != from || string(f.Data) != want {
			t.Fatalf("node %d got %q from %d, want %q from %d", n.id, f.Data, f.From, want, from)
		}
	}
}

// connect sends probe frames from n to the other node until one arrives.
func (n *node) connect(t *testing.T, to *node) {
	t.Helper()
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); {
		n.tell(to, "hello")
		select {
		case <-to.arrived:
			return
		case <-time.After(5 * time.Millisecond):
		}
	}
	t.Fatalf("node %d does not reach node %d; its log:\n%s", n.id, to.id, n.log)
}

// skipTo discards received frames, such as leftover probes from connect, up to and
// including the given frame.
func (n *node) skipTo(t *testing.T, frame string) {
	t.Helper()
	for string(n.next(t).Data) != frame {
	}
}

func (n *node) stats(peer uint64) Stats {
	for _, s := range n.Stats() {
		if s.Node == peer {
			return s
		}
	}
	return Stats{}
}

// logBuffer collects log output that tests can read concurrently.
type logBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// waitFor polls ok until it returns true, and fails the test on timeout.
func waitFor(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !ok(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited %v for %s", patience, what)
		}
	}
}

func dial(t *testing.T, to *node) net.Conn {
	t.Helper()
	sock, err := net.Dial("tcp", to.address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sock.Close() })
	if err := sock.SetDeadline(time.Now().Add(patience)); err != nil {
		t.Fatal(err)
	}
	return sock
}
