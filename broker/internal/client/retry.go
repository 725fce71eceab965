package client

import (
	"fmt"

	"pestle/broker/state"
	"pestle/broker/step"
)

// codeKeyForgotten is the error code of a retry whose first attempt the topic may have forgotten.
const codeKeyForgotten = "KEY_FORGOTTEN"

// firstSent returns the value of state.Run.Since for a publish to a group. It errs towards the past.
func (c *operations) firstSent(op *operation, group uint32) int64 {
	x := op.extension
	if x == nil || x.AgeMS == 0 || x.IdempotencyKey == "" || c.Meta.Level < state.Level5 {
		return 0
	}
	// The client has measured the age before the retry travelled. That was after the connection had
	// opened, and the node closes one that is silent for two heartbeats.
	age := step.Nanos(x.AgeMS) + c.Now.Mono - op.arrivedAt()
	if cn := c.conns.Conns[op.conn]; cn != nil {
		age += min(max(0, op.arrivedAt()-cn.opened), 2*c.conns.interval(cn))
	}
	return max(1, c.consensus.Replica(group).Clock.At(c.Now)-age-clockMargin)
}

// refuseKey fails an idempotent publish that must not be stored in a partition, and reports whether
// it did. A known key always passes, because it stores nothing.
func (c *operations) refuseKey(op *operation, t *state.Topic, to state.Placement, fx *step.Effects) bool {
	p, now := c.PartitionAt(to), c.consensus.Replica(to.Group).Clock.At(c.Now)
	isFull, isForgotten := !c.Group(to.Group).HasRoomForKey(p, now), c.mayBeForgottenElsewhere(op, t, to)
	if !isFull && !isForgotten || p.Remembers(state.KeySequence(op.extension.IdempotencyKey), now) {
		return false
	}
	if isForgotten {
		c.denyForgotten(op, fx)
		return true
	}
	c.deny(op, codeRefused, fmt.Sprintf("topic %s is busy: its data group has reached the limit on idempotency keys from the last %d s; nothing was stored, so slow down and try again, or add partitions",
		op.topic, state.MinKeyAge/(1000*step.Millisecond)), fx)
	return true
}

// mayBeForgottenElsewhere reports whether a retry's key may be forgotten in a partition that it
// selected before the topic grew.
func (c *operations) mayBeForgottenElsewhere(op *operation, t *state.Topic, selected state.Placement) bool {
	if op.partition != nil || op.extension.AgeMS == 0 {
		return false
	}
	c.Work.Add(len(t.EarlierWidths))
	for _, width := range t.EarlierWidths {
		x := t.At(state.RouteKey(op.routingKey(), width))
		p, since := c.PartitionAt(x), c.firstSent(op, x.Group)
		if x != selected && p != nil && since != 0 && p.MayHaveForgotten(since, c.consensus.Replica(x.Group).Clock.At(c.Now)) {
			return true
		}
	}
	return false
}

func (c *operations) denyForgotten(op *operation, fx *step.Effects) {
	c.deny(op, codeKeyForgotten, "topic "+op.topic+" may have forgotten the idempotency key since the first attempt, so this retry was not stored; the first attempt may have been", fx)
}
