package oldtopics

import (
	"slices"

	"pestle/checker/internal/model"
	"pestle/history"
	"pestle/internal/finding"
	"pestle/internal/phrase"
	"pestle/internal/runnote"
)

// settleWithin is how long a side topic may take to work off its messages once publishing
// and faults have stopped, in ns.
const settleWithin = 10_000_000_000

// releasedExpiryTopic is the only side topic of release 0.3.0 that had a time to live. That
// release did not record it.
const releasedExpiryTopic = "side-expiry"

// conservation checks, for each channel of a side topic, that
//
//	acknowledged = finished + waiting + dead + expired
//
// with each message counted once. The target reports only how many messages wait or have
// expired, so those two are compared by number. Nothing may expire without a time to live.
type conservation struct {
	check
	used                  bool
	all                   []*sideChannel
	channels, messages    int64
	deadLetters, redriven int64
	expired               int64
}

// consumed checks that a delivery does not reveal a second copy of a message. Publishes are
// idempotent, so only the redrive of an unfinished message may give it a new position.
func (p *conservation) consumed(ch *sideChannel, d *sideDelivery, e *history.Event) {
	if p.used = true; slices.Contains(d.positions, e.Pos) {
		p.checkRedelivery(ch, d, e)
		return
	}
	switch d.positions = append(d.positions, e.Pos); {
	case len(d.positions) == 1:
	case !ch.redriven:
		p.Add(finding.New(e, model.StoredTwice, "%s was delivered on %s from the positions %s and %s, although its publish was idempotent and the channel had no redrive", e.ID, ch, d.pos, e.Pos))
	case d.finished && e.T > d.finishedAt+commitWithin && !p.Excuse(p.run.uncommitted(d.finishedFrom, d.finishedAt)):
		p.Add(finding.New(e, model.StoredTwice, "%s was finished on %s at %s, but a redrive delivered another copy from position %s", e.ID, ch, p.run.At(d.finishedAt), e.Pos))
	default:
		p.redriven++
	}
}

// checkRedelivery checks that a message whose latest delivery was finished does not come back
// from the same position, except once for each seek.
func (p *conservation) checkRedelivery(ch *sideChannel, d *sideDelivery, e *history.Event) {
	if !d.finished || d.finishedFrom != d.consumedAt || e.Pos != d.pos || e.T < d.finishedAt+finding.SettleTime {
		return
	}
	if d.replays < ch.seeks {
		d.replays++
		return
	}
	if ch.seeks > 0 && (ch.soughtAt < ch.requestedSeek || p.run.Disturbed(ch.seekingAt, ch.soughtAt, p.run.Disturbance) != 0) {
		return // The request may have been repeated, and executed more than once.
	}
	timeout := ch.settings[history.SettingMsgTimeout]
	// Once the FIN is committed, only damaged data or a recent failover can bring the message back.
	excused := p.run.Disturbed(d.consumedAt, d.finishedAt+finding.SettleTime, p.run.Disturbance|p.run.TCPBackoff) | p.run.Disturbed(d.consumedAt, e.T, p.run.DataDamaged) |
		p.run.Disturbed(max(d.consumedAt, e.T-settleWithin), e.T, p.run.Failover) | p.run.reconnected(d.consumer, d.consumedAt, d.finishedAt+finding.SettleTime) |
		p.run.MessageTimeout.When(d.finishedAt >= p.run.EarliestTimeout(d.consumedAt, timeout)) | p.run.StaleDelivery.When(d.failedAt != 0)
	p.addUnless(excused, finding.New(e, model.FinishedReturned, "%s was finished on %s at %s, but was delivered again from position %s at %s, without a seek", e.ID, ch, p.run.At(d.finishedAt), e.Pos, p.run.At(e.T)))
}

func (p *conservation) dead(ch *sideChannel, m *sideMessage, e *history.Event) {
	d := ch.delivery(m)
	switch {
	case d.dead:
		p.Add(finding.New(e, model.CountedTwice, "the dead-letter topic holds %s from %s twice", e.ID, ch))
	case d.finished && !p.Excuse(p.run.uncommitted(d.finishedFrom, d.finishedAt)):
		p.Add(finding.New(e, model.CountedTwice, "%s was finished on %s at %s, but is also a dead letter", e.ID, ch, p.run.At(d.finishedAt)))
	}
	d.dead = true
	p.deadLetters++
}

// counted checks the final count of a channel. It returns the lost messages that only other
// channels delivered, which are for multicastCompleteness to report.
func (p *conservation) counted(ch *sideChannel, e *history.Event) (missed []*sideMessage) {
	n := runnote.Read[runnote.SideCounted](e)
	p.channels, ch.counted = p.channels+1, true
	p.expired += int64(n.Expired)
	var open []*sideMessage
	accounted := 0
	for _, m := range ch.topic.messages {
		if d := ch.deliveries[m.id]; ch.owes(m) && (d == nil || !d.finished && !d.dead) {
			open = append(open, m)
		} else if ch.owes(m) {
			accounted++
		}
	}
	p.messages += int64(accounted + len(open))
	switch {
	case n.Unfinished == 0 || n.After < settleWithin:
	case p.Excuse(p.slowToSettle(e)):
		p.Doubt(ch.String() + " still had unfinished messages at the end, but the brokers or the harness were running slowly; use a less loaded machine")
	default:
		p.Add(finding.New(e, model.NeverSettled, "%s still had %s %s after the last publish and fault", ch, phrase.Count(int64(n.Unfinished), "unfinished message", "unfinished messages"), phrase.Duration(n.After)))
	}
	explained := n.Unfinished
	expires := ch.settings[history.SettingTTL] > 0 || ch.topic.name == releasedExpiryTopic
	if expires {
		explained += n.Expired
	}
	p.checkExpired(ch, expires, e)
	for _, m := range open[:max(0, len(open)-explained)] {
		if ch.deliveries[m.id] == nil && m.deliveredSomewhere {
			missed = append(missed, m)
			continue
		}
		v := finding.New(e, model.Unaccounted, "%s was acked at %s, but is neither finished nor dead on %s; there are %d such messages, and the target counts %d as waiting and %d as expired",
			m.id, p.run.At(m.ackedAt), ch, len(open), n.Unfinished, n.Expired)
		v.ID = m.id
		p.Add(v)
	}
	return missed
}

// checkExpired checks that the target counts no finished message as expired. If messages can
// expire, a finish that may have been lost or undone does not count.
func (p *conservation) checkExpired(ch *sideChannel, expires bool, e *history.Event) {
	n := runnote.Read[runnote.SideCounted](e)
	if n.Expired == 0 || expires && (ch.seeks > 0 || ch.redriven) {
		return
	}
	unfinished, unsure, by := 0, 0, finding.Excuse(0)
	for _, m := range ch.topic.messages {
		d := ch.deliveries[m.id]
		if d == nil || !d.finished {
			unfinished++
			continue
		}
		undone := p.run.uncommitted(d.finishedFrom, d.finishedAt) | p.run.Disturbed(d.finishedFrom, e.T, p.run.DataDamaged) | p.run.reconnected(d.consumer, d.finishedFrom, d.finishedAt+finding.SettleTime) |
			p.run.MessageTimeout.When(d.finishedAt >= p.run.EarliestTimeout(d.finishedFrom, ch.settings[history.SettingMsgTimeout])) | p.run.StaleDelivery.When(d.failedAt != 0 || d.finishedFrom != d.consumedAt)
		if expires && undone != 0 {
			unsure, by = unsure+1, by|undone
		}
	}
	if n.Expired > unfinished {
		p.addUnless(by.When(n.Expired <= unfinished+unsure), finding.New(e, model.CountedTwice,
			"the target counts %s of %s as expired, but all except %d were finished", phrase.Count(n.Expired, "message", "messages"), ch, unfinished))
	}
}

// slowToSettle returns the causes that left a channel too little time to settle before the
// count e.
func (p *conservation) slowToSettle(e *history.Event) finding.Excuse {
	n := runnote.Read[runnote.SideCounted](e)
	due, by := p.run.Due(e.T-min(n.After, e.T), settleWithin)
	return p.run.Disturbed(e.T-settleWithin, e.T, p.run.SlowCluster) | by.When(due > e.T)
}

func (p *conservation) evidence() Evidence {
	e := Evidence{
		Exposure: map[string]int64{
			"messages-accounted": p.messages, "channels-counted": p.channels, "dead-letters": p.deadLetters, "messages-redriven": p.redriven, "messages-expired": p.expired,
		},
		Checked: p.messages, Used: p.used, Feature: "side topic", Missing: notCounted,
	}
	for _, ch := range p.all {
		if p.channels > 0 && !ch.counted && slices.ContainsFunc(ch.topic.messages, ch.owes) {
			e.Gaps = append(e.Gaps, "the messages of "+ch.String()+" were not counted at the end of the run")
		}
	}
	return e
}
