package run

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
)

// This file makes sure that every run ends. Most waits have a timeout of their own, which
// gives a more specific result. The watchdog covers the others, and waits that restart each
// other's timeouts.

const (
	// stuckWithin is how long a run may make no progress, on top of its longest fault. It
	// exceeds the time that a broker may take to become ready and then to catch up.
	stuckWithin = 5 * minute
	// mentionAfter is how long a run must have made no progress before Progress says why.
	mentionAfter = 10 * second
)

// watchdog tracks when a run last made progress. A run makes progress when it enters a stage,
// when the plan's clock reaches a new second, and when a fault, a step of an operation or an
// administrative call ends. Each of these happens a limited number of times.
type watchdog struct {
	since    int64 // time of the last progress, on the clock of Machine.activeTime
	planTime int64 // the plan's clock at its last progress
	longest  int64 // the longest time for which one fault or requested fault-free period can last
}

// longestFault returns the longest time for which one of the faults can be active.
func longestFault(list []faults.Fault) (longest int64) {
	for _, f := range list {
		length := maxFaultStretch * f.For
		if f.Kind == faults.Command {
			length += 2 * f.CommandTimeout()
		}
		for _, c := range f.Await {
			length += c.Within
		}
		longest = max(longest, length)
	}
	return longest
}

// madeProgress restarts the watchdog's timeout.
func (m *Machine) madeProgress() { m.watchdog.since = m.activeTime() }

// endIfStuck ends a run that has made no progress for too long. The run cannot pass then,
// but the violations that it has found still count.
func (m *Machine) endIfStuck() {
	w := &m.watchdog
	if t := m.now - m.chaosBegan; m.phase == history.PhaseChaos && t >= w.planTime+second {
		w.planTime = t
		m.madeProgress()
	}
	if m.Over() || m.stages[m.stage].timeout > 0 || !m.timedOut(m.afterStalls(w.since), stuckWithin+w.longest) {
		return
	}
	m.closeWindow()
	m.endEarly(fmt.Sprintf("after it had waited %d s for %s", (m.activeTime()-w.since)/second, m.awaited()))
}

// endWithoutMajority ends a run that has given up so many brokers that the others cannot serve.
// Whatever failed from then on would only be a consequence. A pair of brokers is no quorum, but
// a primary with its replica or two independent brokers, so one of them is enough.
func (m *Machine) endWithoutMajority() {
	if !m.abandoned || m.phase == history.PhaseVerify {
		return
	}
	var gone []string
	left := 0
	for _, p := range m.processes {
		if p.voter && p.givenUp {
			gone = append(gone, p.Name)
		} else if p.voter {
			left++
		}
	}
	if len(gone) > left || len(gone) == left && left > 1 {
		m.skipRemainingFaults()
		why := "because no majority was left without " + strings.Join(gone, " and ")
		if len(gone)+left == 1 {
			why = "because its only broker was given up"
		}
		m.endEarly(why)
	}
}

// EndedEarly starts the clause of Machine.LeftOut for a run that skipped its last phases.
const EndedEarly = "the run was ended"

// endEarly skips the remaining phases for a reason, given as a clause.
func (m *Machine) endEarly(why string) {
	m.noteSkipped(fmt.Sprintf("%s in the %s phase, %s", EndedEarly, m.phase, why))
	if m.admin.enabled {
		m.do(Effect{Kind: Abandon})
	}
	m.stage = len(m.stages)
	m.do(Effect{Kind: Done})
}

// waiting returns what a run that is making no progress waits for, or else "".
func (m *Machine) waiting() string {
	if m.outage.overdue && !m.Over() {
		return m.describeOutage()
	}
	if m.stage < 0 || m.Over() || m.activeTime() < m.watchdog.since+mentionAfter {
		return ""
	}
	if s := m.stages[m.stage]; s.timeout > 0 {
		return s.awaits
	}
	return m.awaited()
}

// awaited lists everything that has begun and has not finished.
func (m *Machine) awaited() string {
	var list []string
	if len(m.actions) > 0 {
		list = append(list, describeActions(m.actions)+" to end")
	}
	if o := m.operation; o != nil {
		list = append(list, fmt.Sprintf("fault %d (%s) to finish", o.fault.Ref, o.fault.Kind))
	}
	if m.admin.auditing {
		list = append(list, "the brokers to agree on the topics and catch up")
	}
	if !m.operatorIdle() {
		list = append(list, "an admin operation on "+m.plan.Workload.Topic+" to finish")
	}
	var exiting, starting []string
	for _, p := range m.processes {
		switch {
		case p.running && p.asked:
			exiting = append(exiting, p.Name)
		case p.incarnations == 0 || p.retired || m.terminatingFault(p) != nil:
		case !p.ready:
			starting = append(starting, p.Name)
		case p.replaces != "":
			list = append(list, p.Name+" to replace "+p.replaces)
		}
	}
	if len(exiting) > 0 {
		list = append(list, joinNames(exiting)+" to exit")
	}
	if len(starting) > 0 {
		list = append(list, joinNames(starting)+" to become ready")
	}
	if m.now < m.waits.backoffUntil {
		list = append(list, "TCP to retransmit after a long outage")
	}
	if m.quiet.wants(m.now) {
		list = append(list, "the fault-free period that the workload requested to end")
	}
	if len(list) == 0 && m.episodes.recoversSlowly {
		return "the brokers to serve " + m.unserved() + " again"
	}
	if len(list) == 0 && m.describeSettling() != "" {
		return m.describeSettling()
	}
	if len(list) == 0 {
		return "the next fault to find its target"
	}
	return strings.Join(list, ", and ")
}

// describeActions returns one phrase for at least one fault that is in force.
func describeActions(actions []*action) string {
	if len(actions) == 1 {
		return fmt.Sprintf("the %s fault on %s", actions[0].fault.Kind, actions[0].on.Name)
	}
	var names []string
	for _, a := range actions {
		names = append(names, a.on.Name)
	}
	slices.Sort(names)
	return "the faults on " + joinNames(slices.Compact(names))
}

// joinNames returns a phrase such as "broker-1, broker-2 and broker-3" for at least one name.
func joinNames(names []string) string {
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}
