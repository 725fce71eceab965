package oldtopics

import (
	"pestle/checker/internal/model"
	"pestle/history"
	"pestle/internal/finding"
)

// staysGone checks that a delayed message that was cancelled or deleted before it was due is
// never delivered, not even after a failover or by a replay.
//
// A deposed leader that has not learned of the removal may still deliver the message, so
// a delivery is excused if a broker may have been stalled or cut off ever since the removal.
type staysGone struct {
	check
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

func (p *staysGone) consumed(ch *sideChannel, m *sideMessage, e *history.Event) {
	if m.removedAt == 0 {
		return
	}
	free := p.run.UnexcusedUntil(m.removedAt, 2*finding.DisturbanceLingers, p.run.HoldUp&^p.run.ClockJump|p.run.TCPBackoff) // A wall clock does not keep a deposed leader in place.
	deposed := p.run.Disturbed(e.T, e.T, p.run.HoldUp).When(e.T <= free && p.run.Disturbed(m.sentAt, m.removedAt, p.run.Disturbance) != 0)
	if p.Excuse(deposed | p.run.WrongClock(m.sentAt, e.T, 0).When(e.T < m.removedAt+finding.DisturbanceLingers)) {
		p.exempt++
		return
	}
	p.Add(finding.New(e, model.RemovedDelivered, "%s was removed at %s, before it was due, but was delivered on %s at %s", e.ID, p.run.At(m.removedAt), ch, p.run.At(e.T)))
}

func (p *staysGone) evidence() Evidence {
	return Evidence{
		Exposure: map[string]int64{"messages-removed": p.removed, "deliveries-exempt": p.exempt},
		Checked:  p.removed, Used: p.requests > 0, Feature: "cancelled or deleted message",
		Missing: "no request to cancel or delete a message was confirmed",
	}
}
