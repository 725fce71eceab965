package checker

import (
	"pestle/history"
	"pestle/internal/runnote"
)

// AttemptsTruthful is the name (slug) of the property attempts-truthful.
const AttemptsTruthful = "attempts-truthful"

const (
	causeAttemptsMiscounted = "attempts-miscounted"
	causeCountRestarted     = "count-restarted"
)

func declareAttemptsTruthful() declaration {
	return declaration{
		Entry: Entry{
			Slug: AttemptsTruthful, Class: Safety,
			Statement:  "a message's attempts field counts its deliveries, starting at 1; a count that the system replicates may skip numbers, but still rises after a failover",
			Needs:      "the run must redeliver a message during a period without faults, or after a failover if the count is replicated",
			Exemptions: "the count may be wrong after a failover, or if a fault hit a broker, the channel's consumers or their links since the previous delivery; disk I/O faults do not count; a replicated count may fall only after a majority of the brokers was down, or stored data was damaged",
			Headline:   "The broker reported a wrong delivery count for message {id}",
		},
		causes: []Cause{
			{AttemptsTruthful, causeAttemptsMiscounted, "0df38805", nil, "attempts field does not match the number of deliveries"},
			{AttemptsTruthful, causeCountRestarted, "29e49944", nil, "replicated delivery count did not rise after a failover"},
		},
		counters: []Counter{
			{AttemptsTruthful, "first-deliveries", "first deliveries checked", "first delivery checked"},
			{AttemptsTruthful, "redeliveries", "redeliveries checked", "redelivery checked"},
			{AttemptsTruthful, "deliveries-exempt", "deliveries exempt because of a fault", "delivery exempt because of a fault"},
		},
	}
}

// attemptsTruthful checks that a message's attempts field counts its deliveries, starting
// at 1.
//
// Without a disruption of the consumer, the broker or their link, the field is 1 on the
// first delivery of a position and grows with each redelivery. After a disruption, a
// delivery may have missed its handler, or a broker that exited or lost leadership may have
// forgotten the count. The field may then start higher, repeat or fall, but each anomaly
// needs its own cause. A disk fault is no such cause: a broker that cannot read a message
// has not delivered it. The field may grow by more than one for clients that do not count
// their in-flight messages, because they may drop deliveries.
//
// A delivery with attempts above 1 can overtake the first delivery from a broker that has
// just transferred leadership, if the client reads the old connection later.
type attemptsTruthful struct {
	run *run
	findings
	first, again, exempt int64 // An exempt delivery had an excuse, whether or not it needed one.
}

// consumed checks the attempts field of a delivery. Call it before d is updated with this
// delivery.
func (p *attemptsTruthful) consumed(m *message, d *delivery, s *stream, conn *connection, e *history.Event) {
	if p.run.cfg.ReplicatedCounts {
		p.checkRise(d, s, conn, e)
		return
	}
	least, since := int(d.attempts)+1, d.deliveredAt
	if d.consumes == 0 {
		since = max(m.firstAttempt(), s.firstReader-1) // No consumer can have received the message earlier.
	}
	right := e.Attempts == least || e.Attempts > least && d.consumes > 0 && (e.Held == 0 || p.run.leaseOver(since, e.T))
	excused := p.run.onStream(s, conn, since-noticeLag, anyDisruption&^badDisk&^resting) |
		messageTimeout.when(d.consumes == 0 && p.run.leaseOver(since, e.T)) | staleDelivery.when(d.consumes > 0 && (d.attempts == 0 || d.broker != conn.broker))
	switch {
	case excused != 0:
		p.exempt++
	case d.consumes == 0:
		p.first++
	default:
		p.again++
	}
	if right || p.excuse(excused) {
		return
	}
	violation := newViolation(e, causeAttemptsMiscounted,
		"%s was delivered on %s at %s with an attempts counter of %d instead of %d, although there had been no fault since %s",
		e.ID, s, p.run.at(e.T), e.Attempts, least, p.run.at(since))
	if d.consumes > 0 && !p.run.electionsAreLate() {
		p.add(violation)
		return
	}
	var ways []deliveryPath
	for _, by := range s.consumers {
		ways = append(ways, deliveryPath{by, anyBroker, since})
	}
	p.run.suspectOnPaths(&p.findings, p.run.lossLag(), violation, lost, ways...)
}

// checkRise checks a redelivery of a system that replicates each count before it delivers. It needs proof that
// the broker sent this delivery after the previous one, because clients can read them in the other order.
func (p *attemptsTruthful) checkRise(d *delivery, s *stream, conn *connection, e *history.Event) {
	const failsOver = gone | networkDown | processStalled | disruptiveCall
	by, sinceAsked := p.run.consumerByName[e.Src], runnote.SinceAsked(e)
	isLater := max(conn.openedAt, by.startedAt) > d.deliveredAt || sinceAsked > 0 && e.T-sinceAsked > d.deliveredAt
	if d.attempts == 0 || !isLater || p.run.onBrokers.any.since(d.deliveredAt-p.run.cfg.Recovery, failsOver) == 0 {
		return
	}
	p.again++
	if e.Attempts > int(d.attempts) {
		return
	}
	since := d.deliveredAt - noticeLag
	p.addUnless(p.run.onMajority(since, gone)|p.run.onBrokers.any.since(since, dataDamaged|damagedBroker), newViolation(e, causeCountRestarted,
		"%s was delivered on %s at %s with an attempts counter of %d, although it had %d at %s, and a majority of the brokers has kept running",
		e.ID, s, p.run.at(e.T), e.Attempts, d.attempts, p.run.at(d.deliveredAt)))
}

func (p *attemptsTruthful) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), bounds: Bounds{boundNoticeLag: p.run.lossLag()}}
	j.checked = p.first + p.again + p.exempt - j.findings.excused.total()
	j.exposure = counts{
		"first-deliveries":  p.first,
		"redeliveries":      p.again,
		"deliveries-exempt": p.exempt + j.findings.excusedLater,
	}
	switch {
	case p.again > 0:
	case p.run.cfg.ReplicatedCounts:
		j.missing = append(j.missing, "the attempts counter could not be checked, because no message was redelivered after a failover")
	default:
		j.missing = append(j.missing, "the attempts counter could not be checked, because no message was redelivered during a period without faults")
	}
	return j
}
