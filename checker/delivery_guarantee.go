package checker

import "pestle/history"

// maxPositions is how many positions of one id are told apart. A target that
// makes more copies has long failed.
const maxPositions = 64

// deliveryGuarantee: no more deliveries than the two sides account for.
//
// Publishing: the distinct positions seen holding one id are at most the tries
// that the target did not refuse for sure, and one at most once. An id whose
// every try failed for sure never appears.
//
// Consuming: a position comes again on a stream only for a cause, which a
// delivery before has not used up:
//
//   - its consumer gave it back;
//   - its lease ran out before it was confirmed; it begins anew with each touch;
//   - since it was delivered something was wrong with its consumer, with the
//     broker it came from or with the link between them, and its finish may have
//     been lost, or not have been durable yet;
//   - its partition of a log was given out anew: whether that may begin so far back is a
//     matter of commit-monotonic;
//   - another broker or another connection delivers what it had sent before, and
//     something was wrong on one of the two ways.
//
// What befalls a broker that only follows explains nothing. A finish that was
// durable for long is final, see ackFinality, where the target promises that. A
// cause is accepted until noticeLag after the consume or, when another broker
// delivered the position before, until failoverLag after it.
type deliveryGuarantee struct {
	*run
	findings
	pending  doubts
	failover doubts // those that another broker delivered before

	consumed   int64
	retries    int64
	copies     int64 // positions beyond the first of an id
	duplicates int64 // second and later consumes of one id on one stream
	explained  int64 // those of them that are accounted for
	atRisk     int64 // consumes of a message that a fault or a resend could have duplicated
}

// appeared judges the position of a consumed message on the publishing side.
// It reports whether the position was new, and whether it was allowed.
func (p *deliveryGuarantee) appeared(m *message, position uint64, e *history.Event) (isNew, allowed bool) {
	if m.everyTryFailed() {
		p.refusedSeen(m, e)
	}
	for _, known := range m.positions {
		if known == position {
			return false, true
		}
	}
	most := len(m.tries) - m.failed
	if p.cfg.AtMostOnce {
		most = 1
	}
	allowed = len(m.positions) < most || m.everyTryFailed()
	if !allowed {
		p.tooMany(m, e)
	} else if len(m.positions) > 0 {
		p.copies++
	}
	if len(m.positions) < maxPositions {
		m.positions = append(m.positions, position)
	}
	return true, allowed
}

func (p *deliveryGuarantee) tooMany(m *message, e *history.Event) {
	p.add(breach(e, causeMoreCopiesThanTries,
		"%s holds more than %s, as was proven at %s: it had %s, of which the target refused %d",
		e.ID, count(len(m.positions), "position", "positions"), p.at(e.T), count(len(m.tries), "try", "tries"), m.failed))
}

// failedTry judges a send that was refused after its message had appeared.
func (p *deliveryGuarantee) failedTry(m *message, e *history.Event) {
	switch {
	case len(m.positions) == 0:
	case m.everyTryFailed():
		p.refusedSeen(m, e)
	case len(m.positions) == len(m.tries)-m.failed+1:
		p.tooMany(m, e)
	}
}

func (p *deliveryGuarantee) refusedSeen(m *message, e *history.Event) {
	if m.refused {
		return
	}
	m.refused = true
	p.add(breach(e, causeRefusedMessageAppeared,
		"%s was consumed although the target had refused every try of it, %s since %s; proven at %s",
		e.ID, count(len(m.tries), "try", "tries"), p.at(m.firstAttempt()), p.at(e.T)))
}

// delivered judges the consume of a position on the consuming side. again says
// that the stream consumed the id before.
func (p *deliveryGuarantee) delivered(m *message, d *delivery, s *stream, by *consumer, conn *connection, e *history.Event, again bool) {
	p.consumed++
	if len(m.tries)-m.failed > 1 || p.faults.touched(m.firstAttempt()) {
		p.atRisk++
	}
	if !again {
		return
	}
	p.duplicates++
	if d.consumes == 0 || e.Attempts == 0 { // another copy, or nobody knows when it came
		p.explained++
		return
	}
	breach := breach(e, causeUnexplainedRedelivery,
		"%s, sent at %s, was consumed on %s at %s from position %.80q (attempts %d), although it had come at %s and nothing recorded since (requeue, lease, consumer, link or broker) can have brought it back",
		e.ID, p.at(m.firstAttempt()), s, p.at(e.T), e.Pos, e.Attempts, p.at(d.came))
	held := e.T
	if d.finished > 0 {
		held = d.finished
	}
	ways := []way{{d.by, d.broker, d.came}}
	if (d.by != by || d.broker != conn.broker) && conn.made <= d.came { // it may have been on its way then
		since := max(m.firstAttempt(), d.came-noticeLag)
		ways = []way{{d.by, d.broker, since}, {by, conn.broker, since}}
	}
	_, forgets := p.cfg.Unpromised[AckFinality]
	switch {
	case d.rest == forGood && !forgets:
		p.add(breach)
	case d.by == &p.nobody && p.anywhere.since(d.came, anything): // it was settled, and who had it is forgotten
		p.explained++
	case s.given > d.came, d.returned > 0, d.over, p.leaseOver(d.leased, held), p.troubled(ways, returning):
		p.explained++
	case !p.cfg.Exact && p.troubles.since(d.broker, max(m.firstAttempt(), d.came-noticeLag), badClock): // its lease began before it came
		p.explained++
	case d.broker == conn.broker:
		p.pending.add(e.T+noticeLag, ways, lost, breach)
	default:
		p.failover.add(e.T+failoverLag, ways, lost, breach)
	}
}

// passed judges the consumes that no later cause can explain any more.
func (p *deliveryGuarantee) passed() {
	p.explained += p.pending.settle(p.run, &p.findings) + p.failover.settle(p.run, &p.findings)
}

func (p *deliveryGuarantee) judge() judgement {
	j := judgement{findings: p.clone()}
	explained := p.explained + p.pending.judge(p.run, &j.findings) + p.failover.judge(p.run, &j.findings)
	j.exposure = counts{
		"messages-consumed":    p.consumed,
		"retries":              p.retries,
		"extra-copies":         p.copies,
		"duplicates":           p.duplicates,
		"duplicates-explained": explained,
		"deliveries-at-risk":   p.atRisk,
	}
	if p.consumed == 0 {
		j.missing = append(j.missing, "no message was consumed")
	}
	// A target that had an occasion to duplicate a message and did not has passed.
	if !p.cfg.AtMostOnce && p.atRisk == 0 && explained == 0 {
		j.missing = append(j.missing, "nothing could have caused a duplicate: no consumed message was sent twice, delivered again or in flight during a fault")
	}
	return j
}

// touched reports that a fault of the plan was in effect at some time from since to now.
func (l *faultLog) touched(since int64) bool {
	for i := range l.kinds {
		if k := &l.kinds[i]; k.effective > 0 && k.touched(since) {
			return true
		}
	}
	return false
}
