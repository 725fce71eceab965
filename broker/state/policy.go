package state

import (
	"slices"

	"pestle/broker/internal/policy"
)

// DeadLetterLoop returns the topics through which the dead letters of t would come back to t
// if they went to the named topic. The result starts and ends with t. It is nil if there is
// no such loop.
func (m *Metadata) DeadLetterLoop(t *Topic, name string) []string {
	reachedFrom := map[string]string{name: t.Name}
	for queue := []string{name}; len(queue) > 0; queue = queue[1:] {
		switch next := m.ByName[queue[0]]; next {
		case nil:
		case t:
			loop := []string{t.Name}
			for at := reachedFrom[t.Name]; at != t.Name; at = reachedFrom[at] {
				loop = append(loop, at)
			}
			loop = append(loop, t.Name)
			slices.Reverse(loop)
			return loop
		default:
			m.work.Add(1 + len(next.Channels))
			for _, ch := range next.Channels {
				to := policy.Decode(m.Settings.Get(next.Partition, ch.ID, policy.Name)).DeadLetterTopic
				if _, seen := reachedFrom[to]; !seen && to != "" {
					reachedFrom[to], queue = next.Name, append(queue, to)
				}
			}
		}
	}
	return nil
}

// admitPolicy reports whether the entry that sets a channel's policy takes effect. The node
// that proposed it has looked for loops too, but two concurrent entries can form one.
func (m *Metadata) admitPolicy(e Setting) bool {
	t, name := m.TopicOf(e.Partition), policy.Decode(e.Value).DeadLetterTopic
	return t == nil || name == "" || m.DeadLetterLoop(t, name) == nil
}
