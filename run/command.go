package run

import (
	"fmt"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

// This file handles the exits of brokers that the harness did not signal, but that are no
// failure of the broker: those caused by a command fault, or by a removal from the cluster.

// commands records the command faults that may still make a broker exit. A broker that was
// asked to stop may take stopWithin to do so, even if the fault has ended.
type commands struct {
	last  int   // number of the latest command fault, or 0
	until int64 // stopWithin after the end of the latest command fault
}

// commandEnded restarts the process that a command fault took down.
func (m *Machine) commandEnded(a *action) {
	m.commands = commands{a.fault.Ref, m.now + stopWithin}
	switch p := a.on; {
	case !a.fault.Down || p.retired:
	case a.exitedAt == never:
		p.mayExitUntil = m.now + stopWithin
	case !p.running && m.terminatingFault(p) == nil:
		m.start(p)
	}
}

// exitIsExplained handles an exit of p that the harness did not ask for. It reports false if
// the exit is a failure of the process.
func (m *Machine) exitIsExplained(p *process, how End, words string) bool {
	for _, a := range m.actions {
		if p.IsInstance() && a.on == p && a.fault.Down {
			a.exitedAt = m.now
			return true
		}
	}
	if p.Role != faults.Broker || m.terminatingFault(p) != nil {
		return false
	}
	if p.leaving && how != Crashed && !scenarios.Own(m.plan.Target) { // some systems stop a node that is removed
		p.retired = true
		return true
	}
	suspect := 0
	if m.now < m.commands.until {
		suspect = m.commands.last
	}
	for _, a := range m.actions {
		if a.fault.Kind != faults.Command {
			continue
		}
		if suspect = a.fault.Ref; a.on == p && a.fault.Down {
			a.exitedAt = m.now
			m.note(history.NoteTakenDown, p, words)
			return true
		}
	}
	switch signalled := how == Killed || how == InOrder; {
	case m.now < p.mayExitUntil && how != Crashed:
		p.mayExitUntil, p.restartAt = 0, m.now+minRestart
		m.note(history.NoteTakenDown, p, words)
	case suspect != 0 && signalled:
		m.fail(fmt.Sprintf("%s was stopped or killed (%s) during or shortly after the command of fault %d; if the command does that, make %s its target and set down: on", p.Name, words, suspect, p.Name))
	default:
		return false
	}
	return true
}
