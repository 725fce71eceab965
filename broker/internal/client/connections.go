package client

import (
	"maps"
	"slices"

	"pestle/broker/internal/delivery"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// connections serves the NSQ connections: their commands, output and heartbeats. A PUB or SUB
// becomes an operation.
type connections struct {
	node
	ops *operations
	web *httpConsumers

	Conns    map[step.ConnID]*Conn // the same map as Clients.Conns
	touched  []*Conn               // connections that may have output to flush
	resumed  []*Conn               // connections whose input may be unblocked, after a SUB completed or output was sent
	samplers []*Conn               // connections that have skipped messages for FinishSkipped
	watches  []*watch              // of the connections that watch a topic

	bodies  map[bodyKey]*sharedBody // the large messages that the connections have not sent yet
	windows windows

	finishing *bool    // Clients.Finishing
	holders   []holder // consumers that may still have messages to finish in the grace period

	declinedTLS       int64 // number of clients that asked for TLS and did not get it
	declinedTLSLogged int64 // monotonic time of the last warning about them
}

// live returns the connection with the given ID, or nil if it is closed or closing.
func (c *connections) live(id step.ConnID) *Conn {
	if cn := c.Conns[id]; cn != nil && !cn.dead {
		return cn
	}
	return nil
}

// HangUpAll flushes the pending output of every connection and closes it.
func (c *connections) HangUpAll(now step.Time, fx *step.Effects) {
	for _, id := range slices.Sorted(maps.Keys(c.Conns)) {
		c.flush(now, c.Conns[id], fx)
		c.hangUp(c.Conns[id], fx)
	}
	c.web.hangUpAll(now, fx)
}

// Producers returns the statistics of the connections that have published.
func (c *connections) Producers() []step.ClientStats {
	return c.statsOf(func(cn *Conn) bool { return cn.published > 0 })
}

// IdleClients returns the statistics of the connections that have neither published nor
// subscribed.
func (c *connections) IdleClients() []step.ClientStats {
	return c.statsOf(func(cn *Conn) bool { return cn.published == 0 && cn.Channel == nil && !cn.dead })
}

func (c *connections) statsOf(selected func(*Conn) bool) (list []step.ClientStats) {
	c.Work.Add(len(c.Conns))
	for _, id := range slices.Sorted(maps.Keys(c.Conns)) {
		if cn := c.Conns[id]; selected(cn) {
			list = append(list, cn.Stats())
		}
	}
	return list
}

func (c *connections) publish(now step.Time, cn *Conn, command nsq.Command, fx *step.Effects) {
	cn.countPublish(command.Topic, int64(len(command.Bodies)))
	op := c.ops.spare.take()
	op.kind, op.topic, op.bodies, op.deferMS = opPublish, command.Topic, command.Bodies, command.DeferMS
	op.extension, op.partition = command.Extension, command.Partition
	op.conn, op.slot, op.verb = cn.id, command.Slot, command.Verb
	if !cn.can(nsq.CapReceipts) {
		cn.link(op)
	}
	c.ops.begin(now, op, fx)
}

func (c *connections) subscribe(now step.Time, cn *Conn, command nsq.Command, fx *step.Effects) {
	id := cn.session.Identity()
	op := &operation{
		kind: opSubscribe, topic: command.Topic, channel: command.Channel, conn: cn.id, slot: command.Slot, maxBytes: id.MaxInFlightBytes,
	}
	op.attach = func(t *state.Topic, ch *delivery.Channel, fx *step.Effects) { c.attach(op, t, ch, fx) }
	if id.Capabilities == 0 {
		c.ops.begin(now, op, fx)
		return
	}
	// The client's next commands may need a feature level, and they cannot wait for it.
	c.whenLevelKnown(now, state.Level3, func(now step.Time, fx *step.Effects) { c.ops.begin(now, op, fx) }, fx)
}
