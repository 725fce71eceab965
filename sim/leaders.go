package sim

import "pestle/scenarios"

// dataGroups is how many the brokers of a plan have.
func dataGroups(p scenarios.Plan) uint32 {
	if p.Target.Knobs == nil {
		return 1
	}
	return uint32(max(1, p.Target.Knobs.Groups))
}

// groups counts the metadata's, too.
func (w *world) groups() uint32 { return 1 + dataGroups(w.plan) }

// workloadGroup is the group of the workload's topic, which is made first: of partition 1.
func workloadGroup(p scenarios.Plan) uint32 { return 1 + 1%dataGroups(p) }

// leaderOf names the broker that leads a group, in the latest term of all that
// say so; "": none does.
func (w *world) leaderOf(group uint32) (name string) {
	last := uint64(0)
	for _, b := range w.brokers {
		if b.core == nil || group >= groupsOf(b.core) {
			continue
		}
		if v := viewOf(b.core, group); v.Leads && v.Term >= last {
			name, last = b.name, v.Term
		}
	}
	return name
}

// replaced reports whether, for all that their leaders know, the new broker has
// a vote in each group and the old one is in none.
func (w *world) replaced(gone, spare *broker) bool {
	for group := range w.groups() {
		lead := w.process(w.leaderOf(group))
		if lead == nil {
			return false
		}
		voter := w.brokerOf(lead) == spare
		for _, peer := range peersOf(w.brokerOf(lead).core, group) {
			if peer.Node == gone.number {
				return false
			}
			voter = voter || peer.Node == spare.number && !peer.Learner
		}
		if !voter {
			return false
		}
	}
	return true
}
