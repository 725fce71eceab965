package consensus

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/step"
)

// applyBudget is the number of applied entries after which the rest of a group's Raft output
// waits for the next step. Thousands of topics or channels may be created at once, and the
// node must tick and hear its peers in between.
const applyBudget = 2000

// indexBudget is the number of a group's idempotency keys that one step indexes after a snapshot or a
// restart.
const indexBudget = 20_000

// BeginStep renews every group's budget of applied entries. A group rests until its keys are indexed.
func (c *Consensus) BeginStep() {
	c.sendPostponed()
	c.keepRoomForSnapshots()
	for _, s := range c.Replicas {
		if s.appliedNow = 0; s.ID != 0 && int(s.ID) <= len(c.Groups) && !c.Group(s.ID).IndexKeys(indexBudget) {
			c.countApplied(s, applyBudget)
		}
	}
	c.refusedNow = 0
}

// resting reports whether the group has used up this step's budget.
func (s *Replica) resting() bool { return s.appliedNow >= applyBudget }

// countApplied counts entries against the group's budget, and asks for another step if that
// is used up.
func (c *Consensus) countApplied(s *Replica, entries int) {
	if s.appliedNow += entries; s.resting() {
		c.Deadlines.Set(&c.applyLater, c.Now.Mono+1, step.Wake{})
	}
}

// Resting reports whether some group's Raft output waits for the next step.
func (c *Consensus) Resting() bool { return c.applyLater.IsSet() }

// sendBudget is the size of the Raft messages after which a step postpones large appends. A returning
// follower is due several MiB in every group at once.
const sendBudget = 1 << 20

// raftSend is a Raft message and an estimate of its encoded size.
type raftSend struct {
	replica *Replica
	message *pb.Message
	size    int
}

// postpone leaves an append to a later step if this one has sent enough, or if it would overtake a
// postponed one. It reports whether it did. Raft's windows bound the postponed appends.
func (c *Consensus) postpone(x raftSend) bool {
	precedes := func(y raftSend) bool { return y.replica == x.replica && y.message.GetTo() == x.message.GetTo() }
	if x.message.GetType() != pb.MsgApp || (x.size < bytesPerTick || c.sentNow < sendBudget) && !slices.ContainsFunc(c.postponed, precedes) {
		return false
	}
	x.message.Entries = slices.Clone(x.message.Entries) // the log may reuse the list
	c.postponed = append(c.postponed, x)
	c.Deadlines.Set(&c.sendLater, c.Now.Mono+1, step.Wake{})
	return true
}

func (c *Consensus) sendPostponed() {
	n := 0
	for c.sentNow = 0; n < len(c.postponed) && c.sentNow < sendBudget; n++ {
		c.encodeRaft(c.postponed[n], 0)
	}
	if c.postponed = slices.Delete(c.postponed, 0, n); len(c.postponed) > 0 {
		c.Deadlines.Set(&c.sendLater, c.Now.Mono+1, step.Wake{})
	}
}
