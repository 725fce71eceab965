package run

import (
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/history"
)

// activity returns a phrase for what the run is doing, apart from its episodes and standard faults.
func (m *Machine) activity() string {
	switch m.phase {
	case history.PhaseBoot:
		return "starting the processes"
	case history.PhaseWarmUp:
		return "sending the first messages"
	case history.PhaseChaos:
		return m.chaosActivity()
	case history.PhaseHeal:
		return m.healActivity()
	case history.PhaseDrain:
		return "waiting for the channels to deliver their backlog"
	case history.PhaseVerify:
		return "checking what the brokers have kept"
	}
	return ""
}

func (m *Machine) chaosActivity() string {
	switch {
	case m.operation != nil:
		return fmt.Sprintf("now the operation %s", m.operation.fault.Kind)
	case len(m.actions) > 0:
		a := m.actions[max(0, slices.IndexFunc(m.actions, func(a *action) bool { return a.on.Role == faults.Broker }))]
		return fmt.Sprintf("now the %s fault on %s", a.fault.Kind, a.on.Name)
	case m.quiet.open:
		return "now a quiet window, in which the brokers must serve"
	case !m.settled(faults.Broker):
		return "waiting for a broker to become ready"
	}
	return "between two faults"
}

func (m *Machine) healActivity() string {
	switch {
	case m.admin.auditing:
		return "waiting for the brokers to catch up"
	case !m.skipsReplicas() && m.replicas.acksBefore > 0:
		return "reading each replica"
	}
	return "waiting for the last faults to end"
}
