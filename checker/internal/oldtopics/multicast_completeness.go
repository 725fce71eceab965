package oldtopics

import (
	"pestle/checker/internal/model"
	"pestle/history"
	"pestle/internal/finding"
)

// multicastCompleteness checks that a message goes to exactly the channels that existed when
// it was published. A channel that is created during the publish may get it or not. A topic's
// first channel, and a channel that was moved back, also get earlier messages.
type multicastCompleteness struct {
	check
	used   bool
	copies int64
}

// consumed checks a delivery. Call it before d is updated with this delivery.
func (p *multicastCompleteness) consumed(ch *sideChannel, m *sideMessage, d *sideDelivery, e *history.Event) {
	p.used = p.used || len(ch.topic.channels) > 1
	if d.consumedAt == 0 && !ch.first && ch.seekingAt == 0 && m.ackedAt != 0 && m.ackedAt < ch.requestedAt {
		p.Add(finding.New(e, model.BeforeChannel, "%s was acked at %s and delivered on %s, which was not created until %s", e.ID, p.run.At(m.ackedAt), ch, p.run.At(ch.requestedAt)))
	}
}

// counted reports the messages that a channel has lost although other channels got them.
func (p *multicastCompleteness) counted(ch *sideChannel, missed []*sideMessage, e *history.Event) {
	if len(ch.topic.channels) > 1 {
		p.copies += int64(len(ch.deliveries))
	}
	for _, m := range missed {
		v := finding.New(e, model.ChannelSkipped, "%s was acked at %s and delivered on another channel, but never on %s, which existed since %s", m.id, p.run.At(m.ackedAt), ch, p.run.At(ch.createdAt))
		v.ID = m.id
		p.Add(v)
	}
}

func (p *multicastCompleteness) evidence() Evidence {
	return Evidence{
		Exposure: map[string]int64{"copies-checked": p.copies},
		Checked:  p.copies, Used: p.used, Feature: "side topic with several channels", Missing: notCounted,
	}
}
