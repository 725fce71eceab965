package checker

import "pestle/history"

// staysGone checks that a delayed message that was cancelled or deleted before it was due is
// never delivered, not even after a failover or by a replay.
//
// A deposed leader that has not learned of the removal may still deliver the message, so
// deliveries are exempt while a broker may be stalled or cut off.
type staysGone struct {
	*run
	findings
	requests, removed, exempt int64
}

func (p *staysGone) record(e *history.Event) {
	switch e.What {
	case history.NoteSideRemoving:
		p.requests++
	case history.NoteSideRemoved:
		p.removed++
	}
}

func (p *staysGone) consumed(ch *sideChannel, m *sideMessage, e *history.Event, u *unrest) {
	switch {
	case m.removedAt == 0:
	case u.stalls.touches(e.T, e.T) && u.any.touches(m.sentAt, m.removedAt), u.wrongClock && e.T < m.removedAt+unrestLingers:
		p.exempt++
	default:
		p.add(newViolation(e, causeRemovedDelivered, "%s was removed at %s, before it was due, but was delivered on %s at %s", e.ID, p.at(m.removedAt), ch, p.at(e.T)))
	}
}

func (p *staysGone) result() rawResult {
	return p.sideResult(&p.findings, counts{"messages-removed": p.removed, "deliveries-exempt": p.exempt}, p.requests > 0, p.removed, "cancelled or deleted message", "no request to cancel or delete a message was confirmed")
}
