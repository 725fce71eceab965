package checker

import "pestle/history"

// DeliveryGuarantee is the name (slug) of the property delivery-guarantee.
const DeliveryGuarantee = "delivery-guarantee"

const (
	causeRefusedMessageAppeared = "refused-message-appeared"
	causeUnexplainedRedelivery  = "unexplained-redelivery"
	causeMoreCopiesThanTries    = "more-copies-than-tries"
	causeRetryStoredAgain       = "retry-stored-again"
)

func declareDeliveryGuarantee() declaration {
	return declaration{
		Entry: Entry{
			Slug: DeliveryGuarantee, Class: Safety,
			Statement:  "every duplicate is explained by a retry, requeue, timeout or fault, and a refused message is never read",
			Needs:      "the run must deliver a message; with at-least-once delivery, some message must also be retried, redelivered or in flight during a fault; with idempotent delivery, the target must recognize some retry as a duplicate",
			Exemptions: "a redelivery is allowed if a process, network or clock fault hit the consumer, the delivering broker or their link after the previous delivery; a fault on a follower does not count; a disk error may lose a finish of that time; a redelivery after a timeout is inconclusive if a broker or a client lacked CPU for most of that time; a target that forwards messages between its queues may redeliver without a fault; a retry may be stored again once the target's rules let it forget the idempotency key",
			Headline:   "Message {id} was delivered more often than any retry, requeue or fault can explain",
		},
		causes: []Cause{
			{DeliveryGuarantee, causeRefusedMessageAppeared, "697ad6a9", nil, "message delivered although every send of it was refused"},
			{DeliveryGuarantee, causeUnexplainedRedelivery, "287f3d89", nil, "message redelivered without a requeue, timeout or fault to explain it"},
			{DeliveryGuarantee, causeMoreCopiesThanTries, "5359cb9a", nil, "message stored more often than it was sent"},
			{DeliveryGuarantee, causeRetryStoredAgain, "df0d8a28", nil, "message stored twice despite its idempotency key"},
		},
		counters: []Counter{
			{DeliveryGuarantee, "messages-consumed", "messages consumed", "message consumed"},
			{DeliveryGuarantee, "duplicates", "duplicates", "duplicate"},
			{DeliveryGuarantee, "duplicates-explained", "with a known cause", "with a known cause"},
			{DeliveryGuarantee, "retries", "send retries", "send retry"},
			{DeliveryGuarantee, "extra-copies", "extra copies stored by retries", "extra copy stored by retries"},
			{DeliveryGuarantee, "retries-deduplicated", "retries that met a stored message", "retry that met a stored message"},
			{DeliveryGuarantee, "deliveries-at-risk", "deliveries after a fault or a retry", "delivery after a fault or a retry"},
		},
	}
}

// maxPositions is the number of stored copies tracked per message ID. A target that stores
// more copies has already failed the check.
const maxPositions = 64

// deliveryGuarantee checks that every duplicate has a cause on the publishing or the
// consuming side.
//
// Publishing: a message ID occupies at most as many positions as it had tries that were not
// definitely refused or acked as duplicates, and only one in at-most-once mode or with
// idempotency keys. An ID whose tries all failed never appears. See copies.go.
//
// Consuming: each redelivery of a position on a channel needs one of these causes, not
// already used by an earlier redelivery:
//
//   - The consumer requeued the message.
//   - The lease expired before the finish, or before a slow broker took it. Each touch renews the lease.
//     The finish of an older delivery does not end the lease of one that the consumer ignores.
//   - The consumer, the delivering broker, their link or the leader was disrupted after the
//     delivery, or the leader changed, so the finish may have been lost or not yet durable.
//   - The partition was reassigned. commit-monotonic checks the new starting offset.
//   - Another broker or connection delivers a copy that it had sent earlier, and one of the
//     two paths was disrupted.
//   - The finished delivery came from a former leader just after a disruption, and the new
//     leader's own delivery was requeued or timed out.
//
// A fault on any other broker explains nothing. If the target promises ackFinality, no cause
// justifies a redelivery after a settled finish. A cause may be recorded up to noticeLag
// after the redelivery, or up to failoverLag if the previous delivery came from another
// broker.
type deliveryGuarantee struct {
	run *run
	findings
	consumed   int64
	retries    int64
	copies     int64 // Number of extra copies that the target stored, beyond the first of each message.
	duplicates int64 // Number of repeated deliveries of an ID on one channel.
	explained  int64 // Number of duplicates that need no excuse, because of a retry, requeue or timeout.
	atRisk     int64 // Number of deliveries that a fault or a retry could have duplicated.
	recognized int64 // Number of acks for which the target had already stored the message.

	slowFinishes slowFinishes
}

// delivered checks that a redelivery has a cause. The last argument says whether the
// channel has consumed the message ID before.
func (p *deliveryGuarantee) delivered(m *message, d *delivery, s *stream, by *consumer, conn *connection, e *history.Event, again bool) {
	p.consumed++
	if len(m.tries)-m.failed > 1 || p.run.faults.activeSince(m.firstAttempt()) {
		p.atRisk++
	}
	if !again {
		return
	}
	p.duplicates++
	if d.consumes == 0 || e.Attempts == 0 { // This is the first delivery of another stored copy, or the time of the delivery is unknown.
		p.explained++
		return
	}
	previous := " at " + p.run.at(d.deliveredAt)
	if p.run.isFromSummary(d) {
		previous = ""
	}
	violation := newViolation(e, causeUnexplainedRedelivery,
		"%s, sent at %s, was redelivered on %s at %s (position %.80q, attempts %d), although no requeue, timeout or fault followed its previous delivery%s",
		e.ID, p.run.at(m.firstAttempt()), s, p.run.at(e.T), e.Pos, e.Attempts, previous)
	held := e.T
	if d.finished > 0 {
		held = d.finished
	}
	ways := []deliveryPath{{d.by, d.broker, d.deliveredAt}}
	if (d.by != by || d.broker != conn.broker) && conn.openedAt <= d.deliveredAt { // This copy may already have been in transit at the previous delivery.
		since := max(m.firstAttempt(), d.deliveredAt-noticeLag)
		ways = []deliveryPath{{d.by, d.broker, since}, {by, conn.broker, since}}
	}
	_, forgets := p.run.cfg.Unpromised[AckFinality]
	switch {
	case d.certainty == durable && !forgets:
		p.add(violation)
	case d.requeuedAt > 0, d.requeuedLate, p.run.leaseOver(d.leased, held), d.rivalIsDue(e.T):
		p.explained++
	case p.run.isFromSummary(d) && p.excuse(p.run.disruptedSince(s, d.deliveredAt)): // The checker kept only a summary of this old message, so its previous consumer is unknown.
	case p.excuse(p.run.onPath(causesRedelivery, ways...) | s.since(d.deliveredAt+1, reassignment)):
	case p.excuse(p.electedInTransit(d)):
	case p.excuse(p.run.failedToStoreFinish(d)):
	case !p.run.cfg.Exact && p.excuse(p.run.onBrokers.since(d.broker, max(m.firstAttempt(), d.deliveredAt-noticeLag), badClock)): // The message timeout started before the delivery arrived, so a slightly earlier clock fault can explain it.
	case p.excuse(forwardedAgain.when(p.run.cfg.Duplication.Forwards)):
	default:
		lag := int64(failoverLag)
		if d.broker == conn.broker {
			lag = p.run.lossLag()
		}
		onPaths := p.run.laterOnPaths(lost, ways...)
		timedOut := p.timeoutBeforeFinish(m, d, e)
		starved := p.timeoutUnderStarvation(m, d, e)
		p.run.judgeLater(&p.findings, lag, func(f *findings) {
			switch {
			case f.excuse(onPaths() | timedOut()):
				f.excusedLater++
			case starved():
				p.run.doubtForCPU(f, violation)
			default:
				f.add(violation)
			}
		})
	}
}

// timeoutUnderStarvation returns a function that says whether the delivery d may have timed out before its
// redelivery e, while its broker or a client lacked the CPU to pass on the message or the finish.
func (p *deliveryGuarantee) timeoutUnderStarvation(m *message, d *delivery, e *history.Event) func() bool {
	from, to, broker := max(m.firstAttempt(), d.deliveredAt-p.run.lease()), e.T, p.run.onBrokers.of(d.broker)
	mayHaveTimedOut := p.run.leaseOver(from, to)
	return func() bool {
		return mayHaveTimedOut && (p.run.mostlyStarved(from, to, broker) || p.run.mostlyStarved(from, to, &p.run.onWorkload))
	}
}

// failedToStoreFinish returns the excuse of a disk error at the time of a finish. The broker may then
// have dropped the finish without a restart.
func (r *run) failedToStoreFinish(d *delivery) excuseCause {
	return r.onBrokers.any.during(d.finished, d.finished+settleTime, diskError.when(d.finished > 0))
}

// electedInTransit returns the excuse of an election while the delivery d was held up on its
// way to the consumer. The delivery may then have come from the former leader.
func (p *deliveryGuarantee) electedInTransit(d *delivery) excuseCause {
	return election.when(p.run.electedSince(d.leased) && p.run.onPath(stalled|networkFault, deliveryPath{d.by, d.broker, d.leased}) != 0)
}

func (p *deliveryGuarantee) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), bounds: Bounds{boundMessageTimeout: p.run.lease(), boundNoticeLag: p.run.lossLag()}}
	excused := j.findings.excused.total()
	explained := p.explained + excused - int64(len(p.run.forgottenKeys)) // Those excuses are for copies, not deliveries.
	j.checked = max(0, p.consumed-excused)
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
	if p.run.cfg.Idempotent {
		if j.exposure["retries-deduplicated"] = p.recognized; p.recognized == 0 {
			j.missing = append(j.missing, "the idempotency keys were not tested, because no retry met a stored message")
		}
	}
	// Duplicates are not required for a pass. It is enough that a fault or retry could have
	// caused one.
	if !p.run.cfg.AtMostOnce && p.atRisk == 0 && explained == 0 {
		j.missing = append(j.missing, "duplicates could not be checked, because nothing could have caused one: no consumed message was sent twice, delivered again or in flight during a fault")
	}
	return j
}

// activeSince reports whether any fault of the plan was active between since and now.
func (l *faultLog) activeSince(since int64) bool {
	for i := range l.kinds {
		if k := &l.kinds[i]; k.effective > 0 && k.activeSince(since) {
			return true
		}
	}
	return false
}
