package consensus

import "pestle/broker/step"

// applyBudget is the number of applied entries after which the rest of a group's Raft output
// waits for the next step. Thousands of topics or channels may be created at once, and the
// node must tick and hear its peers in between.
const applyBudget = 2000

// indexBudget is the number of a group's idempotency keys that one step indexes after a snapshot or a
// restart.
const indexBudget = 20_000

// BeginStep renews every group's budget of applied entries. A group rests until its keys are indexed.
func (c *Consensus) BeginStep() {
	c.keepRoomForSnapshots()
	for _, s := range c.Replicas {
		if s.appliedNow = 0; s.ID != 0 && int(s.ID) <= len(c.Groups) && !c.Group(s.ID).IndexKeys(indexBudget) {
			c.countApplied(s, applyBudget)
		}
	}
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
