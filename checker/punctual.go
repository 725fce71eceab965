package checker

import "pestle/history"

// punctualWithin is how late a healthy target may be: it has a timer to keep, and
// somebody to wake. A target that only notices at the next heartbeat is later.
const punctualWithin = 500_000_000

// punctual: a message that was held back is delivered soon after it is due.
//
// Judged when it comes: one that was deferred, one that was given back with a
// delay, and one whose consumer never answered and whose lease ran out. It is
// late when half a second has passed since it was due, or the recovery bound if
// that is less: nothing has to be recovered from. That is held against
// the target if nothing was wrong since the message was sent, or came last, and
// if its turn had come: for half of the bound nothing else came, and nobody worked on a
// message, or what came was sent after it was due. One that never comes is a matter of
// no-data-loss.
type punctual struct {
	*run
	findings
	inTime, exempt int64
}

// consumed judges a delivery of m at a position, by what d and s were before.
func (p *punctual) consumed(m *message, d *delivery, s *stream, conn *connection, e *history.Event, first bool) {
	held, due := d.came, d.due
	switch {
	case first && m.deferral > 0:
		// The target had it when it acknowledged it, and may have had it no earlier.
		held, due = m.firstAttempt(), m.ackedAt+m.deferral
		if m.acked == 0 {
			due = e.T
		}
	case d.consumes == 0 || d.finished > 0 || d.returned > 0 && d.due == d.returned:
		return
	case d.returned == 0:
		due = d.leased + p.lease()
	}
	due = max(due, conn.made) // there was nobody to get it before
	bound := min(p.cfg.Recovery, punctualWithin)
	turn := s.newest > due || e.T-max(s.came, s.answered, s.worksUntil) > bound/2
	switch {
	case bound <= 0 || p.cfg.MsgTimeout == 0 && d.returned == 0 && !first:
	case e.T <= due+bound:
		p.inTime++
	case !turn || p.disturbed(s, conn, held-failoverLag, anything):
		p.exempt++
	default:
		p.tooLate(&p.findings, breach(e, causeDelayedMessageLate,
			"%s, due at %s, was delivered on %s only at %s, although nothing was wrong since %s and nothing was before it",
			e.ID, p.at(due), s, p.at(e.T), p.at(held)))
	}
}

func (p *punctual) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{
		"delayed-in-time": p.inTime,
		"late-exempt":     p.exempt,
	}}
	if p.inTime+p.total == 0 {
		j.missing = append(j.missing, "nothing that was held back came while it could be judged")
	}
	return j
}
