package delivery

import (
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// A pool is the consumer that stands for all HTTP workers of a channel at one node. What one worker
// holds must not hold up the others, so a pool takes a suspect at any time, and its node gives the
// suspect a pull of its own.

// FirstPoolConn is the lowest Member.Conn of a pool. Connections have lower IDs.
const FirstPoolConn = 1 << 52

// IsPool reports whether the consumer stands for the HTTP workers of a node.
func (m Member) IsPool() bool { return m.Conn >= FirstPoolConn }

// pool is the Client of a pool at its own node.
type pool interface{ Workers() []step.ClientStats }

// TimeOutInBatch is TimeOut for a message whose worker has left others of the same pull unanswered.
// A worker has no connection whose end would show a crash, so any of them may be the cause. The
// timeout is therefore never the message's last failure. The message is a suspect from its second
// failure on, and for its last attempt.
func (c *Delivery) TimeOutInBatch(now step.Time, cn *Consumer, id nsq.MessageID, fx *step.Effects) {
	if !c.Holds(cn, id) {
		return
	}
	it, policy := c.heldBy(cn, id), cn.Channel.Policy
	c.witness(step.FactBatchOverdue, it, cn, 0)
	if earlier := it.ch.failureOf(it.offset).count; earlier > 0 || policy.Exhausted(earlier+2) {
		it.suspect()
		it.excused = policy.Exhausted(earlier + 1)
	}
	it.Expire(now, fx)
}
