package consensus

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Recipients returns the IDs of all nodes that may still be sent entries: the members,
// including learners, and former members that some group has not removed yet.
func (c *Consensus) Recipients() (nodes []uint64) {
	for _, m := range c.Meta.Members {
		if !m.Retired || slices.ContainsFunc(c.Replicas, func(s *Replica) bool { return s.Log.Conf.Has(m.ID) }) {
			nodes = append(nodes, m.ID)
		}
	}
	return nodes
}

// raiseLevel proposes to raise the cluster's feature level, if this node leads the metadata
// group and all nodes have prepared for a higher level. Package cluster describes the
// procedure.
//
// It waits until the metadata group has no entry in progress. Such an entry could add a
// member that has not been checked.
func (c *Consensus) raiseLevel() {
	level, s := c.peers.Identity.Level, c.Replicas[0]
	if level <= c.Meta.Level || !s.Leads || c.Stopping != step.Serving {
		return
	}
	busy := c.InProgress(s)
	for level > c.Meta.Level && !c.peers.AllPrepared(c.Recipients(), level) {
		level-- // A node of an older release prepares for the highest level that it supports.
	}
	if !busy && level > c.Meta.Level {
		c.Propose(proposal.Proposal{Kind: state.KindLevel, Payload: state.LevelRaise{Level: level}.Encode(), Essential: true, InTerm: s.Serving})
	}
}

// InProgress reports whether a group that this node leads may have entries that are not applied yet.
func (c *Consensus) InProgress(s *Replica) bool {
	return s.Proposed.Len() > 0 || s.Group.Pending() || s.Log.Last() > s.Applied ||
		slices.ContainsFunc(c.queue, func(x unplaced) bool { return x.replica == s })
}

// LevelFor returns the feature level whose formats new entries of a data group should use.
// The group's own entries may show that the level was raised before the metadata does.
func (c *Consensus) LevelFor(group uint32) state.Level {
	return max(c.Meta.Level, c.Group(group).Level)
}

// checkForwarded validates an entry that another node has forwarded. The check allows for
// the timestamp that the leader will add.
func (c *Consensus) checkForwarded(s *Replica, p *proposal.Proposal) error {
	prepared := max(c.peers.Identity.Level, state.Level1)
	if s.ID == 0 {
		prepared = c.Meta.Level // The sender cannot know of a higher feature level than the metadata leader does.
	}
	if level := state.LevelOf(p.Payload); level > prepared {
		return fmt.Errorf("the entry needs feature level %d, and the cluster is at level %d", level, c.Meta.Level)
	}
	payload := p.Payload
	if at := s.Clock.At(c.Now); at < 0 || at > math.MaxInt64-step.MaxDuration { // Only an extreme timestamp can make a valid entry invalid.
		payload = slices.Clone(payload)
		state.Stamp(p.Kind, payload, at)
	}
	longest := step.Nanos(c.Config.Limits.MaxDeferMS)
	if state.LevelOf(payload) >= state.Level2 {
		longest = step.MaxDuration // At this level, a publish over HTTP may exceed the limit of NSQ's delays.
	}
	return state.CheckForwarded(p.Group, p.Kind, payload, longest)
}

// refuseMalformed validates one of this node's own proposals after its timestamp has been
// set. If the entry is malformed, it refuses the proposal and returns true. No node could
// apply such an entry, so committing it would disable the whole cluster.
func (c *Consensus) refuseMalformed(s *Replica, p *proposal.Proposal, fx *step.Effects) bool {
	err := state.CheckEntry(p.Group, p.Kind, p.Payload, step.MaxDuration)
	if err == nil {
		return false
	}
	if c.Malformed == "" {
		c.Malformed = fmt.Sprintf("an entry of kind %d for group %d is malformed: %v", p.Kind, p.Group, err)
	}
	fx.Error("refused a malformed entry", step.Int("group", p.Group), step.Int("kind", p.Kind), step.Err(err),
		step.Advice("check this machine's clock; if it is right, report this as a bug"))
	s.Proposed.Remove(p.Ticket)
	c.notifyRefused(p, proposal.Refusal{Text: "the entry is not valid: " + err.Error()}, fx)
	return true
}

// exitIfUnreadable makes the node exit if err says that a committed entry or a snapshot needs
// a newer release or holds an unreadable setting, and reports whether it did. Other apply
// errors exclude the node from Raft permanently. But here the node's state has not diverged,
// its data is intact, and every node that runs this release would meet the same error.
func (c *Consensus) exitIfUnreadable(why string, err error, fx *step.Effects) bool {
	switch {
	case errors.Is(err, state.ErrNewer):
		c.Exit(fx, why+"; restart this node with the release that the other nodes run")
	case errors.Is(err, state.ErrUnreadableSetting):
		c.Exit(fx, why+"; this is a bug or data corruption, and the node stops rather than ignore the setting: keep the data directory and report it")
	default:
		return false
	}
	return true
}
