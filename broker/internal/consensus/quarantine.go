package consensus

import (
	"fmt"
	"slices"

	"pestle/broker/internal/proposal"
	"pestle/broker/step"
)

// Birth starts the node's Raft groups once the node is bootstrapped; see
// cluster.Peers.Birth.
func (c *Consensus) Birth(fx *step.Effects) {
	if c.peers.Birth(fx) {
		c.startGroups()
	}
}

// startGroups starts Raft for every group that is not running yet. The node campaigns at
// once if it is the only voter, or the preferred leader of a new group.
func (c *Consensus) startGroups() {
	for _, s := range c.Replicas {
		if s.Group != nil {
			continue
		}
		c.join(s)
		alone := len(s.Log.Conf.Voters) == 1 && s.Log.Conf.Voters[0] == c.Config.Node
		if first := s.Applied == c.firstIndex() && s.Log.Last() == c.firstIndex(); alone || first && c.preferred(s) == c.Config.Node {
			s.Group.Campaign()
		}
	}
}

// Begun reports whether this node has seen any activity in the cluster: a term or an
// applied entry beyond the initial one.
func (c *Consensus) Begun() bool {
	return slices.ContainsFunc(c.Replicas, func(s *Replica) bool { return s.Log.Hard.Term > c.firstTerm() || s.Applied > c.firstIndex() })
}

// EnterQuarantine stops this node from taking part in the cluster, for the given reason.
func (c *Consensus) EnterQuarantine(why string, fx *step.Effects) {
	c.peers.EnterQuarantine(why, "", fx)
	c.standDown(fx)
}

// leave permanently excludes this node from Raft because it was replaced or removed. If
// another node reported the removal, the string argument names that node in the log
// message.
func (c *Consensus) leave(who string, fx *step.Effects) {
	c.peers.EnterQuarantine(fmt.Sprintf("node %d %s%s", c.Config.Node, removedText, who), "stop it and delete its data directory, which is no longer needed", fx)
	c.standDown(fx)
}

// standDown gives up all leadership and fails all pending proposals. It is called when the
// node has been quarantined (permanently excluded from Raft).
func (c *Consensus) standDown(fx *step.Effects) {
	for _, s := range c.Replicas {
		if s.Leads {
			s.Leads = false
			c.above.Lost(s, fx)
		}
		s.Lead, s.Serving = 0, 0
		s.Quorum.State = step.ReadOnly
	}
	var list []proposal.Waiter
	for _, s := range c.Replicas {
		for p := range s.Proposed.Pending() {
			list = append(list, p.Waiting...)
		}
	}
	for _, w := range list {
		w.GiveUp(fx)
	}
	c.above.StoodDown(fx)
}
