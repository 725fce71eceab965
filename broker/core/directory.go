package core

import (
	"pestle/broker/state"
	"pestle/broker/step"
)

// Advertise sets the addresses at which clients reach this node, which it then announces to
// its peers.
func (c *Core) Advertise(a step.Advertised) { c.peers.Advertise(a) }

// Serving reports whether the node is a member of its cluster and takes new clients.
func (c *Core) Serving() bool {
	m := c.Meta.Member(c.Config.Node)
	return c.Recovered && m != nil && !m.Retired && c.peers.ReleaseOf(m.ID).Serving
}

// MetadataVersion returns a number that changes whenever a topic or channel is created or
// deleted.
func (c *Core) MetadataVersion() uint64 {
	if !c.Recovered {
		return 0
	}
	return c.consensus.Replicas[0].Applied
}

// Directory returns the nodes that serve clients, and the topic with the given name, or all
// topics if the name is empty. It is empty until recovery is complete.
func (c *Core) Directory(topic string) (d step.Directory) {
	if !c.Recovered {
		return d
	}
	d.Stale = c.Quarantine != "" || c.consensus.Replicas[0].Quorum.State > step.Degraded
	for _, m := range c.Meta.Members {
		if r := c.peers.ReleaseOf(m.ID); r.Serving && !m.Retired {
			d.Nodes = append(d.Nodes, r)
		}
	}
	topics := c.Meta.Topics
	if t := c.Meta.ByName[topic]; t != nil {
		topics = []*state.Topic{t}
	} else if topic != "" {
		return d
	}
	leaders := make([]uint64, c.GroupCount())
	for group := range leaders {
		leaders[group] = c.View(uint32(group)).Lead
	}
	d.Topics = make([]step.ListedTopic, len(topics))
	for i, t := range topics {
		c.Work.Add(1 + len(t.Channels))
		d.Topics[i] = step.ListedTopic{Name: t.Name, ID: t.Partition, Leader: leaders[t.Group], Channels: make([]step.ListedChannel, len(t.Channels))}
		for j, ch := range t.Channels {
			d.Topics[i].Channels[j] = step.ListedChannel{Name: ch.Name, ID: ch.ID}
		}
	}
	return d
}

// HoldNewTopics sets whether the publishes to a new topic wait until the driver has created
// its channels; see TakeNewTopics.
func (c *Core) HoldNewTopics(on bool) { c.clients.HoldNewTopics(on) }

// TakeNewTopics returns the new topics whose channels the driver should create now. Their
// publishes wait for ReleaseTopic, for three seconds at most.
func (c *Core) TakeNewTopics() []string { return c.clients.TakeNewTopics() }

// ReleaseTopic lets the publishes to a new topic proceed. Like Take, it must be followed by
// Settle.
func (c *Core) ReleaseTopic(now step.Time, topic string, fx *step.Effects) {
	if c.Exited || c.Stopping == step.Stopped {
		return
	}
	c.Now = now
	c.clients.ReleaseTopic(now, topic, fx)
}
