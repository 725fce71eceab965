package checker

import "pestle/history"

// lastTimeoutWithin is how long after a message's last known delivery further deliveries
// may time out without reaching a consumer, in ns.
const lastTimeoutWithin = 10_000_000_000

// retrySpacing checks a channel's retry policy: the wait after each failure, and the number
// of failures after which a message becomes a dead letter.
//
// The target may forget a failure that it has not committed when a leader changes. A failure
// therefore counts only if the brokers and the consumer's connection were undisturbed from the
// delivery until shortly after the failure. From then on, no fault but a wrong clock excuses an early retry.
type retrySpacing struct {
	run *run
	findings
	used                         bool
	retries, exempt, deadLetters int64
}

// consumed checks a delivery. Call it before d is updated with this delivery.
func (p *retrySpacing) consumed(ch *sideChannel, d *sideDelivery, e *history.Event) {
	most := ch.settings[history.SettingMaxAttempts]
	if most == 0 && ch.settings[history.SettingBackoff] == 0 {
		return
	}
	p.used = true
	if e.Pos != d.pos {
		d.counted = 0
		return
	}
	if d.failedAt == 0 {
		return
	}
	failedAt, earliest := d.failedAt, d.failedAt
	if timeout := ch.settings[history.SettingMsgTimeout]; d.ignored {
		failedAt, earliest = failedAt+timeout, max(earliest, p.run.earliestTimeout(d.consumedAt, timeout))
	}
	number := d.counted + 1
	wait, tooOften := ch.backoff(number), most > 0 && number >= most
	early := earliest + wait - dueGrain - e.T
	consumer, consumedAt := d.consumer, d.consumedAt
	forgotten := func() excuseCause {
		return p.run.uncommitted(consumedAt, failedAt) | consumer.during(consumedAt, failedAt+failoverLag, lost)
	}
	if by := forgotten(); by != 0 {
		p.exempt++
		p.excuse(by.when(tooOften || early > 0))
		return
	}
	p.retries++
	switch { // The excuse of an anomaly may still be recorded, so its failure is not counted.
	case tooOften:
		p.run.suspect(&p.findings, noticeLag, newViolation(e, causeRetriedTooOften,
			"%s was delivered on %s at %s after it had failed %d times, although max_attempts is %d", e.ID, ch, p.run.at(e.T), number, most), forgotten)
	case early > 0 && !p.excuse(p.run.wrongClock(consumedAt, e.T, early)):
		p.run.suspect(&p.findings, noticeLag, newViolation(e, causeRetriedEarly,
			"%s was delivered on %s at %s, %s too early after its failure number %d; the backoff is at least %s", e.ID, ch, p.run.at(e.T), duration(early+dueGrain), number, duration(wait)), forgotten)
	default:
		d.counted++
	}
}

// backoff returns the least wait after a message's nth failure, in ns.
func (ch *sideChannel) backoff(n int64) int64 {
	wait, longest, factor := ch.settings[history.SettingBackoff], ch.settings[history.SettingMaxBackoff], max(1, ch.settings[history.SettingMultiplier])
	for ; n > 1 && factor > 1 && wait > 0; n-- {
		if wait > longest/factor {
			return longest
		}
		wait *= factor
	}
	return wait
}

// dead checks that a dead letter had used up its attempts. A crash or failover is no failure.
func (p *retrySpacing) dead(ch *sideChannel, m *sideMessage, e *history.Event) {
	d, until := ch.delivery(m), e.T
	if d.consumedAt != 0 {
		until = d.consumedAt + lastTimeoutWithin
	}
	p.deadLetters++
	// Deliveries time out unseen only if a slow broker or disk, or a drift, lasts long enough.
	const slow = processStalled | slowDisk | clockDrift
	long := p.run.lasted(m.sentAt-unrestLingers, until, ch.settings[history.SettingMsgTimeout]/2, slow, &p.run.onBrokers.any)
	if most := ch.settings[history.SettingMaxAttempts]; most == 0 || d.failures < most {
		p.addUnless(p.run.unrest(m.sentAt, until, anyHoldUp&^slow|slow.when(long)), newViolation(e, causeDeadTooSoon, "%s became a dead letter of %s after %s, although max_attempts is %d", e.ID, ch, count(d.failures, "failure", "failures"), most))
	}
}

func (p *retrySpacing) result() rawResult {
	j := p.run.sideResult(&p.findings, counts{"retries-checked": p.retries, "dead-letters": p.deadLetters, "retries-exempt": p.exempt},
		p.used, p.retries, "channel with a retry policy", "no failed message was delivered again unaffected by faults")
	j.checked = p.retries + p.exempt + p.deadLetters - j.findings.excused.total()
	return j
}
