// Package generatordriver runs the generator (see package generator) against real brokers, with
// sockets, HTTP and real timers.
//
// All methods must be called on the caller's main loop. Background goroutines only wait for
// the network or a timer, and hand their results to that loop through Options.Post.
package generatordriver

import (
	"context"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"pestle/history"
	"pestle/history/stream"
	"pestle/run/generator"
	"pestle/scenarios"
	"pestle/systems"
)

const (
	// settleLimit is how long the generator may work off its backlog before it lists what is left.
	settleLimit = 30 * time.Second
	// listingLimit is how long the listing may take after that.
	listingLimit = 10 * time.Second
	// deafPoll is how often a connection that is not being read checks whether it may be again.
	deafPoll = 10 * time.Millisecond
	// writeTimeout limits a write to a socket. Commands are too small to fill its buffer.
	writeTimeout = time.Second
)

// Transport connects to brokers.
type Transport interface {
	// WithSocket calls use with a new NSQ connection, unless none can be opened. The
	// connection closes when use returns or ctx is done.
	WithSocket(ctx context.Context, n systems.Node, use func(net.Conn))
	// DoPatiently sends an HTTP request, and waits for as long as its context allows.
	DoPatiently(n systems.Node, r *http.Request) (*http.Response, error)
}

// Options configures a Runner.
type Options struct {
	Plan      scenarios.Plan
	Kinds     []string // the side topics to run
	Nodes     []systems.Node
	Transport Transport

	Post func(func())        // runs a function on the main loop; it is called from other goroutines
	Note func(history.Event) // writes a note; a zero T means now
	// Hold says that notes may still be backdated to the given time, but no further. Its
	// argument is math.MaxInt64 once the Runner is shut down.
	Hold func(from int64)
}

// Runner runs the generator of one run. It implements generator.World.
type Runner struct {
	o         Options
	ctx       context.Context
	cancel    context.CancelFunc
	generator *generator.Rounds

	serving  map[string]bool // by broker name
	conns    map[generator.Conn]*conn
	lastConn generator.Conn
	monitor  monitor
	giveUpAt int64 // when to stop waiting for the listing; 0 until Stop is called
}

// conn is an NSQ connection.
type conn struct {
	socket net.Conn // nil until it is connected
	close  context.CancelFunc
	deaf   atomic.Bool // the connection is not being read
}

// New returns a Runner whose background work ends with ctx.
func New(ctx context.Context, o Options) *Runner {
	r := &Runner{o: o, serving: map[string]bool{}, conns: map[generator.Conn]*conn{}}
	r.ctx, r.cancel = context.WithCancel(ctx)
	r.generator = generator.NewRounds(generator.ConfigOf(o.Plan, o.Kinds), r)
	return r
}

// SetServing records that a broker has become ready, or has exited.
func (r *Runner) SetServing(broker string, serving bool) { r.serving[broker] = serving }

// Start creates the topics and starts their clients.
func (r *Runner) Start() {
	r.startMonitor()
	r.generator.Start()
}

// Stop ends the drawing of requests. The generator then works off its backlog and lists what is left.
func (r *Runner) Stop() {
	r.giveUpAt = r.Now() + int64(settleLimit+listingLimit)
	r.generator.Stop(r.Now() + int64(settleLimit))
}

// Listing reports whether the stopped generator has yet to list what is left, and still has time.
func (r *Runner) Listing() bool { return r.Now() < r.giveUpAt && !r.generator.Done() }

// Shutdown ends all background work. The Runner writes no notes afterwards.
func (r *Runner) Shutdown() {
	r.generator.Abort()
	r.cancel()
	r.stopMonitor()
}

// post runs a function on the main loop, unless the Runner has been shut down by then.
func (r *Runner) post(do func()) {
	r.o.Post(func() {
		if r.ctx.Err() == nil {
			do()
		}
	})
}

func (r *Runner) node(name string) systems.Node {
	return r.o.Nodes[slices.IndexFunc(r.o.Nodes, func(n systems.Node) bool { return n.Name == name })]
}

// Now implements generator.World.
func (r *Runner) Now() int64 { return stream.Now() }

// WallClock implements generator.World.
func (r *Runner) WallClock() int64 { return time.Now().UnixNano() }

// After implements generator.World.
func (r *Runner) After(delay int64, do func()) {
	time.AfterFunc(time.Duration(delay), func() { r.post(do) })
}

// Note implements generator.World.
func (r *Runner) Note(e history.Event) { r.o.Note(e) }

// Brokers implements generator.World.
func (r *Runner) Brokers() (names []string) {
	for _, n := range r.o.Nodes {
		if r.serving[n.Name] {
			names = append(names, n.Name)
		}
	}
	return names
}

// Dial implements generator.World.
func (r *Runner) Dial(broker string) generator.Conn {
	ctx, cancel := context.WithCancel(r.ctx)
	r.lastConn++
	id, c, node := r.lastConn, &conn{close: cancel}, r.node(broker)
	r.conns[id] = c
	go func() {
		r.o.Transport.WithSocket(ctx, node, func(socket net.Conn) {
			r.post(func() {
				c.socket = socket
				r.generator.Connected(id)
			})
			for block := make([]byte, 16<<10); ; {
				for c.deaf.Load() && ctx.Err() == nil {
					time.Sleep(deafPoll)
				}
				n, err := socket.Read(block)
				if data := slices.Clone(block[:n]); n > 0 {
					r.post(func() { r.generator.Received(id, data) })
				}
				if err != nil {
					return
				}
			}
		})
		r.post(func() { r.generator.Closed(id) })
	}()
	return id
}

// SetReading implements generator.World.
func (r *Runner) SetReading(id generator.Conn, reading bool) { r.conns[id].deaf.Store(!reading) }

// Send implements generator.World. If the write fails, the connection is reported as closed.
func (r *Runner) Send(id generator.Conn, data []byte) {
	c := r.conns[id]
	_ = c.socket.SetWriteDeadline(time.Now().Add(writeTimeout)) // fails only if the write will
	if _, err := c.socket.Write(data); err != nil {
		c.close()
	}
}

// Close implements generator.World.
func (r *Runner) Close(id generator.Conn) {
	r.conns[id].close()
	delete(r.conns, id)
}
