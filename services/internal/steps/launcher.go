package steps

import (
	"encoding/gob"
	"errors"
	"net"
	"time"

	"pestle/faults/tracer"
)

// maxOrders limits the orders that are queued for a launcher. Each thread waits for one at most.
const maxOrders = 4096

// launcher is the harness's side of one start of an instance.
type launcher struct {
	observer
	conn    net.Conn
	orders  chan tracer.Order
	polls   pollFinder
	handled map[string]bool // the inputs for which Config.Handled has been called

	connections map[string]map[uint64]bool // the sockets over which it has talked to each peer, by the peer's name

	impaired bool // a fault on its calls is in force; only the goroutine that serves it uses this
}

func (l *launcher) send(verb tracer.Verb, tid int) { l.sendOrder(tracer.Order{Verb: verb, TID: tid}) }

// sendOrder queues an order. A launcher that has stopped reading is cut off, which frees its threads.
func (l *launcher) sendOrder(order tracer.Order) {
	select {
	case l.orders <- order:
	default:
		l.conn.Close()
	}
}

// markHandled records an input, and reports whether it is new.
func (l *launcher) markHandled(input string) bool {
	known := l.handled[input]
	l.handled[input] = true
	return !known
}

func (l *launcher) writeOrders(done <-chan struct{}) {
	for {
		select {
		case order := <-l.orders:
			_, _ = l.conn.Write(order.Encode()) // the reader notices a broken connection
		case <-done:
			return
		}
	}
}

func (w *Watcher) acceptLaunchers() {
	for {
		switch conn, err := w.listener.Accept(); {
		case err == nil:
			w.running.Go(func() { w.serve(conn) })
		case errors.Is(err, net.ErrClosed):
			return
		default:
			time.Sleep(50 * time.Millisecond) // the process is out of descriptors
		}
	}
}

// addLauncher registers a connection, or returns nil after Close.
func (w *Watcher) addLauncher(conn net.Conn) *launcher {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil
	}
	l := &launcher{
		observer: observer{life: &life{}, findIDs: w.config.FindIDs, namePeer: w.namePeer, secure: map[uint64]bool{}},
		conn:     conn, orders: make(chan tracer.Order, maxOrders), handled: map[string]bool{}, connections: map[string]map[uint64]bool{},
	}
	w.launchers[l.life] = l
	w.sendMode(l)
	if w.refusal != nil {
		l.sendOrder(*w.refusal)
	}
	return l
}

// serve handles a launcher's events until its connection ends.
func (w *Watcher) serve(conn net.Conn) {
	defer conn.Close()
	l := w.addLauncher(conn)
	if l == nil {
		return
	}
	done := make(chan struct{})
	defer close(done)
	w.running.Go(func() { l.writeOrders(done) })
	var hello tracer.Hello
	in := gob.NewDecoder(conn)
	err := in.Decode(&hello)
	*l.life = life{instance: hello.Instance, service: hello.Service}
	for err == nil {
		var e tracer.Event
		if err = in.Decode(&e); err == nil {
			w.dispatch(l, e)
		}
	}
	w.noteImpairment(l, tracer.Event{Op: tracer.Restored})
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.launchers, l.life)
}

// namePeer names the peer at an address. A guess is kept, so that it outlasts the peer's restarts.
func (w *Watcher) namePeer(address string) string {
	if name := w.config.NameOf(address); name != "" {
		return name
	}
	name, known := w.guesses.Load(address)
	if !known {
		name, _ = w.guesses.LoadOrStore(address, guessPeer(address))
	}
	return name.(string)
}
