package checker

import "pestle/history"

// staysGone checks that a delayed message that was cancelled or deleted before it was due is
// never delivered, not even after a failover or by a replay.
//
// A deposed leader that has not learned of the removal may still deliver the message, so
// a delivery is excused if a broker may have been stalled or cut off ever since the removal.
type staysGone struct {
	run *run
	findings
	requests, removed int64
}

func (p *staysGone) record(e *history.Event) {
	switch e.What {
	case history.NoteSideRemoving:
		p.requests++
	case history.NoteSideRemoved:
		p.removed++
	}
}

func (p *staysGone) consumed(ch *sideChannel, m *sideMessage, e *history.Event) {
	if m.removedAt == 0 {
		return
	}
	free, _ := p.run.unexcusedUntil(m.removedAt, 2*unrestLingers, anyHoldUp&^clockJump|tcpBackoff, &p.run.onBrokers.any) // A wall clock does not keep a deposed leader in place.
	deposed := p.run.unrest(e.T, e.T, anyHoldUp).when(e.T <= free && p.run.unrest(m.sentAt, m.removedAt, anyUnrest) != 0)
	p.addUnless(deposed|p.run.wrongClock(m.sentAt, e.T, 0).when(e.T < m.removedAt+unrestLingers),
		newViolation(e, causeRemovedDelivered, "%s was removed at %s, before it was due, but was delivered on %s at %s", e.ID, p.run.at(m.removedAt), ch, p.run.at(e.T)))
}

func (p *staysGone) result() rawResult {
	return p.run.sideResult(&p.findings, counts{"messages-removed": p.removed, "deliveries-exempt": p.excused.total()}, p.requests > 0, p.removed, "cancelled or deleted message", "no request to cancel or delete a message was confirmed")
}
