package delivery

import "pestle/broker/state"

// abandon handles an in-flight message whose consumer has disconnected.
//
// The first time, the message is redelivered at once and keeps its place. If its next
// consumer disconnects too, it stays in flight until its timeout, as it would on nsqd.
// Otherwise a consumer that crashes in a loop would use up the attempts of the same few
// messages within seconds, and client libraries discard a message that has too many.
func (c *Delivery) abandon(it *item) {
	ch := it.ch
	if !it.abandoned && !it.isSuspect() || !ch.leads || c.Meta.Level < state.Level2 {
		it.abandoned = true
		it.alone = false
		c.requeueInPlace(it)
		return
	}
	it.suspect()
	it.holder.release(it)
	it.holder.InFlight--
	it.holder = &ch.absent
	it.holder.hold(it)
	it.holder.InFlight++
	c.Work++
}

// forgetAbandoned cancels the leases of the channel's messages that are in flight to
// disconnected consumers. The caller discards the messages' delivery state.
func (c *Delivery) forgetAbandoned(ch *Channel) {
	for ch.absent.first != nil {
		c.endFlight(ch.absent.first)
	}
}
