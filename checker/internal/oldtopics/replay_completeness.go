package oldtopics

import (
	"pestle/checker/internal/model"
	"pestle/history"
	"pestle/internal/finding"
	"pestle/internal/phrase"
	"pestle/internal/runnote"
)

// retentionMargin is how much earlier than its age limit a message may be discarded, in ns.
// A group's clock can differ from true time by a network delay.
const retentionMargin = 1_000_000_000

// replayCompleteness checks that a channel that is moved to the earliest stored message
// delivers every message that was still within the topic's retention period, even while
// older messages are being discarded.
type replayCompleteness struct {
	check
	used             bool
	replayed, beyond int64
}

func (p *replayCompleteness) counted(ch *sideChannel, e *history.Event) {
	if ch.soughtAt == 0 || runnote.Read[runnote.SideCounted](e).Unfinished > 0 {
		return
	}
	for _, m := range ch.topic.messages {
		switch d := ch.deliveries[m.id]; {
		case m.ackedAt == 0 || m.ackedAt >= ch.replayFrom || m.removing:
		case d != nil && d.consumedAt >= ch.replayFrom:
			p.replayed++
		case ch.soughtAt-m.sentAt > ch.retention-retentionMargin:
			p.beyond++
		case p.Excuse(p.run.WrongClock(m.sentAt, e.T, ch.retention-retentionMargin-(ch.soughtAt-m.sentAt))):
		default:
			v := finding.New(e, model.NotReplayed, "%s was sent at %s and is retained for %s, but was not delivered after %s was moved to the earliest message at %s",
				m.id, p.run.At(m.sentAt), phrase.Duration(ch.retention), ch, p.run.At(ch.soughtAt))
			v.ID = m.id
			p.Add(v)
		}
	}
}

func (p *replayCompleteness) evidence() Evidence {
	return Evidence{
		Exposure: map[string]int64{"messages-replayed": p.replayed, "messages-trimmed": p.beyond},
		Checked:  p.replayed, Used: p.used, Feature: "replay", Missing: "no replay of retained messages was completed",
	}
}
