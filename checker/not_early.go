package checker

import "pestle/history"

// dueGrain is what a due time may be rounded by: NSQ counts in milliseconds.
const dueGrain = 1_000_000

// notEarly: what the target was asked to hold back is not delivered before it
// is due.
//
// A deferred message is due its deferral after it was first attempted, which
// is before the target can have had it. Due times live on the leader's clock,
// so nothing is held against it while that was set wrong at any time since. A
// leader takes over where its own wall clock is: unless one broker has surely
// led all the time, a wrong clock on any broker excuses it, even before, for
// clocks that ran apart stay apart.
//
// A message given back is due its delay after the requeue line. But that line
// says only that the client was about to send REQ, and other things bring a
// message back at once. So an early delivery is a breach only if it comes from
// the broker it was given back to, its lease had not run out by then, and
// since it had come nothing was wrong with that broker, the holder, or the link
// between them; what was may be noted until noticeLag after the delivery.
type notEarly struct {
	*run
	findings
	pending doubts

	deferred int64 // deliveries judged
	returned int64
	exempt   int64
}

// consumed judges a delivery of m at a position, by what d was before; first
// says that it is the first on s.
func (p *notEarly) consumed(m *message, d *delivery, s *stream, conn *connection, e *history.Event, first bool) {
	switch {
	case e.T < m.firstAttempt(): // contradicting times
	case d.due > d.returned:
		p.afterRequeue(d, s, conn, e)
	case m.deferral > 0 && first:
		p.afterDeferral(m, s, conn, e)
	}
}

func (p *notEarly) afterDeferral(m *message, s *stream, conn *connection, e *history.Event) {
	sent := m.firstAttempt()
	if !p.clocksKept(conn, sent) {
		p.exempt++
		return
	}
	p.deferred++
	if due := sent + m.deferral; e.T+dueGrain < due {
		p.add(breach(e, causeDeferredEarly,
			"%s, first sent at %s with a deferral of %s, was delivered on %s at %s, before it can have been due at %s",
			e.ID, p.at(sent), seconds(m.deferral), s, p.at(e.T), p.at(due)))
	}
}

// clocksKept reports that due times set since sent were kept by right clocks
// until what comes over conn was delivered.
func (p *notEarly) clocksKept(conn *connection, sent int64) bool {
	switch {
	case conn.steadySince(sent):
		return !p.troubles.since(conn.broker, sent, badClock)
	case len(p.run.brokers) > 1:
		return !p.troubles.since(anyBroker, p.origin, badClock)
	}
	return !p.troubles.since(anyBroker, sent, badClock)
}

func (p *notEarly) afterRequeue(d *delivery, s *stream, conn *connection, e *history.Event) {
	ways := []way{{d.by, d.broker, d.came}}
	switch {
	case e.T+dueGrain >= d.due:
		p.returned++
	case e.Attempts < int(d.attempts): // it was on its way before
		p.exempt++
	case d.over: // the late answer to the delivery before may have been taken for this one
		p.exempt++
	case !concerns(d.broker, conn.broker), p.leaseOver(d.leased, d.returned), p.troubled(ways, returning):
		p.exempt++
	default:
		p.returned++
		p.pending.add(e.T+noticeLag, ways, lost, breach(e, causeRequeuedEarly,
			"%s, given back at %s for %s, was delivered again on %s at %s, before it was due at %s",
			e.ID, p.at(d.returned), seconds(d.due-d.returned), s, p.at(e.T), p.at(d.due)))
	}
}

// passed settles the deliveries of which no more can be noted.
func (p *notEarly) passed() {
	excused := p.pending.settle(p.run, &p.findings)
	p.exempt, p.returned = p.exempt+excused, p.returned-excused
}

func (p *notEarly) judge() judgement {
	j := judgement{findings: p.clone()}
	excused := p.pending.judge(p.run, &j.findings)
	exempt, returned := p.exempt+excused, p.returned-excused
	j.exposure = counts{
		"deferred-deliveries": p.deferred,
		"requeued-deliveries": returned,
		"deliveries-exempt":   exempt,
	}
	if p.deferred+returned == 0 {
		j.missing = append(j.missing, "nothing that was to be held back was delivered and could be judged")
	}
	return j
}
