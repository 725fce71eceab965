package consensus

import (
	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

// patienceTicks is how long a group may go without a leader or without progress before it
// becomes read-only. It is longer than two elections take.
const patienceTicks = 4 * replica.ElectionTicks

// quorumStatus is a node's view of one group's quorum; see quorumAfter.
type quorumStatus struct {
	State  step.QuorumState
	Waited int // Consecutive ticks without a leader, or with pending entries and no commit.
	commit uint64
}

// updateQuorum updates a group's quorum state and logs any change. It runs on every tick.
func (c *Consensus) updateQuorum(_ step.Time, s *Replica, fx *step.Effects) {
	if c.Ticks%lagTicks == 0 {
		s.lag.take(s.Applied)
	}
	if c.Ticks%transitTicks == 0 {
		s.transit.take(s.Applied)
	}
	before := s.Quorum.State
	for _, sign := range c.quorumSigns(s) {
		s.Quorum.State = quorumAfter(s.Quorum.State, sign)
	}
	if s.Serving == 0 || s.Quorum.State == step.Electing || s.Quorum.State == step.ReadOnly {
		s.shedding.leaderlessUntil = c.Now.Mono + RequestTimeout
	}
	if s.Quorum.State == before {
		return
	}
	level := step.Info
	switch s.Quorum.State {
	case step.ReadOnly:
		if s.ID == 0 {
			c.Absences++
		}
		level = step.Error
		fx.Point(step.PointReadOnly)
	case step.Degraded:
		level = step.Warn
		fx.Point(step.PointDegraded)
	case step.Electing:
		fx.Point(step.PointElecting)
	case step.Healthy:
		fx.Point(step.PointHealthyAgain)
	}
	fx.LogAt(level, "group state changed", step.Int("group", s.ID), step.String("state", s.Quorum.State.String()), step.String("previous", before.String()))
}

func (c *Consensus) quorumSigns(s *Replica) []quorumSign {
	q, st := &s.Quorum, s.Group.Status()
	waits := st.Lead == 0 || s.Serving == 0 || s.Leads && s.stalled(st) && !c.isReplicating(s, st)
	if st.Commit > q.commit || !waits {
		q.Waited = 0
	} else {
		q.Waited++
	}
	q.commit = st.Commit
	switch {
	case q.Waited >= patienceTicks:
		return []quorumSign{signWaited}
	case st.Lead == 0:
		return []quorumSign{signNoLeader}
	case s.Serving == 0 || s.Leads && s.stalled(st) && q.State == step.ReadOnly:
		return nil
	case !s.Leads:
		return []quorumSign{signLeader, signCaughtUp}
	}
	for _, p := range s.Group.Peers() {
		if !c.keepsUp(s, p) {
			return []quorumSign{signLeader, signLag}
		}
	}
	return []quorumSign{signLeader, signCaughtUp}
}

// stalled reports whether the leader has uncommitted entries.
func (s *Replica) stalled(st replica.Status) bool { return st.Last > st.Commit }

// isReplicating reports whether a leader's next entries are on their way to a majority. A large entry can take
// longer than patienceTicks on a slow link, and so can two large syncs on busy disks.
func (c *Consensus) isReplicating(s *Replica, st replica.Status) bool {
	reached := 1
	for _, p := range s.Group.Peers() {
		mayBeSyncing := c.writer.IsBusy() && c.peers.Active(p.Node) // It stores what this node stores.
		if !p.Learner && (p.Match > st.Commit || c.peers.IsMoving(p.Node, s.appendStream()) || mayBeSyncing) {
			reached++
		}
	}
	return 2*reached > len(s.Log.Conf.Voters) && c.Hangs() == 0
}

// Error codes for requests that fail because there is no quorum.
const (
	CodeReadOnly   = "READ_ONLY_DEGRADED" // Nothing was written.
	CodeQuorumLost = "QUORUM_LOST"        // The request may have been written, or may still be.
)

// Refusal reports whether changes to a group must be refused immediately, and why.
func (c *Consensus) Refusal(group uint32) (why string, refused bool) {
	if c.Quarantine != "" {
		return "this node is in quarantine: " + c.Quarantine, true
	}
	if c.Replica(group).Quorum.State == step.ReadOnly {
		return "this node cannot reach a majority of the cluster; nothing was written, so try again", true
	}
	return "", false
}
