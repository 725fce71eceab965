package run

import (
	"slices"

	"pestle/faults"
)

// This file has the host replace the container of a broker that a fault has stopped for that. That time belongs to
// the fault, so it counts neither against the broker's shutdown nor against its recovery.

// lacksContainer reports whether the fault replaces its target's container, which has exited and has no successor yet.
func (a *action) lacksContainer() bool {
	return a.spec.NewContainer && a.exitedAt != never && !a.healed
}

// replaceContainers asks the host for the new containers. Each may come with a new network namespace, so it waits
// for the end of the network faults.
func (m *Machine) replaceContainers() {
	onNetwork := func(a *action) bool { return a.spec.Class == faults.OfNetwork }
	for _, a := range m.actions {
		switch {
		case !a.lacksContainer():
		case a.healing && m.timedOut(a.since, actWithin):
			m.fail("timed out replacing the container of " + a.on.Name)
		case !a.healing && !slices.ContainsFunc(m.actions, onNetwork):
			a.healing, a.since = true, m.activeTime()
			m.do(Effect{Kind: Lift, Fault: a.fault})
		}
	}
}

// replacesContainer reports whether the host is replacing a container, so that no fault may start.
func (m *Machine) replacesContainer() bool {
	return slices.ContainsFunc(m.actions, func(a *action) bool { return a.lacksContainer() && a.healing })
}
