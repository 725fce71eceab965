package run

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/systems/target"
)

// This file carries out operations (faults.OfOperation) as sequences of steps. A step starts
// only when a fault could, and quiet windows wait until it has ended. Between two steps an
// operation is idle, so it can span a quiet window. If the chaos phase ends first, the
// operation continues in the heal phase.

const (
	// changeWithin is the fault-free time that a healthy cluster has to complete a change,
	// or to catch up after a restart.
	changeWithin = minute
	// degradedWithin replaces changeWithin in a cluster that has lost a broker's data. Such
	// a cluster may refuse a change, so exceeding this time only ends the operation.
	degradedWithin = 10 * second
	// holdBack is how far a quiet window is postponed at a time while a step is in progress.
	holdBack = 100 * millisecond
	// catchUpPolls is the number of status polls that show whether the brokers have caught
	// up. The first may have been in flight already, and a poll compares with the one before.
	catchUpPolls = 3
)

// operation is the state of the operation in progress.
type operation struct {
	fault    faults.Fault
	steps    []step     // steps that are planned; the first is the current one
	started  bool       // the current step has started
	complete bool       // the host has reported that the current step's change is complete
	since    int64      // activeTime at which the current timeout began; faults reset it
	polls    int        // status polls since the operation last had to wait or ended a step
	visited  []*process // brokers for which steps were planned, in order
	undo     []step     // the restarts that roll an upgrade back
	closing  bool       // the steps of Fault.Then have been planned

	effective bool
	done      []string      // what has been completed, for the journal
	reason    faults.Reason // why the operation cannot continue, or ""
}

// step is one step of an operation. It asks the cluster for a change, or else restarts or
// retires a broker.
type step struct {
	change  target.Change // "" for a restart or a retirement
	on      *process      // the broker concerned; nil for target.Finalize
	spare   *process      // the new broker, for target.AddNode and target.ReplaceNode
	retire  bool          // stop the broker permanently
	program string        // for a restart, the program to start
	asked   bool          // the change has been requested
}

// beginOperation starts an operation that the scheduler found due.
func (m *Machine) beginOperation(f faults.Fault) {
	m.operation = &operation{fault: f, since: m.activeTime()}
	if f.Kind == faults.Upgrade && f.Count == 0 && f.Then != faults.ThenRollback {
		m.spareProgram = f.Program
	}
	m.deadline = m.now
}

// stepping reports whether a step of an operation is in progress.
func (m *Machine) stepping() bool { return m.operation != nil && m.operation.started }

// reservedBroker returns the name of the broker that the current step is restarting or
// retiring, or "".
func (m *Machine) reservedBroker() string {
	if !m.stepping() || m.operation.steps[0].change != "" {
		return ""
	}
	return m.operation.steps[0].on.Name
}

// advanceOperation takes the operation in progress as far as it can go now.
func (m *Machine) advanceOperation() {
	for o := m.operation; m.operation != nil && !m.Over(); {
		if len(m.actions) > 0 {
			o.since = m.activeTime()
		}
		switch {
		case o.started:
			if !m.advanceStep(o, &o.steps[0]) {
				return
			}
			o.steps, o.started, o.complete, o.since = o.steps[1:], false, false, m.activeTime()
			o.polls, m.deadline = 0, m.now // step again at once, because a fault may be waiting for the broker
		case o.reason != "" || len(o.steps) == 0 && o.closing:
			m.endOperation(o)
		case !m.mayStep(o):
			o.since, o.polls = m.activeTime(), 0
			return
		case len(o.steps) == 0:
			if !m.planSteps(o) {
				return
			}
		case !m.startStep(o, &o.steps[0]):
			return
		}
	}
}

// mayStep reports whether a step may start now. That is the case whenever a fault may, and
// in the heal phase.
func (m *Machine) mayStep(o *operation) bool {
	switch {
	case len(o.steps) > 0 && o.steps[0].retire: // a removed broker only turns clients away
		return true
	case m.operator.asked != nil || m.quiet.open || m.quiet.wants(m.now):
		return false
	case m.phase != history.PhaseChaos:
		return true
	}
	t := m.planTime(m.now)
	for _, w := range m.plan.Phases.Quiet {
		if t+o.fault.For+faults.Margin > w.From && t < w.To+faults.Clearance {
			m.reached(m.chaosBegan + w.To + faults.Clearance)
			return false
		}
	}
	return true
}

// holdBackQuiet postpones the rest of the plan if a step is still in progress when a quiet
// window is due, so that the window keeps its length.
func (m *Machine) holdBackQuiet() {
	for _, w := range m.plan.Phases.Quiet {
		if t := m.now - m.chaosBegan; m.stepping() && t >= w.From && t < w.To {
			m.chaosBegan = m.now + holdBack - w.From
		}
	}
}

// planSteps plans the steps for the operation's next broker, or else its closing steps. It
// reports false if it has to wait.
func (m *Machine) planSteps(o *operation) bool {
	f := o.fault
	if f.Kind == faults.Add || f.Kind == faults.Remove {
		m.planResize(o)
		return true
	}
	if !m.caughtUp(o) {
		return o.reason != ""
	}
	p := m.nextBroker(o, func(p *process) bool { return !p.lost() && (f.Kind != faults.Upgrade || p.program != f.Program) })
	switch last := len(o.undo) - 1; {
	case p != nil && (f.Count == 0 || len(o.visited) < int(f.Count)):
		restart := step{on: p, program: p.program}
		if o.visited = append(o.visited, p); f.Then == faults.ThenRollback {
			o.undo = append(o.undo, restart)
		}
		if f.Kind == faults.Upgrade {
			restart.program = f.Program
		}
		o.planRestart(restart)
	case last >= 0:
		o.planRestart(o.undo[last])
		o.undo = o.undo[:last]
		o.visited = slices.Clone(m.processes) // no broker is upgraded once the rollback has begun
	default:
		if o.closing = true; f.Then == faults.ThenFinalize {
			o.steps = []step{{change: target.Finalize}}
		}
	}
	return true
}

// planRestart plans a restart, with the steps that drain the broker if the fault asks for
// them.
func (o *operation) planRestart(restart step) {
	o.steps = []step{restart}
	if o.fault.First == faults.FirstDrain {
		o.steps = []step{{change: target.DrainNode, on: restart.on}, restart, {change: target.UndrainNode, on: restart.on}}
	}
}

// planResize plans the steps that add, remove or replace one broker.
func (m *Machine) planResize(o *operation) {
	f := o.fault
	if len(o.visited) >= int(max(1, f.Count)) {
		o.closing = true
		return
	}
	if f.Kind == faults.Add {
		if kind, _ := target.Find(m.plan.Target.Kind); len(kind.Nodes) > 0 && m.countVoters() >= slices.Max(kind.Nodes) {
			o.reason = faults.ReasonClusterSize
			return
		}
		if !m.finalized && (m.plan.Target.Level > 0 || m.plan.Target.Program != "") { // an older cluster may be unable to grow
			o.steps = []step{{change: target.Finalize}}
		}
		o.steps, o.visited = append(o.steps, step{change: target.AddNode}), append(o.visited, nil)
		return
	}
	p := m.nextBroker(o, func(*process) bool { return true })
	if p == nil {
		o.reason = faults.ReasonTargetAbsent
		return
	}
	if o.visited = append(o.visited, p); f.First == faults.FirstDrain && m.mayRemove(p, f.Then) == "" {
		o.steps = []step{{change: target.DrainNode, on: p}}
	}
	change := target.RemoveNode
	if f.Then == faults.ThenReplace {
		change = target.ReplaceNode
	}
	o.steps = append(o.steps, step{change: change, on: p}, step{on: p, retire: true})
}

// nextBroker returns the voter that the operation handles next: its target if possible, and
// otherwise the one with the lowest number. It returns nil if no voter is left that suits.
func (m *Machine) nextBroker(o *operation, suits func(*process) bool) *process {
	for _, p := range slices.Concat([]*process{m.process(o.fault.Target)}, m.processes) {
		if p.voter && !p.retired && !slices.Contains(o.visited, p) && suits(p) {
			return p
		}
	}
	return nil
}

// caughtUp reports whether every broker that can is ready and has caught up with the others.
// If one does not in time, it records that and ends the operation.
func (m *Machine) caughtUp(o *operation) bool {
	late := slices.IndexFunc(m.processes, func(p *process) bool {
		return p.replaces != "" || p.voter && !p.lost() && (!p.ready || p.asked || o.polls < catchUpPolls || p.lagPolls > 0)
	})
	switch {
	case late < 0:
		return true
	case m.timedOut(o.since, m.changeTimeout()):
		m.abandon(o, m.processes[late], "it did not catch up with the other brokers during the "+string(o.fault.Kind))
	case !m.polling && m.reached(m.nextPoll):
		m.pollStatus()
	}
	return false
}

// changeTimeout returns the fault-free time that the cluster has for a step.
func (m *Machine) changeTimeout() int64 {
	if m.countLost(nil) > 0 {
		return degradedWithin
	}
	return changeWithin
}

// abandon ends an operation whose step has timed out. In a healthy cluster that is a failure
// of the broker p.
func (m *Machine) abandon(o *operation, p *process, what string) {
	if o.reason = faults.ReasonTooManyAway; m.countLost(nil) == 0 {
		o.reason = faults.ReasonNoEffect
		m.note(history.NoteAbsent, p, what)
	}
}

// startStep starts the operation's current step, or ends the operation if the step is no
// longer possible. It reports false if the step has to wait.
func (m *Machine) startStep(o *operation, s *step) bool {
	switch {
	case s.retire:
		if m.underFault(s.on) {
			return false
		}
		if s.on.retired, s.on.restartAt = true, never; s.on.running {
			m.end(s.on, InOrder)
		}
	case s.change == "":
		if lost := m.countLost(nil); s.on.lost() || lost > 0 && lost >= faults.Expendable(m.countVoters()) {
			o.steps, o.reason = nil, faults.ReasonTooManyAway
			return true
		}
		if !m.mayStop(s.on) {
			return false
		}
		m.stopForRestart(o, s)
	case s.change == target.RemoveNode || s.change == target.ReplaceNode:
		if slices.ContainsFunc(m.processes, func(p *process) bool { return p.replaces != "" }) || m.endsPermanently(s.on) {
			return false // the size of the cluster is about to change
		}
		if o.reason = m.mayRemove(s.on, o.fault.Then); o.reason != "" {
			return true
		}
		s.on.leaving = true
		m.noteChanging(s.on)
	}
	if s.change == target.AddNode || s.change == target.ReplaceNode {
		s.spare = m.nextSpare()
		s.spare.joining = true
		m.noteChanging(s.spare)
		m.start(s.spare)
	}
	o.started, o.since = true, m.activeTime()
	return true
}

// stopForRestart stops a broker gracefully, as the fault stop does, which also restarts it.
// In the history, these stops are numbered after the faults of the plan.
func (m *Machine) stopForRestart(o *operation, s *step) {
	m.stops++
	s.on.program = s.program
	m.inject(faults.Fault{Ref: len(m.planned) + m.stops, Kind: faults.Stop, Target: s.on.Name, For: o.fault.For})
}

// isStep reports whether an active fault is a step of an operation, and so is not in the
// plan.
func (m *Machine) isStep(a *action) bool { return a.fault.Ref > len(m.planned) }

// advanceStep advances the step in progress and reports whether it has ended.
func (m *Machine) advanceStep(o *operation, s *step) (ended bool) {
	switch {
	case s.change != "":
		return m.advanceChange(o, s)
	case s.retire:
		if !s.on.running {
			m.noteChanged(history.NoteRemoved, s.on)
		}
		return !s.on.running
	case m.terminatingFault(s.on) != nil || !s.on.ready && !s.on.retired:
		return false // the supervisor enforces the timeouts
	case s.on.lost() || s.on.running && s.on.runs != s.program:
		o.reason = faults.ReasonTargetAbsent
		return true
	}
	what := s.on.Name + " restarted"
	if o.fault.Kind == faults.Upgrade {
		what = s.on.Name + " upgraded"
		if s.program != o.fault.Program {
			what = s.on.Name + " rolled back"
		}
	}
	m.operationTookEffect(o, s.on)
	o.done = append(o.done, what)
	return true
}

// advanceChange requests the step's change once its new broker is ready, and reports whether
// the change has completed or failed.
func (m *Machine) advanceChange(o *operation, s *step) (ended bool) {
	switch {
	case o.complete:
		m.recordChange(o, s)
	case o.reason != "":
	case s.spare != nil && s.spare.retired:
		o.reason = faults.ReasonTargetAbsent
	case s.change == target.Finalize && m.countLost(nil) > 0: // every member has to agree
		o.reason = faults.ReasonTooManyAway
	case s.change == target.Finalize && m.mixesPrograms():
		m.cannotContinue(o, "the feature level cannot be raised while the brokers run different programs")
	case !s.asked && s.spare != nil && !s.spare.ready:
		return false // the supervisor enforces the timeout
	case !s.asked:
		s.asked, o.since = true, m.activeTime()
		m.do(Effect{Kind: Reconfigure, Fault: o.fault, Change: s.change, Process: s.on.name(), Peer: s.spare.name()})
		return false
	case !m.timedOut(o.since, m.changeTimeout()):
		return false
	default:
		m.abandon(o, m.blamed(s), fmt.Sprintf("the cluster did not complete the request %q within %d s without a fault", s.describe(), changeWithin/second))
	}
	return true
}

// blamed returns the broker that a failed step is reported against.
func (m *Machine) blamed(s *step) *process {
	switch {
	case s.spare != nil:
		return s.spare
	case s.on != nil:
		return s.on
	}
	return m.processes[max(0, slices.IndexFunc(m.processes, func(p *process) bool { return p.voter }))]
}

// describe returns the step's change and brokers, as in "replace broker-1 broker-4".
func (s *step) describe() string {
	return strings.Join(strings.Fields(string(s.change)+" "+s.on.name()+" "+s.spare.name()), " ")
}

// recordChange updates the membership after the cluster has completed a step's change.
func (m *Machine) recordChange(o *operation, s *step) {
	switch s.change {
	case target.DrainNode:
		m.note(history.NoteRelieved, s.on, "")
		return
	case target.UndrainNode:
		m.note(history.NoteServes, s.on, "")
		return
	case target.Finalize:
		m.finalized = true
		o.done = append(o.done, "feature level raised")
		return
	}
	if s.on != nil {
		s.on.voter, s.on.member = false, false
		o.done = append(o.done, s.on.Name+" removed")
	}
	if s.spare != nil {
		s.spare.joining, s.spare.voter, s.spare.member = false, true, true
		o.done = append(o.done, s.spare.Name+" added")
		m.noteChanged(history.NoteAdded, s.spare)
	}
}

// handleChangeEvent processes the host's report about a change. Reports about an operation
// that has ended are ignored.
func (m *Machine) handleChangeEvent(ev *Event) {
	o := m.operation
	if !m.stepping() || o.fault.Ref != ev.Ref {
		return
	}
	switch s := &o.steps[0]; {
	case ev.Kind == Reconfigured && ev.Text != "":
		m.cannotContinue(o, ev.Text)
	case ev.Kind == Reconfigured:
		o.complete = true
	case s.spare != nil || s.change == target.RemoveNode:
		m.operationTookEffect(o, m.blamed(s))
	}
}

// cannotContinue ends an operation that the target does not support, so that the run cannot
// pass.
func (m *Machine) cannotContinue(o *operation, why string) {
	o.reason = faults.ReasonUnsupported
	m.leftOut = append(m.leftOut, fmt.Sprintf("the fault %s was not completed: %s", o.fault.Kind, why))
}

// operationTookEffect records the operation's first effect.
func (m *Machine) operationTookEffect(o *operation, on *process) {
	if o.effective {
		return
	}
	o.effective, o.fault.Target = true, on.Name
	m.effective++
	m.scheduler.Effective(o.fault.Ref, m.planTime(m.now))
	m.recordOperation(o, history.EdgeEffective)
}

func (m *Machine) recordOperation(o *operation, edge string) {
	m.record(history.Event{Ev: history.Fault, What: string(o.fault.Kind), Target: o.fault.Target, Edge: edge, Ref: o.fault.Ref})
}

// endOperation records the outcome of an operation.
func (m *Machine) endOperation(o *operation) {
	m.operation, m.deadline = nil, m.now // step again at once, because the next operation may be due
	if !o.effective {
		if o.reason == "" {
			o.reason = faults.ReasonTargetAbsent
		}
		m.scheduler.Missed(o.fault.Ref, m.planTime(m.now), o.reason)
		return
	}
	if o.reason != "" {
		o.done = append(o.done, "ended early")
	}
	m.recordOperation(o, history.EdgeEnded)
	m.scheduler.Ended(o.fault.Ref, m.planTime(m.now), strings.Join(o.done, ", "))
}
