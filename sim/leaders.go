package sim

// groups returns the number of Raft groups: the metadata group plus the data groups, of
// which there is one by default.
func (w *world) groups() uint32 {
	if w.plan.Target.Knobs == nil {
		return 2
	}
	return 1 + uint32(max(1, w.plan.Target.Knobs.Groups))
}

// workloadGroup returns the data group of the workload's topic, according to the broker
// with the newest metadata. A re-created topic may move to another group.
func (w *world) workloadGroup() uint32 {
	group, latest := uint32(1), uint64(0)
	for _, b := range w.brokers {
		if b.core == nil || groupsOf(b.core) == 0 {
			continue
		}
		if t, applied := b.core.Meta.ByName[w.plan.Workload.Topic], b.core.View(0).Applied; t != nil && applied >= latest {
			group, latest = t.Group, applied
		}
	}
	return group
}

// leaderOf returns the name of the broker that claims to lead the group in the highest
// term, or "" if no broker does.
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

// replaced reports whether a broker replacement is complete. Every Raft group's leader must
// list the new broker as a voter and no longer list the old one.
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
