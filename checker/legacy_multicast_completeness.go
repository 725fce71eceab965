package checker

import "pestle/history"

// multicastCompleteness checks that a message goes to exactly the channels that existed when
// it was published. A channel that is created during the publish may get it or not. A topic's
// first channel, and a channel that was moved back, also get earlier messages.
type multicastCompleteness struct {
	run *run
	findings
	used   bool
	copies int64
}

// consumed checks a delivery. Call it before d is updated with this delivery.
func (p *multicastCompleteness) consumed(ch *sideChannel, m *sideMessage, d *sideDelivery, e *history.Event) {
	p.used = p.used || len(ch.topic.channels) > 1
	if d.consumedAt == 0 && !ch.first && ch.seekingAt == 0 && m.ackedAt != 0 && m.ackedAt < ch.requestedAt {
		p.add(newViolation(e, causeBeforeChannel, "%s was acked at %s and delivered on %s, which was not created until %s", e.ID, p.run.at(m.ackedAt), ch, p.run.at(ch.requestedAt)))
	}
}

// counted reports the messages that a channel has lost although other channels got them.
func (p *multicastCompleteness) counted(ch *sideChannel, missed []*sideMessage, e *history.Event) {
	if len(ch.topic.channels) > 1 {
		p.copies += int64(len(ch.deliveries))
	}
	for _, m := range missed {
		v := newViolation(e, causeChannelSkipped, "%s was acked at %s and delivered on another channel, but never on %s, which existed since %s", m.id, p.run.at(m.ackedAt), ch, p.run.at(ch.createdAt))
		v.ID = m.id
		p.add(v)
	}
}

func (p *multicastCompleteness) result() rawResult {
	return p.run.sideResult(&p.findings, counts{"copies-checked": p.copies}, p.used, p.copies, "side topic with several channels", "the messages of the side topics were not counted at the end of the run")
}
