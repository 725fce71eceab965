package sim

import "pestle/broker/step"

// joins reports whether the broker joins the cluster later instead of being an initial
// member.
func (b *broker) joins() bool { return b.number > uint64(max(1, b.plan.Target.Nodes)) }

// members returns the nodes that the broker knows at startup: the initial cluster members,
// the brokers that were added before it, and itself. A broker's address is its name.
func (b *broker) members() (list []step.Member) {
	for _, m := range b.brokers {
		if m.number <= b.number || !m.joins() {
			list = append(list, step.Member{ID: m.number, Address: m.name})
		}
	}
	return list
}
