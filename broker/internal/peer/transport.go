package peer

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"time"

	"pestle/broker/internal/poll"
	"pestle/broker/internal/socket"
)

// Config configures a Transport. Every field is required unless its comment says otherwise.
type Config struct {
	Node     uint64       // this node's id
	Listener net.Listener // accepts connections from peers; if nil, the node only sends
	// Deliver is called for each received frame, and must not block. Calls for one
	// connection are in order; calls for different connections may be concurrent.
	Deliver func(*Frame)
	// Reached is called after each successful handshake with a peer that this node dialled.
	// It must not block, and may be nil.
	Reached func(node uint64, address string)
	// Sender returns the node ID that a frame's content gives as its sender, or 0 if it gives
	// none. A TLS connection is closed if that ID is not the authenticated one. Sender may be
	// nil.
	Sender func(data []byte) uint64
	TLS    *TLS         // credentials for mutual TLS; nil for plaintext only
	Poller *poll.Poller // reads the plaintext connections, and then calls Deliver; may be nil
	Log    *slog.Logger
}

// limits holds a transport's size and time limits. Tests override them.
type limits struct {
	frame  int           // maximum frame size, in bytes
	queue  int           // maximum unsent bytes per peer; a larger frame is always dropped
	window int           // maximum bytes per connection that are delivered but not yet released
	open   time.Duration // timeout for dialling, again for the TLS handshake, and again for the peer handshake
	dead   time.Duration // time without a TCP acknowledgement after which a connection is closed
	active time.Duration // time for which a frame shows that a connection is in use; members send one every second
	verify time.Duration // interval at which the certificates of open connections are verified again
}

func defaultLimits() limits {
	return limits{
		frame: MaxFrame, queue: MaxFrame + headerSize, window: 16 << 20,
		open: 500 * time.Millisecond, dead: 4 * time.Second, active: 1500 * time.Millisecond, verify: 5 * time.Second,
	}
}

// Transport manages all of one node's connections to and from its peers.
type Transport struct {
	cfg     Config
	limits  limits
	ctx     context.Context // cancelled when the transport closes
	cancel  context.CancelFunc
	workers sync.WaitGroup

	handshakes socket.Lobby // incoming connections that have not identified themselves yet
	refusals   refusals

	toFlush []*link // links with frames queued since the last Flush; used only by Tell and Flush

	mu     sync.Mutex
	links  map[uint64]*link    // outgoing links, by node ID
	inputs map[uint64][]*input // incoming connections, by the node ID in their handshake
	counts map[uint64]*counters
}

// New returns a Transport that accepts nothing until Serve is called.
func New(cfg Config) *Transport {
	ctx, cancel := context.WithCancel(context.Background())
	return &Transport{
		cfg: cfg, limits: defaultLimits(), ctx: ctx, cancel: cancel, handshakes: socket.Lobby{Size: maxHandshakes},
		links: map[uint64]*link{}, inputs: map[uint64][]*input{}, counts: map[uint64]*counters{},
	}
}

// Tell queues a copy of data as a frame for the node at address. If the node cannot be
// reached there, the other addresses are tried. Tell never blocks, and the frame may be
// dropped. Tell and Flush must be called from a single goroutine.
func (t *Transport) Tell(node uint64, address string, data []byte, others ...string) {
	l := t.link(node, address)
	l.queue(data, others...)
	if n := len(t.toFlush); n == 0 || t.toFlush[n-1] != l {
		t.toFlush = append(t.toFlush, l)
	}
}

// Flush sends the frames queued by Tell, batched per node. A caller that is otherwise idle
// should pass true: Flush then writes small batches itself, without blocking, which is
// cheaper than waking a writer goroutine.
func (t *Transport) Flush(now bool) {
	for _, l := range t.toFlush {
		if !now || !l.writeNow() {
			l.flush()
		}
	}
	clear(t.toFlush)
	t.toFlush = t.toFlush[:0]
}

// link returns the link to a node, creating it if needed. If the node's address has
// changed, the old link is closed and replaced.
func (t *Transport) link(node uint64, address string) *link {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.links[node]
	if l != nil && l.address == address {
		return l
	}
	if l != nil {
		l.cancel()
	}
	l = newLink(t, node, address)
	t.links[node] = l
	t.workers.Go(l.run)
	return l
}

// Close spends up to a second sending queued frames, and then closes all connections. No
// frame is delivered after Close returns, and Tell must not be called afterwards.
func (t *Transport) Close() {
	t.cancel()
	if t.cfg.Listener != nil {
		t.cfg.Listener.Close()
	}
	t.workers.Wait()
}
