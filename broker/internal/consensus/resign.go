package consensus

import (
	"slices"

	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

// A leader may have messages in its log for which no majority has room, because the disks filled up while the
// entries were on their way. The entries that would free space wait behind them. Those messages are not committed,
// so the leader resigns and stays out of the next elections. Some node with a shorter log then wins, and its first
// entry replaces them. If that node is stuck too, it resigns in turn. The median of the logs is on a majority, so
// this ends. Raft's usual rule for votes protects the committed entries throughout.

const (
	// stuckTicks is the time without a commit after which such a leader resigns. It leaves the followers time to
	// see that they are needed; see needTicks.
	stuckTicks = 2*needTicks + 10
	// abstainTicks is the longest time for which it then starts no election. It is enough for two more leaders to resign.
	abstainTicks = 3 * (stuckTicks + 4*replica.ElectionTicks)
)

// resignation tracks whether full disks keep a group's leader from committing.
type resignation struct {
	commit uint64 // The commit index at the last tick.
	stuck  int    // Consecutive ticks for which this node has been such a leader.
	until  uint64 // Tick until which this node starts no election.
}

// resignIfStuck runs on every tick.
func (c *Consensus) resignIfStuck(s *Replica, fx *step.Effects) {
	r := &s.resignation
	if !c.dependsOnFullNodes(s) {
		r.stuck = 0
		return
	}
	st := s.Group.Status()
	if s.Serving != 0 {
		r.until = 0
	}
	if !st.Leader || st.Commit != r.commit || !slices.ContainsFunc(s.Log.After(st.Commit), storesMessages) {
		r.commit, r.stuck = st.Commit, 0
		return
	}
	r.stuck++
	if r.stuck < stuckTicks {
		return
	}
	fx.Warn("the other nodes have no room for this leader's last messages; resigning, so that space can be freed", step.Int("group", s.ID))
	r.stuck, r.until = 0, c.Ticks+abstainTicks
	s.Group.Resign(c.nextVoter(s.Log.Conf.Voters, c.Config.Node))
}

// dependsOnFullNodes reports whether a majority with this node needs a full one, while the other active voters
// could elect a leader by themselves.
func (c *Consensus) dependsOnFullNodes(s *Replica) bool {
	voters := s.Log.Conf.Voters
	return c.quorumNeedsFullNode(s) && 2*c.peers.Others(voters, nil) > len(voters)
}

// abstains reports whether this node has resigned, and still leaves the election to the others.
func (c *Consensus) abstains(s *Replica) bool {
	return c.Ticks < s.resignation.until && c.dependsOnFullNodes(s)
}
