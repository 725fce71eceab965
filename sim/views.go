package sim

import (
	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// groupsOf returns the number of Raft groups in c, including the metadata group.
func groupsOf(c *core.Core) uint32 { return uint32(c.GroupCount()) }

// viewOf returns c's Raft state for a group, in the form that package invariant checks.
func viewOf(c *core.Core, group uint32) invariant.View {
	v := c.View(group)
	return invariant.View{
		Leads: v.Role == step.Leader, Term: v.Term, Commit: v.Commit, Agreed: v.Agreed, Applied: v.Applied, Last: v.Last, LastTerm: v.LastTerm, Held: v.Held, Chain: v.Chain,
		Vote: v.Vote, GaveTerm: v.GaveTerm, Gave: v.Gave, Members: v.Members,
	}
}

// peersOf returns the status of a group's other members. c must be the group's leader.
func peersOf(c *core.Core, group uint32) []step.PeerStats { return c.Stats().Groups[group].Peers }
