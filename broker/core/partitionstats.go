package core

import (
	"pestle/broker/state"
	"pestle/broker/step"
)

// topicStats returns the statistics of a topic. Its counters, and those of its channels, are
// the sums over its partitions.
func (c *Core) topicStats(t *state.Topic, channelName string) step.TopicStats {
	s := c.partitionStats(t, t.At(0), channelName)
	if t.Width() == 1 {
		return s
	}
	total := step.TopicStats{Name: s.Name, ID: s.ID, PartitionCount: s.PartitionCount, Group: s.Group, Leads: s.Leads}
	position := map[string]int{} // in total.Channels, by name
	for number, x := range t.Placements {
		if number > 0 {
			s = c.partitionStats(t, x, channelName)
		}
		c.Work.Add(1 + len(s.Channels))
		total.Add(&s)
		if number < t.PublishWidth() {
			total.Keys.Add(s.Keys)
		}
		for i := range s.Channels {
			ch := &s.Channels[i]
			if at, listed := position[ch.Name]; listed {
				total.Channels[at].Add(ch)
			} else {
				position[ch.Name] = len(total.Channels)
				total.Channels = append(total.Channels, *ch)
				total.Channels[position[ch.Name]].Owner = nil
			}
			ch.Clients = nil
		}
		total.Partitions = append(total.Partitions, step.PartitionStats{TopicStats: s, Leader: c.View(x.Group).Lead})
	}
	return total
}
