package client

import (
	"maps"
	"slices"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/delivery"
	"pestle/broker/internal/relay"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Clients holds a node's client connections and their pending requests. Each of its three parts
// owns its fields, and uses another part only through that part's methods.
type Clients struct {
	*step.Loop
	*state.Shared

	// Callers may read these fields. Only connections changes the first two, and only operations
	// the others.
	Conns map[step.ConnID]*Conn
	// Finishing is set once the grace period of a stop has begun. Consumers get no more
	// messages.
	Finishing  bool
	Works      map[string]*topicWork // pending proposals and the operations waiting for them, by topic name
	Unanswered int64                 // approximate memory in bytes of the publishes that have no response yet

	node
	*connections
	*operations
	*admin
}

// node holds the lower layers of the broker, which every part of Clients uses.
type node struct {
	*step.Loop
	*state.Shared
	writer    *storage.Writer
	peers     *cluster.Peers
	consensus *consensus.Consensus
	delivery  *delivery.Delivery
	relay     *relay.Relay
}

// New returns a Clients with no connections.
func New(loop *step.Loop, shared *state.Shared, writer *storage.Writer, peers *cluster.Peers, consensus *consensus.Consensus, delivery *delivery.Delivery, relay *relay.Relay) *Clients {
	n := node{Loop: loop, Shared: shared, writer: writer, peers: peers, consensus: consensus, delivery: delivery, relay: relay}
	c := &Clients{Loop: loop, Shared: shared, node: n, Conns: map[step.ConnID]*Conn{}, Works: map[string]*topicWork{}}
	c.operations = &operations{node: n, Works: c.Works, unanswered: &c.Unanswered, ending: map[uint32]map[uint32][]*operation{}, settling: map[string]*settlingCheck{}}
	c.connections = &connections{node: n, ops: c.operations, Conns: c.Conns, finishing: &c.Finishing, bodies: map[bodyKey]*sharedBody{}}
	c.admin = &admin{node: n, ops: c.operations, awaitingCopies: map[settingKey][]*settingRequest{}}
	c.operations.conns = c.connections
	c.web = newHTTPConsumers(n, c.operations, &c.Finishing)
	return c
}

// Stop fails the operations that are waiting for a topic or channel. It is called when the
// node starts to shut down, after which new operations fail too.
func (c *Clients) Stop(fx *step.Effects) {
	fx.Info("stopping: refusing publishes and closing connections", step.Int("connections", len(c.Conns)))
	c.relay.Stop()
	for _, name := range slices.Sorted(maps.Keys(c.Works)) {
		for _, op := range c.takeWaiting(name) {
			c.fail(op, codeExiting, StopText, fx)
		}
	}
}

// Start serves the requests and commands that arrived before recovery finished.
func (c *Clients) Start(now step.Time, fx *step.Effects) {
	for _, r := range c.early {
		c.Requested(now, r, fx)
	}
	c.early = nil
	for _, id := range slices.Sorted(maps.Keys(c.Conns)) {
		if cn := c.Conns[id]; !cn.dead {
			c.serve(now, cn, fx)
		}
	}
}
