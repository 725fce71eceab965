package oldtopics

import (
	"pestle/checker/internal/model"
	"pestle/history"
	"pestle/internal/finding"
)

// orderByKey checks that all messages with one key are in one partition, and that an ordered
// channel delivers them in the order in which they were published.
//
// A message may be delivered again at any time, so only first deliveries are compared. If
// the consumers take one message at a time, the earlier message must also be finished, or
// be a dead letter and so never be delivered again.
type orderByKey struct {
	check
	used  bool
	pairs int64
}

// consumed checks a delivery. Call it before d is updated with this delivery.
func (p *orderByKey) consumed(ch *sideChannel, m *sideMessage, d *sideDelivery, e *history.Event) {
	if d.overtaken != nil && e.Pos == d.pos && ch.seekingAt == 0 { // The overtaken message was not dead.
		from, to := d.consumedAt, e.T+finding.NoticeLag
		p.Suspect(*d.overtaken, func() finding.Excuse { return p.run.Disturbed(from, to, p.run.Disturbance) })
	}
	if d.overtaken = nil; m.key == nil || d.consumedAt != 0 {
		return
	}
	switch partition := sidePartition(e.Pos); m.key.partition {
	case "":
		m.key.partition = partition
	case partition:
	default:
		p.Add(finding.New(e, model.KeySplit, "%s with the key %s is in partition %s of %s, but another message with that key is in partition %s", e.ID, m.key.name, partition, ch.topic.name, m.key.partition))
		return
	}
	if ch.settings[history.SettingOrdered] == 0 {
		return
	}
	p.used = true
	earlier := m.key.acked[:m.earlier]
	if len(earlier) == 0 {
		return
	}
	last := earlier[len(earlier)-1]
	if ch.owes(last) {
		p.pairs++
	}
	next := ch.reached[m.key.name]
	for next < len(earlier) && (!ch.owes(earlier[next]) || ch.deliveries[earlier[next].id] != nil) {
		next++
	}
	ch.reached[m.key.name] = max(next, len(earlier)) // Each overtaken message is reported once.
	switch before := ch.deliveries[last.id]; {
	case next < len(earlier):
		p.Add(finding.New(e, model.KeyOutOfOrder, "%s was delivered on %s at %s before %s, which has the same key and was acked before it was sent", e.ID, ch, p.run.At(e.T), earlier[next].id))
	case ch.owes(last) && before != nil && !before.finished && ch.settings[history.SettingInFlight] == 1:
		v := finding.New(e, model.KeyOutOfOrder, "%s was delivered on %s at %s while %s, an earlier message with the same key, was waiting for its retry", e.ID, ch, p.run.At(e.T), last.id)
		if ch.settings[history.SettingMaxAttempts] == 0 {
			p.Add(v)
		} else {
			before.overtaken = &v
		}
	}
}

func (p *orderByKey) evidence() Evidence {
	return Evidence{
		Exposure: map[string]int64{"pairs-checked": p.pairs},
		Checked:  p.pairs, Used: p.used, Feature: "ordered channel", Missing: "no ordered channel delivered two messages with the same key",
	}
}
