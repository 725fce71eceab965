package core

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/broker/internal/client"
	"pestle/broker/internal/consensus"
	"pestle/broker/step"
)

// excluded returns why the node serves no client, whatever the state of its groups, or "".
func (c *Core) excluded() string {
	switch {
	case !c.Recovered:
		return "recovering: the journal is not durable yet"
	case c.Stopping != step.Serving || c.clients.Finishing:
		return client.StopText
	case c.Quarantine != "":
		return "quarantine: " + c.Quarantine
	case c.peers.Conflict() != "":
		return c.peers.Conflict()
	}
	return c.peers.Outdated()
}

// health returns "OK", or the reason why publishes are refused or soon may be.
func (c *Core) health() string {
	if why := c.excluded(); why != "" {
		return why
	}
	for _, s := range c.consensus.Replicas {
		if s.Quorum.State == step.ReadOnly {
			return fmt.Sprintf("group %d is %s: publishes to it are refused, but committed messages can be read", s.ID, s.Quorum.State)
		}
	}
	if why := c.hungDisk(); why != "" {
		return why
	}
	if c.writer.Why != "" {
		return "the disk is full: publishes are refused or soon will be, because the next file cannot be created: " + c.writer.Why
	}
	return "OK"
}

func (c *Core) hungDisk() string {
	if hangs := c.consensus.Hangs(); hangs > 0 {
		return fmt.Sprintf("the disk has been unresponsive for %d ms", hangs/step.Millisecond)
	}
	return ""
}

// lag returns which group this node is too far behind in to confirm publishes, or "".
func (c *Core) lag() string {
	for _, s := range c.consensus.Replicas {
		if s.IsBehind() {
			return fmt.Sprintf("this node is catching up with group %d", s.ID)
		}
	}
	return ""
}

// Unready returns why new clients should go to another node, or "" if there is no reason. A full
// disk is one only if a majority has room, because consumers must reach some node to free it. Whether
// the node has caught up since its start is for
// the caller to establish; see Standing.
func (c *Core) Unready() string {
	if why := c.excluded(); why != "" {
		return why
	}
	if m := c.Meta.Member(c.Config.Node); m == nil || m.Retired {
		return "this node is not a member of its cluster: it is waiting to be added, or was removed"
	}
	for _, s := range c.consensus.Replicas {
		if s.Quorum.State == step.ReadOnly && (s.Lead == 0 || !c.anyDiskFull()) {
			return fmt.Sprintf("this node cannot reach a majority of group %d", s.ID)
		}
	}
	switch {
	case c.writer.Why == "":
		return cmp.Or(c.hungDisk(), c.lag())
	case c.majorityHasRoom(c.consensus.Replicas[0]):
		return "the disk is full, so this node refuses publishes that the other nodes accept"
	}
	return ""
}

// majorityHasRoom reports whether most voters of a group are reachable and have disk space.
func (c *Core) majorityHasRoom(s *consensus.Replica) bool {
	withRoom := 0
	for _, id := range s.Log.Conf.Voters {
		if !c.peers.IsFull(id) && c.peers.Reachable(id) {
			withRoom++
		}
	}
	return 2*withRoom > len(s.Log.Conf.Voters)
}

func (c *Core) anyDiskFull() bool { return c.writer.Why != "" || len(c.peers.Full) > 0 }

// Standing is what a node knows about its own place in a group.
type Standing struct {
	Groups   uint32 // Number of groups, including the metadata group.
	Leads    bool   // The node has everything that the group has committed.
	Follows  bool   // The node applies the current leader's log, but may be behind. A step.ReqBarrier succeeds once it is not.
	DiskFull bool   // Some node cannot create its next journal file.
}

// Standing returns the node's standing in a group. The node must have recovered.
func (c *Core) Standing(group uint32) Standing {
	st := Standing{Groups: c.Meta.Groups + 1, DiskFull: c.anyDiskFull()}
	if c.Meta.Groups > 0 && int(group) < c.GroupCount() {
		s := c.consensus.Replicas[group]
		st.Leads, st.Follows = s.Leads, s.Serving != 0 && s.Incoming == nil && s.IsWhole()
	}
	return st
}

// Survey asks the other members for their progress; see consensus.Consensus.Survey. The first
// argument is an earlier value of Core.Ticks.
func (c *Core) Survey(after uint64) []step.Progress {
	return c.consensus.Survey(after)
}

// refusals returns why the node refuses publishes to some of its data groups.
func (c *Core) refusals() step.Refusals {
	return step.Refusals{
		NoMajority: slices.ContainsFunc(c.consensus.Replicas, func(s *consensus.Replica) bool { return s.Quorum.State == step.ReadOnly }),
		Busy:       slices.ContainsFunc(c.consensus.Replicas, c.consensus.IsBusy),
		DiskFull: slices.ContainsFunc(c.consensus.Replicas[1:], func(s *consensus.Replica) bool {
			return c.peers.IsFull(s.Lead) || c.consensus.FollowsWithFullDisk(s.ID) || !c.majorityHasRoom(s) && slices.ContainsFunc(s.Log.Conf.Voters, c.peers.IsFull)
		}),
	}
}
