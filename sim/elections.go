package sim

import (
	"pestle/history"
	"pestle/internal/runnote"
)

// noteLeadership writes a note to the history for each group of the workload's topic that
// the broker leads in a term that has no note yet.
func (b *broker) noteLeadership() {
	t := b.core.Meta.ByName[b.plan.Workload.Topic]
	if t == nil || len(b.brokers) == 1 {
		return
	}
	for _, x := range t.Placements {
		if x.Group >= groupsOf(b.core) {
			continue
		}
		if v := b.core.View(x.Group); v.Leads && v.Term > b.record.terms[x.Group] {
			if b.record.terms == nil {
				b.record.terms = map[uint32]uint64{}
			}
			b.record.terms[x.Group] = v.Term
			b.world.note(runnote.Line[history.Event](runnote.Leads{Broker: b.name, Group: int(x.Group)}))
		}
	}
}
