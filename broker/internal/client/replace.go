package client

import (
	"fmt"
	"slices"

	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// codeReplacing means that a request conflicts with a replacement that is in progress.
const codeReplacing = "REPLACEMENT_IN_PROGRESS"

// replace handles a request to begin or cancel the replacement of a node. Repeating the request to
// begin it is harmless.
func (c *admin) replace(now step.Time, r *step.Request, fx *step.Effects) {
	switch next := c.Meta.Successor(r.Node); {
	case r.Undo:
		c.cancelReplacement(now, r, fx)
	case next == 0 || r.NewNode == 0:
		c.changeMembers(now, r, state.MembersChange{Verb: state.MemberReplace, Node: r.Node, NewNode: r.NewNode, Address: r.Address}, fx)
	case next == r.NewNode && (c.Meta.Member(next).Address == r.Address || c.peers.AddressOf(next) == r.Address):
		fx.Reply(r.ID, "", "")
	default:
		fx.Reply(r.ID, "NODE_GONE", fmt.Sprintf("node %d is being replaced by node %d at %s; first run pestle cluster replace %[1]d --cancel", r.Node, next, c.peers.AddressOf(next)))
	}
}

// cancelReplacement removes the successor of a node that is still a member.
func (c *admin) cancelReplacement(now step.Time, r *step.Request, fx *step.Effects) {
	if code, text := c.checkChange(state.MembersChange{Node: r.Node}); code != "" {
		fx.Reply(r.ID, code, text)
		return
	}
	switch next := c.Meta.Successor(r.Node); {
	case !c.requireLevel(r, state.Level3, "cancelling a replacement", fx):
	case c.Meta.Member(r.Node).Retired:
		fx.Reply(r.ID, "NODE_GONE", replacedText(r.Node))
	case next == 0:
		fx.Reply(r.ID, "REPLACEMENT_NOT_FOUND", fmt.Sprintf("node %d is a member, and no replacement of it is in progress", r.Node))
	default:
		e := state.Membership{Verb: state.MembershipCancel, Node: next, Old: r.Node}
		c.proposeChange(now, r, proposal.Proposal{Kind: state.KindMembership, Payload: e.Encode(), Essential: true}, fx)
	}
}

func replacedText(node uint64) string {
	return fmt.Sprintf("node %d has already been replaced or removed, which cannot be undone; its machine can join again under a new ID", node)
}

// runningPredecessor returns a removed node that still runs and votes only because the given node,
// its replacement, has not joined yet. It returns 0 if there is none. This happens only after a
// replacement that began below feature level 3, and so removed the old node at once.
func (c *admin) runningPredecessor(node uint64) uint64 {
	if m := c.Meta.Member(node); m == nil || m.Added || m.Replaces != 0 {
		return 0
	}
	voters := c.consensus.Replicas[0].Log.Conf.Voters
	for _, id := range voters {
		if m := c.Meta.Member(id); m != nil && m.Retired && c.peers.Reachable(id) && !slices.Contains(voters, node) {
			return id
		}
	}
	return 0
}
