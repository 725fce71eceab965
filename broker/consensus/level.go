package consensus

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"pestle/broker/proposal"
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

// raiseLevel proposes the feature level for which this node has prepared, if it leads group
// 0 and all other nodes have prepared too. Package cluster describes the procedure.
//
// It waits until group 0 has no entry in progress. Such an entry could add a member that
// has not been checked.
func (c *Consensus) raiseLevel() {
	level, s := c.peers.Identity.Level, c.Replicas[0]
	if level <= c.Meta.Level || !s.Leads || c.Stopping != step.Serving {
		return
	}
	busy := len(s.Proposed.All) > 0 || s.Group.Pending() || s.Log.Last() > s.Applied ||
		slices.ContainsFunc(c.queue, func(x unplaced) bool { return x.replica == s })
	if !busy && c.peers.AllPrepared(c.Recipients(), level) {
		c.Propose(proposal.Proposal{Kind: state.KindLevel, Payload: state.LevelRaise{Level: level}.Encode(), Essential: true, InTerm: s.Serving})
	}
}

// LevelFor returns the feature level whose formats new entries of a data group should use.
// The group's own entries may show that the level was raised before the metadata does.
func (c *Consensus) LevelFor(group uint32) state.Level {
	return max(c.Meta.Level, c.Group(group).Level)
}

// checkForwarded validates an entry that another node has forwarded, as it will be once it
// has its timestamp.
func (c *Consensus) checkForwarded(s *Replica, p *proposal.Proposal) error {
	prepared := max(c.peers.Identity.Level, state.Level1)
	if s.ID == 0 {
		prepared = c.Meta.Level // The sender can know of no level that the leader has not applied.
	}
	if level := state.LevelOf(p.Payload); level > prepared {
		return fmt.Errorf("the entry needs feature level %d, and the cluster is at level %d", level, c.Meta.Level)
	}
	payload := p.Payload
	if at := s.Clock.At(c.Now); at < 0 || at > math.MaxInt64-step.MaxDuration { // Any other timestamp is valid with every allowed delay.
		payload = slices.Clone(payload)
		state.Stamp(p.Kind, payload, at)
	}
	return state.CheckForwarded(p.Group, p.Kind, payload, step.Nanos(c.Config.Limits.MaxDeferMS))
}

// refuseMalformed validates one of this node's own proposals after it has been stamped. If
// the entry is malformed, it refuses the proposal and returns true. Committing such an entry
// would quarantine every node.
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
	c.notifyRefused(p, "the entry is not valid: "+err.Error(), fx)
	return true
}

// exitIfNewer makes the node exit if err says that a committed entry needs a newer release,
// and reports whether it did. A quarantine would be permanent, although the data is intact.
func (c *Consensus) exitIfNewer(why string, err error, fx *step.Effects) bool {
	if !errors.Is(err, state.ErrNewer) {
		return false
	}
	c.Exit(fx, why+"; restart this node with the release that the other nodes run")
	return true
}
