package consensus

import (
	"slices"
	"strings"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// tickMembership does every node's periodic membership work.
func (c *Consensus) tickMembership() {
	c.peers.Voters = c.Replicas[0].Log.Conf.Voters
	for _, s := range c.Replicas {
		if s.confUnrecorded {
			c.recordConf(s)
		}
	}
	if c.Ticks%memberTicks == 0 {
		c.peers.ReportProgress(c.pendingMessages())
		c.recordAddresses()
		c.completeReplacements()
	}
}

// recordConf writes a group's commit index to the journal after a membership change was
// applied. Without that record, a restart would restore the old membership.
func (c *Consensus) recordConf(s *Replica) {
	s.confBatch = c.writer.Batch
	s.confUnrecorded = !c.writer.PutUrgent(c.hardRecord(s, s.Log.Hard, s.Applied))
}

// mayForgetBeingAlone reports whether this node has just become the only member of a group
// and would not know that after a crash. It would then need the vote of the removed node.
func (c *Consensus) mayForgetBeingAlone() bool {
	return !c.writer.Memory() && slices.ContainsFunc(c.Replicas, func(s *Replica) bool {
		return len(s.Log.Conf.Voters) == 1 && (s.confUnrecorded || !c.writer.IsDurable(s.confBatch))
	})
}

// deferToSurvivor makes a removed node vote for the only remaining voter, even if that has the shorter
// log. The survivor may have lost entries in a crash that it had already sent here, and nobody else can be
// elected. Those entries were not committed, because each majority since the group had two voters includes
// the survivor.
func (s *Replica) deferToSurvivor(request *pb.Message) {
	if voters := s.Log.Conf.Voters; len(voters) == 1 && voters[0] == request.GetFrom() && !s.mayHaveLaterConf() {
		request.LogTerm = new(request.GetTerm()) // later than that of any entry here
	}
}

// mayHaveLaterConf reports whether the log may hold a membership change that is not applied yet.
func (s *Replica) mayHaveLaterConf() bool {
	if base, _ := s.Log.Base(); base > s.Applied { // A snapshot is being installed.
		return true
	}
	for i := s.Applied + 1; i <= s.Log.Last(); i++ {
		if e, err := s.Log.Entry(i); err != nil || e.Kind == replica.KindConf {
			return true
		}
	}
	return false
}

// mayLeave reports whether this node was removed and may stop voting. If a single voter
// remains, this node waits until that voter has durably recorded the removal. After a
// crash, that voter would otherwise need this node's vote.
func (c *Consensus) mayLeave() bool {
	if !c.Retired(c.Config.Node) {
		return false
	}
	for _, s := range c.Replicas {
		if voters := s.Log.Conf.Voters; len(voters) == 1 {
			c.peers.Send(voters[0], cluster.Hello, nil) // The voter responds with cluster.Retired once it has recorded the removal.
			return false
		}
	}
	return true
}

// removedText is part of the reason that a replaced or removed node gives for leaving Raft.
// The node's journal stores that reason, so the text must never change.
const removedText = "was replaced or removed"

// HasLeft reports whether this node was removed from every group and has stopped voting.
func (c *Consensus) HasLeft() bool { return strings.Contains(c.Quarantine, removedText) }

// Leaving reports whether a node was replaced or removed, but is still needed by a group.
func (c *Consensus) Leaving(node uint64) bool {
	if m := c.Meta.Member(node); m == nil || !m.Retired {
		return false
	}
	if node == c.Config.Node {
		return !c.HasLeft()
	}
	return c.mayForgetBeingAlone() || slices.ContainsFunc(c.Replicas, func(s *Replica) bool { return s.Log.Conf.Has(node) })
}

// VotingGroups returns the number of groups in which a node is a voter.
func (c *Consensus) VotingGroups(node uint64) (n int) {
	for _, s := range c.Replicas {
		if slices.Contains(s.Log.Conf.Voters, node) {
			n++
		}
	}
	return n
}

// survivesRemoval reports whether a majority of a group's voters is active without node.
func (c *Consensus) survivesRemoval(s *Replica, node uint64) bool {
	voters := s.Log.Conf.Voters
	if !slices.Contains(voters, node) {
		return true
	}
	return 2*(1+c.peers.Others(voters, map[uint64]bool{node: true})) > len(voters)-1
}

// inDataGroup reports whether a node is a member of a data group. Such a node must not be
// removed from the metadata group yet. It may lead the data group, and it transfers that
// leadership only after it has learned of its removal from the metadata.
func (c *Consensus) inDataGroup(node uint64) bool {
	return slices.ContainsFunc(c.Replicas[1:], func(s *Replica) bool { return s.Log.Conf.Has(node) })
}

// heir returns the node to which a removed leader transfers leadership, or 0 if there is
// none. As a last resort, it accepts a node that the operator has drained of leadership.
func (c *Consensus) heir(s *Replica, peers []replica.Peer) uint64 {
	if to := c.successor(peers); to != 0 {
		return to
	}
	for _, p := range peers {
		if m := c.Meta.Member(p.Node); m != nil && !m.Retired && !p.Learner && c.keepsUp(s, p) {
			return p.Node
		}
	}
	return 0
}

// pendingMessages returns an upper bound on the number of messages that this node still has
// to fetch for its incoming snapshots.
func (c *Consensus) pendingMessages() (n uint64) {
	for _, s := range c.Replicas {
		if a := s.Incoming; a != nil && a.complete() {
			for _, p := range a.parts[a.at:] {
				n += uint64(p.Published(min(p.Next, c.nextMissing(s, p)), p.Next))
			}
		}
	}
	return n
}

// recordAddresses proposes to record the new address of a peer that has moved.
func (c *Consensus) recordAddresses() {
	if s := c.Replicas[0]; c.Meta.Level < state.Level2 || s.Serving == 0 || len(s.Proposed.All) > 0 || c.Stopping != step.Serving {
		return
	}
	for _, m := range c.Meta.Members {
		if address := c.peers.ConfirmedAddress(m.ID); address != "" && address != m.Address && !m.Retired {
			e := state.Membership{Verb: state.MembershipMove, Node: m.ID, Address: address}
			c.Propose(proposal.Proposal{Kind: state.KindMembership, Payload: e.Encode(), Essential: true})
		}
	}
}

// completeReplacements proposes, on the leader of the metadata group, to remove each member whose
// successor votes in every group.
func (c *Consensus) completeReplacements() {
	if s := c.Replicas[0]; !s.Leads || c.Stopping != step.Serving || slices.ContainsFunc(s.Proposed.All, func(p *proposal.Proposal) bool { return p.Kind == state.KindMembership }) {
		return
	}
	for _, m := range c.Meta.Members {
		if m.Replaces != 0 && c.VotingGroups(m.ID) > int(c.Meta.Groups) {
			e := state.Membership{Verb: state.MembershipComplete, Node: m.ID, Old: m.Replaces}
			c.Propose(proposal.Proposal{Kind: state.KindMembership, Payload: e.Encode(), Essential: true})
		}
	}
}
