package run

import (
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/history/failover"
	"pestle/scenarios"
)

// This file keeps a broker down until the others serve every client, or have had their time for that. The
// checker judges the wait from the history.

// failoverWait is the state of the condition faults.Survived.
type failoverWait struct {
	watch   *failover.Watch // nil while the run does not wait
	overdue bool            // the host has reported the event Unserved
}

// beginFailover starts the wait.
func (m *Machine) beginFailover(c faults.Condition) {
	var producers []string
	for _, p := range m.plan.Workload.Producers {
		producers = append(producers, p.Name)
	}
	m.episodes.current.failover = failoverWait{watch: failover.New(m.now, producers, channelsOf(m.plan.Workload))}
	m.record(history.Failover{Episode: m.episodes.current.number, Within: c.Count}.Note())
}

// failoverIsOver reports whether the wait with this bound is over. With real processes, only the checker knows
// how far a busy machine has extended the deadline, so the condition's own limit is left for a host that never says.
func (m *Machine) failoverIsOver(bound int64) bool {
	wait := &m.episodes.current.failover
	if !wait.watch.ServesProducers() && m.blowStallsAcks() { // no wait would decide anything
		return m.reached(wait.watch.Began() + m.plan.Phases.Recovery)
	}
	since, unserved := wait.watch.Began(), !wait.watch.ServesProducers()
	for _, channel := range channelsOf(m.plan.Workload) {
		if m.isReadInOutage(channel) && !wait.watch.ServesChannel(channel) {
			since, unserved = max(since, wait.watch.WaitsSince(channel, bound)), true
		}
	}
	if m.quiet.realTime {
		return !unserved || wait.overdue
	}
	return !unserved || m.reached(since+bound+faults.Settle)
}

// isReadInOutage reports whether a channel has consumers that run, or are about to.
func (m *Machine) isReadInOutage(channel string) bool {
	hasStarted := slices.ContainsFunc(m.consumersOf(channel), func(p *process) bool { return p.incarnations > 0 })
	return hasStarted && m.operator.paused == nil && !strings.HasSuffix(channel, scenarios.Ephemeral)
}
