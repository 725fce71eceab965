package core

import (
	"encoding/json"

	"pestle/broker/internal/retention"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// salvagedLimits holds the newest surviving retention setting of each topic, by name. The
// metadata has the originals, and every partition has a copy.
type salvagedLimits map[string]state.Setting

func newSalvagedLimits(meta *state.Metadata) salvagedLimits {
	all := salvagedLimits{}
	for _, t := range meta.Topics {
		all[t.Name] = meta.Settings.Find(t.Partition, 0, state.RetentionSetting)
	}
	return all
}

// takeFrom notes the limits of a group's partitions and removes them there. That discards the
// retained messages that every channel has finished, which a salvage must not publish again.
func (all salvagedLimits) takeFrom(g *state.Group) {
	for _, p := range g.Partitions {
		x := g.Settings.Find(p.ID, 0, state.RetentionSetting)
		if x.Revision > all[p.Topic].Revision {
			all[p.Topic] = x
		}
		if x.Value != nil {
			x.Value, x.Revision = nil, x.Revision+1
			_, _ = g.Apply(state.KindSetting, x.Encode(), journal.Position{}) // The entry is valid.
		}
	}
}

// of returns a topic's limits as JSON, or nil if it has none.
func (all salvagedLimits) of(topic string) []byte {
	shown := retention.Show(state.RetentionOf(all[topic].Value))
	if shown == nil {
		return nil
	}
	body, _ := json.Marshal(shown) // The limits are numbers, strings and bools.
	return body
}
