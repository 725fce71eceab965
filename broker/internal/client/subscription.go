package client

import (
	"fmt"

	"pestle/broker/internal/consensus"
	"pestle/broker/internal/delivery"
	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// attach completes a SUB. The channel ch is the one on the topic's first partition.
func (c *connections) attach(op *operation, t *state.Topic, ch *delivery.Channel, fx *step.Effects) {
	c.Deadlines.Cancel(&op.timer)
	cn := c.Conns[op.conn]
	if cn == nil || cn.dead {
		c.delivery.LeaveEmpty(ch)
		return
	}
	if !c.ops.admitSubscriber(op, ch, fx) {
		return
	}
	cn.Member, cn.Name = delivery.Member{Node: c.Config.Node, Conn: uint64(cn.id)}, nameOf(cn.session.Identity())
	cn.session.Subscribed(op.slot)
	c.relay.Subscribe(&cn.sub, cn, &cn.Consumer, t, ch)
	if op.maxBytes > 0 {
		c.relay.LimitBytes(c.Now, &cn.sub, op.maxBytes)
	}
	c.touch(cn)
	c.resumed = append(c.resumed, cn)
}

// admitSubscriber reports whether a channel may have another consumer on this node. If not, it
// fails the operation.
func (c *operations) admitSubscriber(op *operation, ch *delivery.Channel, fx *step.Effects) bool {
	if why := c.relay.Refusal(); why != "" {
		c.deny(op, consensus.CodeReadOnly, why, fx)
		return false
	}
	if limit := c.Config.Limits.MaxChannelConsumers; limit > 0 && c.relay.Subscribers(ch) >= limit {
		c.fail(op, codeRefused, fmt.Sprintf("SUB failed consumers for %s:%s exceeds limit of %d", op.topic, op.channel, limit), fx) // nsqd's text
		return false
	}
	return true
}

// nameOf returns a number other than 0 that is equal for all connections of one client.
func nameOf(id *nsq.Identity) uint64 {
	return uint64(journal.Sum([]byte(id.ClientID)))<<32 | uint64(journal.Sum([]byte(id.Hostname+"\n"+id.UserAgent))) | 1
}

// Open reports whether the client is subscribed and still wants messages.
func (cn *Conn) Open() bool {
	return !cn.dead && !*cn.core.finishing && cn.session.State() == nsq.StateSubscribed && !cn.session.Done()
}

// held returns the number of messages in flight to the client.
func (cn *Conn) held() int64 { return cn.InFlight + cn.sub.Relayed() }

// FinishFailed sends the error for a FIN that the partition's leader has refused.
func (cn *Conn) FinishFailed(id nsq.MessageID) {
	cn.notInFlight(nsq.CodeFinFailed, "FIN", id)
	cn.core.touch(cn)
}
