package delivery

import (
	"pestle/broker/internal/guard"
	"pestle/broker/nsq"
	"pestle/broker/state"
)

// reclaim handles a FIN for a message that has timed out under a policy. If the consumer was the
// message's last holder, and the message is neither delivered again nor proposed as a dead
// letter, reclaim ends its backoff and returns it as a ready item. Otherwise it returns nil.
func (c *Delivery) reclaim(cn *Consumer, id nsq.MessageID) *item {
	position, ok := id.Position()
	ch, offset := cn.Channel, position&(state.MaxOffset-1)
	if !ok || ch == nil || ch.ID(offset) != nsq.ID(position) {
		return nil
	}
	last, it := ch.pending.failures.all[offset], ch.itemAt(offset)
	switch {
	case last.reason != failedTimeout || last.holder != cn.Member:
		return nil
	case it == nil:
		waiting := len(ch.deferred)
		c.Work.Add(waiting / comparisonsPerWork)
		if ch.deferred.remove(offset); len(ch.deferred) == waiting {
			return nil // the message has turned out to be corrupt
		}
		c.setDue(ch)
		it = &item{ch: ch, offset: offset, Attempts: last.attempts}
		ch.Items[offset] = it
	case it.Attempts != last.attempts || it.state == itemInFlight || it.moving:
		c.Config.Guards.Add(guard.FinishTooLate)
		return nil
	case it.state == itemReady:
		ch.ready.Remove(it)
	}
	it.message()
	c.makeReady(it)
	return it
}
