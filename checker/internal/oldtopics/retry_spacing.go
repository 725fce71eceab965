package oldtopics

import (
	"pestle/checker/internal/model"
	"pestle/history"
	"pestle/internal/finding"
	"pestle/internal/phrase"
)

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
	check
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
		failedAt, earliest = failedAt+timeout, max(earliest, p.run.EarliestTimeout(d.consumedAt, timeout))
	}
	number := d.counted + 1
	wait, tooOften := ch.backoff(number), most > 0 && number >= most
	early := earliest + wait - finding.DueGrain - e.T
	consumer, consumedAt := d.consumer, d.consumedAt
	forgotten := func() finding.Excuse {
		return p.run.uncommitted(consumedAt, failedAt) | p.run.reconnected(consumer, consumedAt, failedAt+finding.FailoverLag)
	}
	if by := forgotten(); by != 0 {
		p.exempt++
		p.Excuse(by.When(tooOften || early > 0))
		return
	}
	p.retries++
	switch { // The excuse of an anomaly may still be recorded, so its failure is not counted.
	case tooOften:
		p.Suspect(finding.New(e, model.RetriedTooOften,
			"%s was delivered on %s at %s after it had failed %d times, although max_attempts is %d", e.ID, ch, p.run.At(e.T), number, most), forgotten)
	case early > 0 && !p.Excuse(p.run.WrongClock(consumedAt, e.T, early)):
		p.Suspect(finding.New(e, model.RetriedEarly,
			"%s was delivered on %s at %s, %s too early after its failure number %d; the backoff is at least %s", e.ID, ch, p.run.At(e.T), phrase.Duration(early+finding.DueGrain), number, phrase.Duration(wait)), forgotten)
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
	slow := p.run.SlowBroker
	long := p.run.Lasted(m.sentAt-finding.DisturbanceLingers, until, ch.settings[history.SettingMsgTimeout]/2, slow)
	if most := ch.settings[history.SettingMaxAttempts]; most == 0 || d.failures < most {
		p.addUnless(p.run.Disturbed(m.sentAt, until, p.run.HoldUp&^slow|slow.When(long)), finding.New(e, model.DeadTooSoon, "%s became a dead letter of %s after %s, although max_attempts is %d", e.ID, ch, phrase.Count(d.failures, "failure", "failures"), most))
	}
}

func (p *retrySpacing) evidence() Evidence {
	return Evidence{
		Exposure: map[string]int64{"retries-checked": p.retries, "dead-letters": p.deadLetters, "retries-exempt": p.exempt},
		Checked:  p.retries, WithExcused: p.retries + p.exempt + p.deadLetters, Used: p.used, Feature: "channel with a retry policy",
		Missing: "no failed message was delivered again unaffected by faults",
	}
}
