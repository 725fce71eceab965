package consensus

import "slices"

// A node that is behind in one group has no capacity to spare, or lacks it on its link. It says so in its
// frames, and the leaders of all groups then avoid handing over to it. It also gives up the groups that it
// leads; see stepaside.go.

// commitSamples follows the commit index in the appends that a follower receives. Unlike a heartbeat, an
// append carries the leader's own commit index.
type commitSamples struct {
	latest  uint64
	samples // Of latest, every lagTicks.
}

// IsBehind reports whether this node copies a snapshot of the group, lacks the entries that were applied
// during that copy, or lacks entries that it has known to be committed for one to two seconds.
func (s *Replica) IsBehind() bool {
	return s.Incoming != nil || s.Applied < max(s.whole, s.commits.past)
}

// watchOwnLag runs on every tick.
func (c *Consensus) watchOwnLag() {
	if c.Ticks%lagTicks == 0 {
		for _, s := range c.Replicas {
			s.commits.take(s.commits.latest)
		}
	}
	lags, hangs := c.lags(), c.Hangs() > 0
	if hangs { // A disk that stalls again and again would otherwise get its groups back in between.
		c.aside.begin(c.Ticks)
	}
	if lags || hangs {
		c.aside.extend(c.Ticks)
	}
	c.peers.Behind = lags || c.aside.lasts(c.Ticks)
}

// lags reports whether this node is behind in some group.
func (c *Consensus) lags() bool { return slices.ContainsFunc(c.Replicas, (*Replica).IsBehind) }
