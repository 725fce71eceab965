package checker

import (
	"slices"

	"pestle/history"
	"pestle/internal/finding"
	"pestle/internal/runnote"
)

// This file grants the excuses for which the test machine is to blame. They extend deadlines;
// see deadline.go.

// heartbeats detects when the test machine freezes, because of overload or suspension. The
// harness writes a heartbeat event every 200 ms, so a gap of a second means a freeze.
// Detection is off if the history has no heartbeats.
type heartbeats struct {
	harness string // Name of the source that writes the phase events.
	ticks   bool   // Whether the harness has written a heartbeat event.
	last    int64  // Time of the harness's latest event.
}

// longestGap is the gap between two harness events, in nanoseconds, at which the machine
// counts as stalled.
const longestGap = int64(1e9)

func (r *run) detectMachineStall(e *history.Event) {
	h := &r.heartbeats
	if e.Ev == history.Phase {
		h.harness = e.Src
	}
	if e.Src != h.harness {
		return
	}
	if h.ticks && e.T-h.last >= longestGap {
		r.onBrokers.of(anyBroker).grant(machineStall, h.last, e.T)
	}
	h.last = e.T
	h.ticks = h.ticks || e.Ev == history.Note && e.What == history.NoteTick
}

// recordStarvation handles a note that a broker waited for CPU.
func (c *Checker) recordStarvation(e *history.Event) {
	n := runnote.Read[runnote.Starved](e)
	broker, from := c.run.brokers.of(n.Broker), e.T-max(0, min(n.For, e.T))
	c.run.onBrokers.of(broker).grant(cpuStarved, from, e.T)
	if c.workloadNeeds(broker) || c.run.onMajority(from-noticeLag, cpuStarved) != 0 {
		c.run.onWorkload.grant(cpuStarved, from, e.T)
	}
}

// recordClientStarvation handles a note that a producer or a consumer waited for CPU.
func (c *Checker) recordClientStarvation(e *history.Event) {
	waited := runnote.Read[runnote.ClientStarved](e).For
	c.run.onWorkload.grant(cpuStarved, e.T-max(0, min(waited, e.T)), e.T)
}

// workloadNeeds reports whether the workload's progress may depend on a broker now. It does
// not if other brokers serve all clients, and none of the brokers is recovering.
func (c *Checker) workloadNeeds(broker int) bool {
	known, serves := false, false
	uses := func(other int) { known, serves = true, serves || maybeSameBroker(broker, other) }
	for _, p := range c.run.producers {
		for other, connected := range p.brokers {
			if connected {
				uses(other)
			}
		}
	}
	for _, by := range c.run.consumers {
		for _, conn := range by.connections {
			if conn != nil && (conn.hasDelivered || conn.openedAt > 0) {
				uses(conn.broker)
			}
		}
	}
	for _, x := range c.run.leadership.leaders {
		uses(x.broker)
	}
	return serves || !known || c.run.logs > 0 || // any broker may lead a partition of a log
		c.run.onBrokers.any.active(anyDisruption) != 0 || slices.ContainsFunc(c.recoveries.brokers, func(b brokerRecovery) bool { return b.down })
}

// recoveryAllowance returns how much longer than the recovery bound the workload may take to
// recover from a fault, because a slow first start shows a slow machine. It is limited, so
// that no start is slow enough to switch the checks off.
func (r *run) recoveryAllowance() int64 { return min(finding.RestartAllowance(r.boot), r.cfg.Recovery) }

// recovery returns the longest time that the workload may take to recover from a fault while
// all brokers are ready.
func (r *run) recovery() int64 { return r.cfg.Recovery + r.recoveryAllowance() }

// allowSlowRecovery grants the recoveryAllowance, starting now.
func (r *run) allowSlowRecovery() {
	if more := r.recoveryAllowance(); more > 0 {
		r.onWorkload.grant(slowStart, r.now, r.now+more)
	}
}
