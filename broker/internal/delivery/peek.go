package delivery

import (
	"pestle/broker/index"
	"pestle/broker/step"
)

// Standing describes an unfinished message on a channel.
type Standing struct {
	State    step.MessageState // zero if the message is finished
	Attempts uint16
	Due      int64 // when a deferred message is due, on the group's clock; 0 if that is not replicated yet
}

// StandingOf returns the state of a stored message on the channel. Only the leader knows it
// exactly. Another node derives it from the replicated state, which lags by a moment, and in
// which a message that has returned from a consumer still looks as if it were in flight.
func (ch *Channel) StandingOf(m index.Message) Standing {
	if !ch.State.Unfinished(m.Offset) || ch.leads && ch.pending.isDone(m.Offset) {
		return Standing{}
	}
	s := Standing{State: step.MessageWaiting}
	due, requeued := ch.State.Due.Get(m.Offset)
	if at, ok := ch.pending.due[m.Offset]; ok {
		due, requeued = at, true
	}
	if n, ok := ch.State.Attempts.Get(m.Offset); ok {
		s.Attempts = n
	} else if requeued || m.Due == 0 && m.Offset < ch.State.Watermark {
		s.Attempts = 1
	}
	if due = max(due, m.Due); due > ch.core.clock(ch).At(ch.core.Now) {
		s.State, s.Due = step.MessageDeferred, due
	}
	if x, dormant := ch.ready.findDormant(m.Offset); dormant {
		return Standing{State: step.MessageWaiting, Attempts: x.attempts()}
	}
	switch it := ch.Items[m.Offset]; {
	case !ch.leads:
		if s.State == step.MessageWaiting && s.Attempts > 0 && !requeued {
			s.State = step.MessageInFlight
		}
	case it != nil && it.state == itemInFlight:
		return Standing{State: step.MessageInFlight, Attempts: it.Attempts}
	case it != nil:
		return Standing{State: step.MessageWaiting, Attempts: it.Attempts}
	case m.Offset < ch.cursor && ch.isParked() && !m.Corrupt:
		s.State = step.MessageDeferred
	}
	return s
}
