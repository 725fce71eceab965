package checker

import "pestle/history"

// NotEarly is the name (slug) of the property not-early.
const NotEarly = "not-early"

const (
	causeDeferredEarly = "deferred-early"
	causeRequeuedEarly = "requeued-early"
)

func declareNotEarly() declaration {
	return declaration{
		Entry: Entry{
			Slug: NotEarly, Class: Safety,
			Statement:  "a deferred message, or one requeued with a delay, is not delivered before it is due",
			Needs:      "the run must deliver a delayed message that no fault exempts from the check",
			Exemptions: "a deferred message may be early after a clock jump, or by at most the length of a clock drift; a requeued message may be early after a message timeout, a failover, or a process, network or clock fault on the consumer, the broker or their link",
			Headline:   "Message {id} was delivered before its delay had passed",
		},
		causes: []Cause{
			{NotEarly, causeDeferredEarly, "d54bb238", nil, "deferred message delivered before it was due"},
			{NotEarly, causeRequeuedEarly, "72e4a2ad", nil, "requeued message delivered before its delay had passed"},
		},
		counters: []Counter{
			{NotEarly, "deferred-deliveries", "deferred deliveries checked", "deferred delivery checked"},
			{NotEarly, "requeued-deliveries", "delayed requeues checked", "delayed requeue checked"},
			{NotEarly, "deliveries-exempt", "deliveries exempt because of a fault", "delivery exempt because of a fault"},
		},
	}
}

// notEarly checks that a delayed message is not delivered before it is due.
//
// A deferred message is due no earlier than its first attempt plus its delay. Due times use
// the leader's clock, so any clock fault on the leader since the attempt justifies an early
// delivery. A new leader uses its own wall clock, and skewed clocks stay skewed. Unless one
// broker is known to have led throughout, an earlier clock fault on any broker therefore
// excuses the delivery, as far as it can have changed that clock.
//
// A requeued message is due at the requeue event plus its delay. That event only shows that
// the client was about to send REQ, and other causes redeliver a message at once. An early
// redelivery is therefore a violation only if it comes from the broker that got the REQ,
// the lease had not expired, and the broker, consumer and link were undisrupted since the
// previous delivery. A disruption may be recorded up to noticeLag after the redelivery.
type notEarly struct {
	run *run
	findings

	deferred int64 // Number of deferred deliveries checked.
	returned int64
	exempt   int64 // Number of deliveries that had an excuse. Those after a requeue count only if they were early.
}

// consumed checks that a delivery of m is not early. Call it before d is updated with this
// delivery. The last argument says whether channel s delivers m for the first time.
func (p *notEarly) consumed(m *message, d *delivery, s *stream, conn *connection, e *history.Event, first bool) {
	switch {
	case e.T < m.firstAttempt(): // The history's timestamps are inconsistent.
	case d.due > d.requeuedAt:
		p.afterRequeue(d, s, conn, e)
	case m.deferral > 0 && first:
		p.afterDeferral(m, s, conn, e)
	}
}

func (p *notEarly) afterDeferral(m *message, s *stream, conn *connection, e *history.Event) {
	sent, due := m.firstAttempt(), m.firstAttempt()+m.deferral
	early := max(0, due-dueGrain-e.T)
	of := clockJump | p.run.skewedClock(e.T, early) // A drift counts only if it was long enough.
	ofLeader, ofAny := p.run.onSource(conn.broker, sent, of), p.run.onBrokers.any.since(sent, of)
	if len(p.run.brokers) > 1 {
		ofAny |= p.run.skewedClock(e.T, early)
	}
	steady, since := conn.steadySince(sent), sent
	if p.run.electionsAreLate() {
		since -= failoverLag
	}
	excused := func() excuseCause {
		if steady && !p.run.electedSince(since) {
			return ofLeader
		}
		return ofAny
	}
	if excused() != 0 {
		p.exempt++
	} else {
		p.deferred++
	}
	if early == 0 {
		return
	}
	v := newViolation(e, causeDeferredEarly, "%s, first sent at %s with a deferral of %s, was delivered on %s at %s, before its earliest due time of %s",
		e.ID, p.run.at(sent), duration(m.deferral), s, p.run.at(e.T), p.run.at(due))
	if p.run.cfg.Exact {
		p.addUnless(excused(), v)
		return
	}
	broker, at := p.run.onBrokers.of(conn.broker), e.T
	p.run.judgeLater(&p.findings, p.run.lossLag(), func(f *findings) { f.addUnless(excused()|p.run.recordedLate(broker, at, clockJump), v) })
}

func (p *notEarly) afterRequeue(d *delivery, s *stream, conn *connection, e *history.Event) {
	if e.T+dueGrain >= d.due {
		p.returned++
		return
	}
	way := deliveryPath{d.by, d.broker, d.deliveredAt}
	stale := e.Attempts < int(d.attempts) || // This delivery was already in transit before the requeue.
		d.requeuedLate || // A REQ for an older delivery may have arrived late and requeued the message without this delay.
		d.rivalIsDue(e.T) || !maybeSameBroker(d.broker, conn.broker) // The REQ went to a former leader.
	if p.excuse(p.run.onPath(causesRedelivery, way) | messageTimeout.when(p.run.leaseOver(d.leased, d.requeuedAt)) | staleDelivery.when(stale)) {
		p.exempt++
		return
	}
	p.returned++
	p.run.suspectOnPaths(&p.findings, p.run.lossLag(), newViolation(e, causeRequeuedEarly,
		"%s, requeued at %s with a delay of %s, was redelivered on %s at %s, before it was due at %s",
		e.ID, p.run.at(d.requeuedAt), duration(d.due-d.requeuedAt), s, p.run.at(e.T), p.run.at(d.due)), lost, way)
}

func (p *notEarly) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), bounds: Bounds{boundNoticeLag: p.run.lossLag()}}
	exempt, returned := p.exempt+j.findings.excusedLater, p.returned-j.findings.excusedLater
	j.checked = p.deferred + returned + exempt - j.findings.excused.total()
	j.exposure = counts{
		"deferred-deliveries": p.deferred,
		"requeued-deliveries": returned,
		"deliveries-exempt":   exempt,
	}
	if p.deferred+returned == 0 {
		j.missing = append(j.missing, "early delivery could not be checked, because no deferred or requeued message with a delay was delivered unaffected by faults")
	}
	return j
}
