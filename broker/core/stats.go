package core

import (
	"slices"

	"pestle/broker/state"
	"pestle/broker/step"
)

// clusterStats adds the cluster's members and the status of each group to s.
func (c *Core) clusterStats(s *step.Stats) {
	s.Pending = map[uint64]uint64{}
	s.Level, s.Number = c.Meta.Level, c.Meta.ClusterNumber()
	for _, m := range c.Meta.Members {
		switch voting := c.consensus.VotingGroups(m.ID); {
		case c.consensus.Leaving(m.ID):
			s.Leaving = append(s.Leaving, m.ID)
			continue
		case m.Retired || m.ID == c.Config.Node && c.consensus.HasLeft():
			s.Removed = append(s.Removed, m.ID)
			continue
		case voting <= int(c.Meta.Groups):
			s.Joining = append(s.Joining, step.Joining{Node: m.ID, Reachable: m.ID == c.Config.Node || c.peers.Reachable(m.ID), Voting: voting, Pending: c.peers.Pending(m.ID), Replaces: m.Replaces})
		}
		if c.Meta.Successor(m.ID) != 0 {
			s.Leaving = append(s.Leaving, m.ID)
		}
		learner := len(c.consensus.Replicas) > 0 && slices.Contains(c.consensus.Replicas[0].Log.Conf.Learners, m.ID)
		s.Cluster = append(s.Cluster, step.Member{ID: m.ID, Address: c.peers.AddressOf(m.ID), Learner: learner})
		s.Releases = append(s.Releases, c.peers.ReleaseOf(m.ID))
		s.Pending[m.ID] = c.peers.Pending(m.ID)
		if m.Draining {
			s.Draining = append(s.Draining, m.ID)
		}
	}
	for _, x := range c.consensus.Replicas {
		v, first := c.View(x.ID), uint64(0)
		first, _ = x.Log.Base()
		g := step.GroupStats{
			Group: x.ID, Role: v.Role, State: x.Quorum.State, Term: v.Term, Lead: v.Lead,
			First: first + 1, Commit: v.Commit, Applied: v.Applied, Last: v.Last,
		}
		if x.Leads {
			for _, p := range x.Group.Peers() {
				g.Peers = append(g.Peers, step.PeerStats{Node: p.Node, Match: p.Match, Active: c.peers.Active(p.Node), Learner: p.Learner})
			}
		}
		s.Groups = append(s.Groups, g)
	}
}

// briefStats returns the node's statistics without its topics and clients.
func (c *Core) briefStats() *step.Stats {
	s := &step.Stats{Health: c.health(), StartWall: c.startWall, Node: c.Config.Node, Quarantine: c.Quarantine}
	if c.Recovered {
		c.clusterStats(s)
		s.DiskFull, s.Refusals = c.writer.Why != "", c.refusals()
		s.Lag = c.lag()
	}
	return s
}

// stats returns the node's statistics. It must be called between steps, so that the numbers
// are consistent.
func (c *Core) stats(topicName, channelName string) *step.Stats {
	s := c.briefStats()
	if !c.Recovered {
		return s // The recovered state is reported only once it is durable.
	}
	c.Work.Add(len(c.Meta.Topics))
	for _, t := range c.Meta.Topics {
		if topicName != "" && topicName != t.Name {
			continue
		}
		s.Topics = append(s.Topics, c.topicStats(t, channelName))
		s.Topics[len(s.Topics)-1].Unstored = t.Unstored.Clone()
	}
	s.Producers = c.clients.Producers()
	s.NeededBytes = c.writer.Needed
	for _, f := range c.writer.Files {
		s.JournalBytes += f.Size
	}
	return s
}

// chunksPerWork is the number of index chunks whose measuring counts as one unit of Work.
const chunksPerWork = 8

// partitionStats returns the statistics of one partition of a topic.
func (c *Core) partitionStats(t *state.Topic, x state.Placement, channelName string) step.TopicStats {
	s := step.TopicStats{Name: t.Name, ID: t.Partition, PartitionCount: t.PublishWidth(), Group: x.Group, Leads: c.consensus.Replica(x.Group).Leads}
	p := c.PartitionAt(x)
	if p == nil {
		return s
	}
	s.Keys.Count, s.Keys.Window = p.KeyWindow(c.consensus.Replica(x.Group).Clock.At(c.Now))
	s.Keys.Timed = len(c.Meta.Settings.Get(t.Partition, 0, state.DeduplicationSetting)) > 0
	if !s.Keys.Timed && s.Keys.Count > 0 && c.Group(x.Group).Level >= state.Level5 {
		s.Keys.Window = max(s.Keys.Window, state.MinKeyAge)
	}
	s.MessageCount = p.Published(0, p.Next)
	s.MessageBytes, s.Paused = p.Bytes, p.Paused
	s.Depth = p.Published(p.End(), p.Next)
	if len(p.Channels) == 0 {
		s.Depth = p.Length()
	}
	stored, visited := p.Messages.BytesFrom(0)
	s.StoredBytes, s.Expired = stored, int64(p.Unclaimed)
	s.Removals = p.Removals()
	c.Work.Add(visited / chunksPerWork)
	if channelName == "" {
		s.Channels = slices.Grow(s.Channels, len(p.Channels))
	}
	for _, shared := range p.Channels {
		if t.Has(shared.ID) && (channelName == "" || channelName == shared.Name) {
			ch := c.delivery.Channel(p.ID, shared.ID)
			stats := ch.Stats()
			stats.HistoryStats = ch.HistoryStats()
			s.Channels = append(s.Channels, stats)
		}
	}
	return s
}

// IdleClients returns the statistics of the connections that have neither published nor
// subscribed, and so are in no other statistics.
func (c *Core) IdleClients() []step.ClientStats { return c.clients.IdleClients() }
