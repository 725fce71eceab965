// Package proxy is a TCP proxy that injects network faults between clients and brokers when
// the network itself cannot be manipulated. It has one listener for each pair of client and
// broker, and holds, delays or resets the traffic that a fault affects. It requires no
// privileges.
//
// Package shaper decides, from the fault's seed, when each chunk of a stream is forwarded.
// Bytes are never dropped from a stream: data blocked by a partition waits, as it does in
// TCP.
//
//	p := proxy.New()
//	defer p.Close()
//	err := p.Open("producer-1", "broker-1", "127.0.0.1:4150", "10.0.0.1:9092")
//	torn := p.Impose(fault, seed)
//	on, hits := p.Met(fault)     // the links that the fault has affected so far
//	err = p.Lift(fault)
package proxy

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"pestle/faults"
	"pestle/faults/agent"
	"pestle/faults/internal/shaper"
	"pestle/history/stream"
)

// Proxy forwards the traffic between the clients and the brokers of a run. It is safe for
// concurrent use.
type Proxy struct {
	mu     sync.Mutex
	links  []*link
	shaper *shaper.Shaper
	wake   *time.Timer
	last   uint32           // ID of the last chunk passed to the shaper
	held   map[uint32]chunk // chunks that the shaper is holding, by ID
	closed bool
	open   sync.WaitGroup // counts the goroutines of connections and listeners
}

// link is the proxied route between one client and one broker.
type link struct {
	client, broker string
	listen, to     string
	listener       net.Listener
	conns          map[*conn]bool
	resets         map[int]int64 // number of connections reset, by fault number
	ways           [2]netip.Addr // fake addresses that identify the two directions to the shaper
}

// ends returns the names of the sender and the receiver for a direction of the link.
func (l *link) ends(way int) (from, to string) {
	if way == toBroker {
		return l.client, l.broker
	}
	return l.broker, l.client
}

const toBroker, toClient = 0, 1

// chunk is a piece of a stream that waits for the shaper's decision.
type chunk struct {
	conn    *conn
	release func() // forwards the chunk; must not block
}

// New returns a proxy with no links. Add them with Open.
func New() *Proxy {
	p := &Proxy{shaper: shaper.New(), held: map[uint32]chunk{}}
	p.wake = time.AfterFunc(time.Hour, p.releaseDue)
	return p
}

// Open adds a proxied route from a client to a broker. It listens at the first address and
// forwards each connection to the second.
func (p *Proxy) Open(client, broker, listen, to string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := &link{client: client, broker: broker, listen: listen, to: to, conns: map[*conn]bool{}, resets: map[int]int64{}}
	for way := range l.ways {
		var name [4]byte
		binary.BigEndian.PutUint32(name[:], uint32(2*len(p.links)+way))
		l.ways[way] = netip.AddrFrom4(name)
	}
	p.links = append(p.links, l)
	return p.listen(l)
}

func (p *Proxy) listen(l *link) error {
	listener, err := net.Listen("tcp", l.listen)
	if err != nil {
		return fmt.Errorf("start the proxy between %s and %s: %w", l.client, l.broker, err)
	}
	l.listener = listener
	p.open.Go(func() {
		for {
			accepted, err := listener.Accept()
			if err != nil {
				return // the listener was closed
			}
			p.accept(l, accepted.(*net.TCPConn))
		}
	})
	return nil
}

// refOf returns the ID under which the traffic shaper knows fault f on one direction of
// link l.
func refOf(f faults.Fault, l, way int) int { return f.Ref<<16 | l<<1 | way }

// Impose injects a fault and returns the number of connections that it reset.
func (p *Proxy) Impose(f faults.Fault, seed uint64) (torn int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	shaping, shapes := agent.ShapingOf(f, seed)
	tears := f.Kind == faults.Reset || f.Kind == faults.Refuse
	if !shapes {
		shaping = agent.Shaping{Jam: true}
	}
	for i, l := range p.links {
		if tears && (f.Hits(l.client, l.broker) || f.Hits(l.broker, l.client)) {
			if f.Kind == faults.Refuse {
				l.listener.Close()
			}
			l.resets[f.Ref] = int64(len(l.conns))
			torn += len(l.conns)
			for c := range l.conns {
				c.reset()
			}
		}
		for way := range l.ways {
			if from, to := l.ends(way); !tears && f.Hits(from, to) {
				p.shaper.Impose(stream.Now(), refOf(f, i, way), []netip.Addr{l.ways[way]}, shaping)
			}
		}
	}
	return torn
}

// Lift heals a fault and releases the data that only this fault was holding.
func (p *Proxy) Lift(f faults.Fault) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var errs []error
	for i, l := range p.links {
		if f.Kind == faults.Refuse && f.Hits(l.client, l.broker) && !p.closed {
			errs = append(errs, p.listen(l))
		}
		for way := range l.ways {
			p.shaper.Lift(stream.Now(), refOf(f, i, way))
		}
	}
	p.apply(p.shaper.Due(stream.Now(), nil))
	return errors.Join(errs...)
}

// Met returns the links that f has affected, as (client, broker) pairs. It also returns how
// much traffic and how many connections f affected in total.
func (p *Proxy) Met(f faults.Fault) (on [][2]string, all agent.Hits) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, h := range p.shaper.Hits() {
		if l := p.links[h.Ref&0xffff>>1]; h.Ref>>16 == f.Ref && h.Met(f.Kind) > 0 {
			on, all = append(on, [2]string{l.client, l.broker}), all.And(h)
		}
	}
	for _, l := range p.links {
		if n := l.resets[f.Ref]; n > 0 {
			on, all = append(on, [2]string{l.client, l.broker}), all.And(agent.Hits{Torn: n})
		}
	}
	return on, all
}

// pass submits a chunk of the stream to the traffic shaper. The callback runs when the
// shaper releases the chunk.
func (p *Proxy) pass(c *conn, way, bytes int, release func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last++
	p.held[p.last] = chunk{c, release}
	p.apply(p.shaper.Pass(stream.Now(), p.last, c.link.ways[way], bytes, nil))
}

// releaseDue is the timer callback that forwards the chunks whose delay has elapsed.
func (p *Proxy) releaseDue() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.apply(p.shaper.Due(stream.Now(), nil))
}

func (p *Proxy) apply(list []shaper.Decision) {
	for _, d := range list {
		one := p.held[d.ID]
		delete(p.held, d.ID)
		if d.Drop { // the shaper's queue is full
			one.conn.reset()
		}
		one.release()
	}
	if at, ok := p.shaper.Next(); ok {
		p.wake.Reset(time.Duration(at - stream.Now()))
	}
}

// Close ends all connections, and waits until they are gone.
func (p *Proxy) Close() {
	p.mu.Lock()
	p.closed = true
	p.wake.Stop()
	for _, l := range p.links {
		if l.listener != nil {
			l.listener.Close()
		}
		for c := range l.conns {
			c.reset()
		}
	}
	p.mu.Unlock()
	p.open.Wait()
}
