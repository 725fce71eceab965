package checker

import "pestle/history"

// Punctual is the name (slug) of the property punctual.
const Punctual = "punctual"

const causeDelayedMessageLate = "delayed-message-late"

func declarePunctual() declaration {
	return declaration{
		Entry: Entry{
			Slug: Punctual, Class: Liveness,
			Statement:  "a deferred, requeued or timed-out message is delivered soon after it is due",
			Needs:      "the run must deliver a delayed message while there is no fault and no backlog",
			Exemptions: "a message may be late if there is a backlog, or if any fault hit a broker, the channel's consumers or their links since shortly before its delay started; a large message has a quarter of a second more for each 64 KiB",
			Headline:   "Message {id} was delivered long after its delay had passed",
		},
		causes: []Cause{
			{Punctual, causeDelayedMessageLate, "64e2845c", nil, "delayed message delivered long after it was due"},
		},
		counters: []Counter{
			{Punctual, "delayed-in-time", "delayed messages delivered on time", "delayed message delivered on time"},
			{Punctual, "late-exempt", "late because of a fault or backlog", "late because of a fault or backlog"},
		},
	}
}

// punctualWithin is how long after its due time a healthy target may deliver a message, in
// ns. It allows for a timer and a wake-up, but not for waiting until the next heartbeat.
const punctualWithin = 500_000_000

// A large message has transferTime more for each transferSize bytes, because the consumer
// records a delivery only when the last byte has arrived.
const (
	transferTime = 250_000_000
	transferSize = 64 << 10
)

// punctual checks that a delayed message is delivered soon after it is due.
//
// It covers deferred messages, messages requeued with a delay, and messages whose lease
// expired. A delivery is late if it arrives more than half a second after its due time, or
// more than the recovery bound if that is shorter. A late delivery is a violation if there
// was no disruption since the send or the previous delivery, and the message was not
// waiting behind a backlog. That is the case if the channel was idle for half of the bound,
// or delivered a message sent that long after the due time. Messages that never arrive are
// left to no-data-loss.
type punctual struct {
	run *run
	findings
	inTime int64
	late   int64 // Number of deliveries that missed their plain deadline without an excuse.
}

// consumed checks that a delivery of m is not late. Call it before d and s are updated with
// this delivery.
func (p *punctual) consumed(m *message, d *delivery, s *stream, conn *connection, e *history.Event, first bool) {
	held, due := d.deliveredAt, d.due
	switch {
	case first && m.deferral > 0:
		// A deferred message's delay starts when the broker receives the publish. Assume
		// the latest possible start: when the producer got its ack.
		held, due = m.firstAttempt(), m.ackedAt+m.deferral
		if m.acked == 0 {
			due = e.T
		}
	case d.consumes == 0 || d.finished > 0 || d.requeuedAt > 0 && d.due == d.requeuedAt:
		return
	case d.requeuedAt == 0:
		due = d.leased + p.run.lease()
	}
	due = max(due, conn.openedAt) // The message could not be delivered before the consumer connected.
	bound := min(p.run.cfg.Recovery, punctualWithin)
	limit := deadline{from: due, allowed: bound + int64(e.Size)/transferSize*transferTime, on: &p.run.onWorkload, stalls: &p.run.stalls.ofDeliveries, ignores: slowStart}
	wasOvertaken := s.newest > due+bound/2 // the delay begins a little later at the broker
	turn := wasOvertaken || e.T-max(s.lastDeliveredAt, s.answered, s.busyUntil(e.T)) > bound/2
	switch {
	case bound <= 0 || p.run.cfg.MsgTimeout == 0 && d.requeuedAt == 0 && !first:
	case e.T <= limit.plain():
		p.inTime++
	case p.excuse(p.run.onStream(s, conn, held-failoverLag, anyDisruption) | backlog.when(!turn)):
	default:
		p.late++
		p.run.metAt(&p.findings, limit, e.T, always(newViolation(e, causeDelayedMessageLate,
			"%s, due at %s, was not delivered on %s until %s, although there had been no fault since %s and no backlog",
			e.ID, p.run.at(due), s, p.run.at(e.T), p.run.at(held))))
	}
}

func (p *punctual) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), checked: p.inTime + p.late, bounds: Bounds{boundLateness: min(p.run.cfg.Recovery, punctualWithin)}, exposure: counts{
		"delayed-in-time": p.inTime,
		"late-exempt":     p.excused.total(),
	}}
	if j.checked == 0 {
		j.missing = append(j.missing, "late delivery could not be checked, because no delayed message was delivered during a period without faults or a backlog")
	}
	return j
}
