package core

import (
	"fmt"

	"pestle/broker/internal/waits"
	"pestle/broker/step"
)

// This file lets the simulator check that a node never waits in vain.

// Wait is something that a node has begun and cannot finish yet.
type Wait = waits.Wait

// RequestWait returns the wait of a request that has no reply yet.
func RequestWait(r *step.Request) Wait {
	return waits.ForOutcome("the outcome of a request", r).In(r.Topic)
}

// ReportWaits reports what the node is waiting for, apart from its requests. Call it between steps.
func (c *Core) ReportWaits(report func(Wait)) {
	c.writer.ReportWaits(report)
	c.consensus.ReportWaits(report)
	c.delivery.ReportWaits(report)
	c.relay.ReportWaits(report)
	c.clients.ReportWaits(report)
}

// WakeNeedlessly repeats a step without an event and at the same time, with all channels and waiting
// operations woken. It describes what that has changed, apart from the effects that it adds to fx. A step
// runs until there is no more progress, so there must be no change and no effect. It does nothing if the
// step has left work to the next one.
//
// The node's metadata must be current. Otherwise an operation may find its partition closed by a deletion
// that is still on its way, and propose to open it.
func (c *Core) WakeNeedlessly(fx *step.Effects) string {
	due, hasDeadline := c.NextDeadline()
	if !c.isSettled() || hasDeadline && due <= c.Now.Mono+step.Millisecond {
		return ""
	}
	before := c.consensus.Unfinished()
	changed := c.delivery.WakeAll(func() {
		c.clients.WakeAll(c.Now, fx)
		c.Settle(c.Now, fx)
	})
	if after := c.consensus.Unfinished(); changed == "" && after != before {
		return fmt.Sprintf("changed the number of its pending proposals and appends from %d to %d", before, after)
	}
	return changed
}

// isSettled reports whether the node serves clients, and its last step has done all that it could.
func (c *Core) isSettled() bool {
	return c.Recovered && c.Stopping == step.Serving && c.Quarantine == "" && !c.Exited && !c.timersBehind && !c.consensus.Resting()
}
