package checker

import (
	"cmp"

	"pestle/history"
)

// Administration is the name (slug) of the property administration.
const Administration = "administration"

const (
	causeDeliveredWhilePaused      = "delivered-while-paused"
	causeDeliveredWithoutChannel   = "delivered-without-channel"
	causeDiscardedMessageDelivered = "discarded-message-delivered"
)

func declareAdministration() declaration {
	return declaration{
		Entry: Entry{
			Slug: Administration, Class: Safety,
			Statement:  "a paused channel delivers nothing, and the messages of an emptied or deleted channel do not come back",
			Needs:      "the run must pause, empty or delete a topic or channel",
			Exemptions: "a delivery that was already sent may arrive late because of a recent network fault or stalled process; the delivering broker may forget an operation if its data is damaged afterwards",
			Headline:   "A channel delivered messages although it had been paused, emptied or deleted",
		},
		causes: []Cause{
			{Administration, causeDeliveredWhilePaused, "f6b008c3", nil, "message delivered while its topic or channel was paused"},
			{Administration, causeDeliveredWithoutChannel, "d2a4d766", nil, "message delivered on an ephemeral channel that did not exist when it was sent"},
			{Administration, causeDiscardedMessageDelivered, "26239f07", nil, "message delivered after its channel was emptied or deleted"},
		},
		counters: []Counter{
			{Administration, "pauses", "topic or channel pauses", "topic or channel pause"},
			{Administration, "channels-discarded", "channels emptied or deleted", "channel emptied or deleted"},
		},
	}
}

// administration checks that admin operations take effect and survive broker restarts.
//
// A paused channel delivers nothing, and a paused topic delivers no message sent after the
// pause. Messages discarded by emptying or deleting a channel are not delivered on it
// again. An ephemeral channel is deleted with its last consumer, so it does not get
// messages sent before the next consumer connects. A late delivery is justified only by a
// network fault or a stalled process.
//
// An operation takes effect between its request and its confirmation. The request counts as made at
// least noticeLag before the confirmation, also if the history lacks it.
type administration struct {
	run *run
	findings
	lastExcused int64 // Time of the latest operation that was counted as excused.
	paused      int64 // Number of pauses.
	emptied     int64 // Number of channels emptied or deleted.

	requested map[queueOperation]int64 // When each unconfirmed operation was requested.
}

// queueOperation is an operation on a topic or channel, named by the note that confirms it.
type queueOperation struct{ what, topic, channel string }

func (p *administration) recordRequest(e *history.Event) {
	if p.requested == nil {
		p.requested = map[queueOperation]int64{}
	}
	op := queueOperation{e.Text, e.Topic, e.Channel}
	p.requested[op] = cmp.Or(p.requested[op], e.T)
}

// confirm ends the request that e confirms, and returns the earliest time of its effect.
func (p *administration) confirm(e *history.Event) (from int64) {
	op := queueOperation{e.What, e.Topic, e.Channel}
	from = min(e.T-noticeLag, cmp.Or(p.requested[op], e.T))
	delete(p.requested, op)
	if e.What == history.NotePaused { // A request that was never confirmed does not end a later pause.
		delete(p.requested, queueOperation{history.NoteResumed, e.Topic, e.Channel})
		delete(p.requested, queueOperation{history.NoteDeleted, e.Topic, e.Channel})
		delete(p.requested, queueOperation{history.NoteDeleted, e.Topic, ""})
	}
	return from
}

// mayBeReleased reports whether an unconfirmed operation frees m from the pause of a channel, or of
// its topic if the channel is "". A deletion ends the pause, but discards the earlier messages.
func (p *administration) mayBeReleased(m *message, channel string) bool {
	requestedAt := func(what, channel string) int64 { return p.requested[queueOperation{what, m.topic.name, channel}] }
	deletion := cmp.Or(requestedAt(history.NoteDeleted, channel), requestedAt(history.NoteDeleted, ""))
	return requestedAt(history.NoteResumed, channel) != 0 || deletion != 0 && !m.fullyAckedBefore(deletion)
}

// recordPause updates pausedAt when a topic or channel is paused, resumed or deleted.
func (p *administration) recordPause(pausedAt *int64, e *history.Event) {
	switch e.What {
	case history.NotePaused:
		p.paused++
		*pausedAt = cmp.Or(*pausedAt, e.T+1) // A second pause keeps the time of the first.
	case history.NoteResumed, history.NoteDeleted:
		*pausedAt = 0
	}
}

func (p *administration) consumed(m *message, s *stream, by *consumer, conn *connection, e *history.Event) {
	suspect := func(pause *int64, what string) {
		began := *pause
		v := newViolation(e, causeDeliveredWhilePaused, "%s was delivered to %s on %s at %s, although %s since %s", e.ID, e.Src, s, p.run.at(e.T), what, p.run.at(began-1))
		p.run.judgeLater(&p.findings, noticeLag, func(f *findings) {
			if *pause == began { // No resume was recorded.
				f.add(v)
			}
		})
	}
	switch {
	case s.pausedAt > 0 && !p.mayBeReleased(m, s.channel) && p.sentAfter(s.pausedAt, m, by, conn, e):
		suspect(&s.pausedAt, "the channel had been paused")
	case s.topic.pausedAt > 0 && !p.mayBeReleased(m, "") && m.firstAttempt() >= s.topic.pausedAt && p.sentAfter(s.topic.pausedAt, m, by, conn, e):
		suspect(&s.topic.pausedAt, "it was sent to a topic that had been paused")
	case m.firstAttempt() > s.absentDuring[0] && m.fullyAckedBefore(s.absentDuring[1]) &&
		!p.excuseOperation(s.absentDuring[0], p.run.onStream(s, conn, s.absentDuring[0]-failoverLag, anyDisruption&^(lost|resting))):
		p.add(newViolation(e, causeDeliveredWithoutChannel,
			"%s, sent at %s, was delivered on %s at %s, although that ephemeral channel had no consumer from %s to %s",
			e.ID, p.run.at(m.firstAttempt()), s, p.run.at(e.T), p.run.at(s.absentDuring[0]), p.run.at(s.absentDuring[1])))
	case s.emptiedAt > 0 && m.fullyAckedBefore(s.emptiedFrom) && p.sentAfter(s.emptiedAt, m, by, conn, e):
		p.add(newViolation(e, causeDiscardedMessageDelivered,
			"%s was delivered to %s on %s at %s, although the channel had been emptied or deleted at %s, after the ack",
			e.ID, e.Src, s, p.run.at(e.T), p.run.at(s.emptiedAt-1)))
	}
}

// sentAfter reports whether the broker must have sent the delivery after an operation at the
// given time, and must have known of it. A fault can delay a delivery only until shortly
// after the fault's end, and only if the message had been sent by then. Damaged data can make
// the broker forget the operation for good.
func (p *administration) sentAfter(operation int64, m *message, by *consumer, conn *connection, e *history.Event) bool {
	since := max(operation, m.firstAttempt(), e.T-p.run.lease()-p.run.recovery()) - failoverLag
	return e.T > operation+noticeLag && !p.excuseOperation(operation, by.since(since, networkFault|stalled)|by.links.since(conn.broker, since, networkFault)|
		p.run.onSource(conn.broker, since, networkFault|stalled)|p.run.onSource(conn.broker, operation-failoverLag, dataDamaged)|p.run.onMajority(operation-failoverLag, dataDamaged))
}

// excuseOperation reports whether any cause in by excuses a delivery that came after the admin
// operation at time at. The verdict counts one excuse for the operation, however many deliveries follow.
func (p *administration) excuseOperation(at int64, by excuseCause) bool {
	if at > p.lastExcused && p.excuse(by) {
		p.lastExcused = at
	}
	return by != 0
}

func (p *administration) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), checked: p.paused + p.emptied, bounds: Bounds{boundNoticeLag: noticeLag},
		exposure: counts{"pauses": p.paused, "channels-discarded": p.emptied}}
	switch {
	case p.paused+p.emptied > 0:
	case p.run.now == 0:
		j.missing = append(j.missing, emptyHistory)
	default:
		j.uncheckable = "there was no admin operation to check: no topic or channel was paused, emptied or deleted"
	}
	return j
}
