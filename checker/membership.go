package checker

import (
	"fmt"

	"pestle/history"
	"pestle/internal/runnote"
)

// operation records the start or end of an operator procedure, such as a rolling upgrade.
// The procedure itself justifies no anomaly of the main workload. Its restarts and membership
// changes do, and they have their own events.
func (c *Checker) operation(e *history.Event) error {
	kind := c.run.faults.kind(e.What)
	switch e.Edge {
	case history.EdgeEffective:
		c.run.faults.effective++
		c.run.faults.lastEffective = e.T
		kind.effective++
		kind.onBrokers++
		kind.active++
		kind.acked = c.loss.acked
		if c.run.faults.procedures[e.Ref] == nil {
			c.run.faults.procedures[e.Ref] = c.run.onBrokers.of(anyBroker).open(procedure, c.run.now)
		}
	case history.EdgeEnded:
		c.run.faults.procedures[e.Ref].end(c.run.now)
		delete(c.run.faults.procedures, e.Ref)
		kind.active--
		kind.lastEnded = c.run.now + 1
	default:
		return fmt.Errorf("a fault event's edge must be effective or ended, not %q", e.Edge)
	}
	return nil
}

// membership records that a broker is about to join or leave the cluster, or has done so.
// Meanwhile it may close connections and refuse requests.
func (c *Checker) membership(e *history.Event) error {
	voters := runnote.Read[runnote.Membership](e).Voters
	if e.Target == "" || voters < 1 {
		return fmt.Errorf("a membership note must have a target and a size")
	}
	c.run.voters = voters
	broker := c.run.brokers.of(e.Target)
	c.run.changes = grown(c.run.changes, broker)
	if e.What != history.NoteChanging {
		c.run.changes[broker].end(c.run.now)
	} else if !c.run.changes[broker].isOpen() {
		c.run.changes[broker] = c.run.onBrokers.of(broker).open(connectionLost, c.run.now)
	}
	if e.What == history.NoteAdded {
		c.run.damageOf(broker).end(c.run.now) // it has joined with new data
	}
	if e.What == history.NoteRemoved {
		c.finality.wentDown(broker)
		c.recoveries.started(broker, true) // a removed broker is not expected to become ready again
	}
	return nil
}

// clusterSize returns the number of brokers of which a majority is needed.
func (r *run) clusterSize() int {
	if r.voters > 0 {
		return r.voters
	}
	return len(r.brokers)
}

// recordFirstStart notes that a broker is ready. One that starts for the first time after the boot
// joins with no data, and answers from that empty state until it has caught up.
func (c *Checker) recordFirstStart(broker int) {
	c.run.wasReady = grown(c.run.wasReady, broker)
	if c.chaos && !c.run.wasReady[broker] {
		c.run.onBrokers.of(broker).grant(procedure, c.run.now, c.run.now)
	}
	c.run.wasReady[broker] = true
}
