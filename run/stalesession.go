package run

import (
	"pestle/faults"
	"pestle/history"
)

// This file lets Kafka wait for ZooKeeper after a kill. Until the session of its earlier life has
// expired, Kafka finds its id taken and exits. Pestle's own Kafka has no ZooKeeper, but a Compose
// project's may.

// staleSession covers ZooKeeper's longest default session, 40 s, and a start that began within it.
const staleSession = 60 * second

// noteKill begins the time in which a broker that was killed may fail to start.
func (m *Machine) noteKill(p *process) {
	kind, _ := m.plan.Target.Describe()
	if p.Role == faults.Broker && m.plan.Compose != nil && kind.SessionOutlivesKill {
		p.staleUntil = m.now + staleSession
	}
}

// retriesStart handles an exit of p in that time. It reports false if the exit is a failure.
func (m *Machine) retriesStart(p *process, how End, words string) bool {
	if m.now >= p.staleUntil || how != ByItself || m.terminatingFault(p) != nil {
		return false
	}
	p.failures = 0
	p.restartAt = m.now + maxRestart
	m.note(history.NoteTakenDown, p, words)
	return true
}
