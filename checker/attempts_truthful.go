package checker

import "pestle/history"

// attemptsTruthful: the attempts number counts deliveries, from 1.
//
// Where nothing was wrong with the consumer, the broker or the link, it is 1 at
// first and grows each time that a position comes again. Otherwise a delivery may
// not have reached its handler, and a broker that ended, or lost its leadership,
// may have forgotten the last count: the number may then begin higher, repeat or
// fall, but it needs a cause of its own each time. A broker that cannot read its
// disk has not delivered, and does not count that. It may grow by more than one for
// clients that do not count what they hold: they may drop what they cannot use.
//
// A first delivery that is not the first can overtake one of a broker that has just
// handed its lead over, whose connection is read to its end later.
type attemptsTruthful struct {
	*run
	findings
	pending              doubts
	first, again, exempt int64
}

// consumed judges a delivery of a position, by what d was before.
func (p *attemptsTruthful) consumed(m *message, d *delivery, s *stream, conn *connection, e *history.Event) {
	least, since := int(d.attempts)+1, d.came
	if d.consumes == 0 {
		since = max(m.firstAttempt(), s.firstReader-1) // nobody can have had it before
	}
	switch {
	case p.disturbed(s, conn, since-noticeLag, anything&^badDisk&^resting),
		d.consumes == 0 && p.leaseOver(since, e.T),
		d.consumes > 0 && (d.attempts == 0 || d.broker != conn.broker):
		p.exempt++
		return
	case d.consumes == 0:
		p.first++
	default:
		p.again++
	}
	if e.Attempts == least || e.Attempts > least && d.consumes > 0 && (e.Held == 0 || p.leaseOver(since, e.T)) {
		return
	}
	breach := breach(e, causeAttemptsMiscounted,
		"%s was delivered on %s at %s with attempts %d, and nothing was wrong since %s: counted right, it is %d",
		e.ID, s, p.at(e.T), e.Attempts, p.at(since), least)
	if d.consumes > 0 {
		p.add(breach)
		return
	}
	var ways []way
	for _, by := range s.consumers {
		ways = append(ways, way{by, anyBroker, since})
	}
	p.pending.add(e.T+noticeLag, ways, lost, breach)
}

// passed judges the deliveries that no end of a connection can explain any more.
func (p *attemptsTruthful) passed() { p.exempt += p.pending.settle(p.run, &p.findings) }

func (p *attemptsTruthful) judge() judgement {
	j := judgement{findings: p.clone()}
	j.exposure = counts{
		"first-deliveries":  p.first,
		"redeliveries":      p.again,
		"deliveries-exempt": p.exempt + p.pending.judge(p.run, &j.findings),
	}
	if p.again == 0 {
		j.missing = append(j.missing, "no message came again while nothing was wrong")
	}
	return j
}
