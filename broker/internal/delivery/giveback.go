package delivery

import (
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// GiveBack handles REQ, POSTPONE or REJECT, and reports whether the message was in flight to
// the consumer.
func (c *Delivery) GiveBack(now step.Time, cn *Consumer, id nsq.MessageID, a step.Answer) bool {
	it := c.heldBy(cn, id)
	if it == nil || it.state != itemInFlight {
		c.witnessAnswer(step.FactRefused, cn, id, a)
		return false
	}
	if a.InPlace {
		it.ch.requeues++
		cn.Requeued++
		c.requeueInPlace(it)
		return true
	}
	c.witnessAnswer(step.FactAnswered, cn, id, a)
	cn.Answered(cn.Ready, now.Mono-it.started)
	c.endFlight(it)
	it.ch.requeues++
	delete(it.ch.pending.suspects, it.offset)
	cn.Requeued++
	delay := c.noteAnswer(now, it, a)
	c.retryIn(now, it, delay)
	return true
}

// noteAnswer updates the failure record of a message that its consumer gives back, and returns how
// long the message waits, in ns.
func (c *Delivery) noteAnswer(now step.Time, it *item, a step.Answer) (delay int64) {
	if x, failed := it.ch.pending.failures.all[it.offset]; failed {
		x.holder = Member{} // it is too late to finish an earlier delivery, even if the policy is gone
		it.ch.pending.failures.set(it.offset, x)
	}
	switch ch := it.ch; {
	case a.Action == step.Postpone:
		ch.notePostponed(it.offset)
		return step.Nanos(a.DelayMS)
	case a.Action == step.Reject && ch.Policy.DeadLetterTopic != "":
		c.countFailure(now, it, failedRejected, 0)
		x := ch.failureOf(it.offset)
		x.text = a.Reason
		ch.pending.failures.set(it.offset, x)
		return 0
	}
	return c.countFailure(now, it, failedRequeued, step.Nanos(a.DelayMS))
}

// notePostponed gives a message a failure record without counting a failure. Every checkpoint lists
// the postponed messages, so max_retrying must bound them too.
func (ch *Channel) notePostponed(offset uint64) {
	if !ch.Policy.IsSet() {
		return
	}
	ch.pending.failures.set(offset, ch.failureOf(offset))
	ch.pending.failures.changed[offset] = struct{}{}
}

// mustDie reports whether a message with the given record is to become a dead letter.
func (ch *Channel) mustDie(x failure) bool {
	return ch.Policy.Exhausted(x.count) || x.reason == failedRejected && ch.Policy.DeadLetterTopic != ""
}

// revive returns a dying message to delivery after the policy has changed. Its rejection, if
// any, becomes an ordinary failure.
func (c *Delivery) revive(it *item) {
	c.witness(step.FactRevived, it, nil, 0)
	if x := it.ch.failureOf(it.offset); x.reason == failedRejected {
		x.reason, x.text = failedRequeued, ""
		it.ch.pending.failures.set(it.offset, x)
	}
	c.makeReady(it)
}

// Holds reports whether a message is in flight to a consumer.
func (c *Delivery) Holds(cn *Consumer, id nsq.MessageID) bool {
	it := c.heldBy(cn, id)
	return it != nil && it.state == itemInFlight
}
