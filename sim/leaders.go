package sim

// groups is how many the brokers have: that of the metadata, and one data group unless the plan
// has more.
func (w *world) groups() uint32 {
	if w.plan.Target.Knobs == nil {
		return 2
	}
	return 1 + uint32(max(1, w.plan.Target.Knobs.Groups))
}

// workloadGroup is the data group of the workload's topic, for the broker that knows the latest
// metadata. A topic that is made anew may be in another one.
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
