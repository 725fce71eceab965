package delivery

import (
	"strconv"

	"pestle/broker/internal/tally"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// This file reports each change of a message's state to the node's witness, if there is one.

// fact returns a fact about a channel and one of its consumers, which may be nil.
func (c *Delivery) fact(kind step.FactKind, ch *Channel, cn *Consumer) step.Fact {
	f := c.consensus.Replicas[ch.group].Fact(kind, c.Now)
	f.Partition, f.Channel, f.Leads = ch.part.ID, ch.State.ID, ch.leads
	if cn != nil && cn.Client != nil {
		f.Consumer = step.FactConsumer{Node: cn.Node, Conn: cn.Conn, Rank: cn.rank, Relayed: cn.Relay != nil, Pool: cn.IsPool()}
		f.Shares, f.Timeout, f.MaxTimeout = cn.Shares, cn.Client.Timeout(), step.Nanos(c.Config.Limits.MaxMsgTimeoutMS)
	}
	return f
}

func (c *Delivery) witnessChannel(kind step.FactKind, ch *Channel, cn *Consumer) {
	if c.Witness != nil {
		c.Witness(c.fact(kind, ch, cn))
	}
}

// witness reports what just happened to an item. Only FactRequeued has a delay, in ns.
func (c *Delivery) witness(kind step.FactKind, it *item, cn *Consumer, delay int64) {
	if c.Witness == nil {
		return
	}
	f := c.fact(kind, it.ch, cn)
	f.Offset, f.Attempts, f.Delay, f.Started, f.Until = it.offset, it.Attempts, delay, it.started, it.lease.At
	f.IsReference = kind == step.FactSent && len(it.body) == 0
	if kind == step.FactAssigned {
		f.Client = cn.clientName()
	}
	c.Witness(f)
}

// witnessAnswer reports an answer, unless its ID cannot be one of the consumer's partition.
func (c *Delivery) witnessAnswer(kind step.FactKind, cn *Consumer, id nsq.MessageID, a step.Answer) {
	if c.Witness == nil || cn.Channel == nil {
		return
	}
	if position, ok := id.Position(); ok && cn.Channel.ID(position%state.MaxOffset) == nsq.ID(position) {
		f := c.fact(kind, cn.Channel, cn)
		f.Offset, f.Answer = position%state.MaxOffset, a
		c.Witness(f)
	}
}

func (c *Delivery) witnessExpiry(it *item, cause tally.Cause) {
	if c.Witness == nil {
		return
	}
	f := c.fact(step.FactExpired, it.ch, nil)
	f.Offset, f.Reason = it.offset, cause.String()
	for _, cn := range it.ch.consumers {
		f.Credit += max(0, min(cn.Allowed(cn.Ready), state.MaxOffset)-cn.InFlight)
	}
	c.Witness(f)
}

// ReadyClients appends to list the client name of each of a channel's consumers that could
// take a message now. It looks at no more than limit consumers, and appends nothing unless
// this node delivers the channel and its consumers take turns.
func (c *Delivery) ReadyClients(list []string, partition, channel uint32, limit int) []string {
	ch := c.Channel(partition, channel)
	if ch == nil || !ch.leads || ch.Policy.Ordered || c.Stopping != step.Serving {
		return list
	}
	for _, cn := range ch.consumers[:min(limit, len(ch.consumers))] {
		waitsForSibling := cn.aside && cn.siblings.timer.IsSet() // for at most siblingStall
		if cn.hasCredit() && c.admits(ch, cn) && !waitsForSibling {
			list = append(list, cn.clientName())
		}
	}
	return list
}

// clientName returns a name that all connections of one client share. For a connection at
// another node, the leader knows only the hash of the client's identity.
func (cn *Consumer) clientName() string {
	if cn.Name != 0 {
		name := [17]byte{'#'}
		return string(strconv.AppendUint(name[:1], cn.Name, 16))
	}
	return cn.Client.Stats().ClientID
}
