package delivery

import (
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// An ephemeral channel exists as long as it has clients on any node, so the metadata
// records which nodes have clients. A node joins the channel before its first client
// subscribes, and leaves after its last client has gone. The channel is deleted when the
// last node leaves.
//
// Joins are numbered and a leave names its join, so a late or duplicate leave cannot end a
// later join. Each incarnation of a node joins again, because a leave from the previous
// incarnation may still be pending.

// reconnectGrace is how long a node keeps an ephemeral channel for clients that it
// disconnected or lost in a restart. go-nsq reconnects after a minute.
const reconnectGrace = 120_000 * step.Millisecond

// Joined returns the topic's channel with the given name, and whether this node's clients
// can subscribe to it. The channel must exist. If it is ephemeral, this node must also have
// registered in the metadata, since its last start, as having clients on it.
func (c *Delivery) Joined(t *state.Topic, name string) (info state.ChannelInfo, ok bool) {
	info, exists := t.Channel(name)
	j := info.JoinOf(c.Config.Node)
	return info, exists && (!state.IsEphemeral(name) || j.Number != 0 && j.Life == c.Config.Salt)
}

// LeaveEmpty proposes to unregister this node from an ephemeral channel, if the channel has
// no consumers here. The channel is deleted when no node is registered.
func (c *Delivery) LeaveEmpty(ch *Channel) {
	t := c.Meta.ByName[ch.part.Topic]
	if t == nil || t.Partition != ch.part.ID || len(ch.consumers) > ch.relayed { // connections join the first partition
		return
	}
	info, _ := t.Channel(ch.State.Name)
	number := info.JoinOf(c.Config.Node).Number
	if number == 0 || number == ch.Leaving || info.ID != ch.State.ID {
		return
	}
	ch.Leaving = number
	e := state.ChannelLeave{Topic: t.Name, Channel: info.ID, Join: number}
	c.consensus.Propose(proposal.Proposal{Kind: state.KindChannelLeave, Payload: e.Encode(), Essential: true})
}

// awaitClients starts the grace period for which this node keeps an ephemeral channel alive
// without clients, so that they can connect or reconnect.
func (c *Delivery) awaitClients(ch *Channel) {
	if state.IsEphemeral(ch.State.Name) {
		c.Deadlines.Set(&ch.empty, c.Now.Mono+reconnectGrace, emptyTimer{c, ch})
	}
}

// emptyTimer fires at the end of an ephemeral channel's grace period. If the channel still
// has no consumers here, the node stops keeping it alive.
type emptyTimer struct {
	c  *Delivery
	ch *Channel
}

func (t emptyTimer) Expire(_ step.Time, _ *step.Effects) {
	t.c.LeaveEmpty(t.ch)
	t.c.awaitClients(t.ch)
}
