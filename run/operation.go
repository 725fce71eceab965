package run

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
	"pestle/systems/target"
)

// This file carries out operations: operator procedures such as upgrades and rolling
// restarts (faults.OfOperation). Each is a sequence of steps. A step starts only at a time
// when a fault could start, and a fault-free window waits until the step has ended. Such a
// window may fall between two steps. If the chaos phase ends first, the operation continues
// in the heal phase.

const (
	// changeWithin is how long a healthy cluster may take to complete a change, such as
	// adding a broker, or to catch up after a restart. It counts only while no fault is
	// active.
	changeWithin = minute
	// degradedWithin is the timeout for a cluster change after a broker has lost its data.
	// Such a cluster may refuse the change, so exceeding this time ends the procedure but
	// is not a violation.
	degradedWithin = 10 * second
	// holdBack is the increment by which a fault-free window is postponed while a step of
	// an operator procedure is in progress.
	holdBack = 100 * millisecond
	// catchUpPolls is how many status polls it takes to know whether the brokers have
	// caught up. The first poll may have been sent too early, and each poll measures lag
	// against the poll before it.
	catchUpPolls = 3
	// mostVoters is the size beyond which no broker is added to a cluster.
	mostVoters = 5
)

// operation is the state of the operator procedure in progress, such as a rolling restart.
type operation struct {
	fault    faults.Fault
	steps    []step     // steps that are planned; the first is the current one
	started  bool       // the current step has started
	complete bool       // the host has reported that the cluster change of the current step is complete
	since    int64      // start of the current timeout, on the clock of Machine.activeTime; faults reset it
	polls    int        // status polls since the procedure last had to wait or ended a step
	visited  []*process // brokers for which steps were planned, in order
	undo     []step     // the restarts that roll an upgrade back
	closing  bool       // the final steps (Fault.Then), such as raising the feature level, have been planned

	catchingUp bool  // the procedure is waiting for the brokers to catch up
	waitEnd    int64 // when the current step ends, if it only waits

	effective bool
	done      []string      // descriptions of the completed steps, for the run's fault log
	reason    faults.Reason // why the operation cannot continue, or ""
}

// step is one step of an operator procedure. It asks the cluster for a change, such as
// adding a broker, or else restarts a broker or stops it for good.
type step struct {
	change  target.Change // "" if the step restarts a broker or stops it for good
	on      *process      // the broker concerned; nil if the step raises the cluster's feature level
	spare   *process      // the new broker, for target.AddNode and target.ReplaceNode
	retire  bool          // stop the broker permanently
	program string        // for a restart, the program to start
	asked   bool          // the change has been requested
	task    Task          // the administrative calls, if change is runTask
}

// beginOperation starts an operator procedure, such as an upgrade, whose start time has
// come.
func (m *Machine) beginOperation(f faults.Fault) {
	m.operation = &operation{fault: f, since: m.activeTime()}
	if f.Kind == faults.Upgrade && f.Count == 0 && f.Then != faults.ThenRollback {
		m.spareProgram = release(f)
	}
	m.deadline = m.now
}

// beginOverdueOperation starts, in the heal phase, an operation that was still waiting for an
// earlier one when the chaos phase ended. It reports whether there was one.
func (m *Machine) beginOverdueOperation() bool {
	if m.phase != history.PhaseHeal {
		return false
	}
	f, ok := m.scheduler.Overdue(m.planTime(m.now))
	if ok {
		m.beginOperation(f)
	}
	return ok
}

// stepping reports whether a step of an operator procedure, such as a rolling restart, is in
// progress.
func (m *Machine) stepping() bool { return m.operation != nil && m.operation.started }

// reservedBroker returns the name of the broker that an operator procedure is currently
// restarting or stopping for good, or "".
func (m *Machine) reservedBroker() string {
	if !m.stepping() || m.operation.steps[0].change != "" {
		return ""
	}
	return m.operation.steps[0].on.Name
}

// advanceOperation takes the operator procedure in progress, such as an upgrade, as far as
// it can go now.
func (m *Machine) advanceOperation() {
	for !m.Over() && (m.operation != nil || m.beginOverdueOperation()) {
		o := m.operation
		if len(m.actions) > 0 {
			o.since = m.activeTime()
		}
		switch {
		case o.started:
			if !m.advanceStep(o, &o.steps[0]) {
				return
			}
			m.madeProgress()
			o.steps, o.started, o.complete, o.since = o.steps[1:], false, false, m.activeTime()
			o.polls, m.deadline = 0, m.now // have Step called again at once, because a fault may be waiting for this broker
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

// mayStep reports whether the next step of an operator procedure may start now. It may
// whenever a fault could start, and also in the heal phase.
func (m *Machine) mayStep(o *operation) bool {
	switch {
	case len(o.steps) > 0 && o.steps[0].retire: // stop a removed broker without delay, because it only rejects clients
		return true
	case m.operator.asked != nil || m.quiet.open || m.quiet.wants(m.now) || m.outage.overdue:
		return false
	case m.phase != history.PhaseChaos:
		return true
	}
	t := m.planTime(m.now)
	for _, w := range m.plan.Phases.Quiet {
		if t+o.fault.For+faults.Margin > w.From && t < w.To+faults.Clearance && !m.waits.before(w) {
			m.reached(m.chaosBegan + w.To + faults.Clearance)
			return false
		}
	}
	return true
}

// holdBackQuiet postpones the rest of the plan if a fault-free window is due while a step
// of an operator procedure is still in progress, or a stop is withheld, or see delaysQuiet. The window
// then keeps its full length.
func (m *Machine) holdBackQuiet() {
	for _, w := range m.plan.Phases.Quiet {
		if t := m.now - m.chaosBegan; t >= w.From && t < w.To && (m.stepping() || m.withholdsStop() || m.delaysQuiet()) {
			m.chaosBegan = m.now + holdBack - w.From
		}
	}
}

// planSteps plans what an operator procedure does to its next broker or, if no broker is
// left, its final steps. It reports false if it has to wait.
func (m *Machine) planSteps(o *operation) bool {
	f := o.fault
	if f.Kind == faults.Add || f.Kind == faults.Remove {
		m.planResize(o)
		return true
	}
	if faults.IsAdmin(f.Kind) {
		m.planAdmin(o)
		return true
	}
	if o.catchingUp = true; !m.caughtUp(o) {
		return o.reason != ""
	}
	o.catchingUp = false
	// An upgrade to the newest release of another system restarts every broker, so that one
	// scenario works from any release.
	everyBroker := f.Kind != faults.Upgrade || f.Version == "" && !scenarios.Own(m.plan.Target)
	p := m.nextBroker(o, func(p *process) bool { return !p.lost() && (everyBroker || p.program != release(f)) })
	switch last := len(o.undo) - 1; {
	case p != nil && (f.Count == 0 || len(o.visited) < int(f.Count)):
		restart := step{on: p, program: p.program}
		if o.visited = append(o.visited, p); f.Then == faults.ThenRollback {
			o.undo = append(o.undo, restart)
		}
		if f.Kind == faults.Upgrade {
			restart.program = release(f)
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

// planRestart plans the restart of one broker. If the fault asks for it, leadership is
// moved away from the broker before, and allowed again after.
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
		if m.countVoters() >= mostVoters {
			o.reason = faults.ReasonClusterSize
			return
		}
		// Raise the feature level first, because a cluster at an older level may be unable
		// to add brokers.
		if !m.finalized && (m.plan.Target.Level > 0 || m.plan.Target.Program != "") {
			o.steps = []step{{change: target.Finalize}}
		}
		o.steps, o.visited = append(o.steps, step{change: target.AddNode}), append(o.visited, nil)
		return
	}
	p := m.nextBroker(o, func(*process) bool { return true })
	named := m.process(f.Target)
	neverAdded := !faults.IsSelector(f.Target) && (named == nil || named.Spare && named.incarnations == 0)
	if p == nil || neverAdded {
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

// nextBroker returns the voter that an operator procedure handles next: the fault's target
// if possible, and otherwise the lowest-numbered one. It skips voters that were already
// handled or that the given filter rejects, and returns nil if none is left.
func (m *Machine) nextBroker(o *operation, suits func(*process) bool) *process {
	preferred := m.process(o.fault.Target)
	if o.fault.Then == faults.ThenReplace && len(o.visited) > 0 { // the target is now the first new broker
		preferred = nil
	}
	for _, p := range slices.Concat([]*process{preferred}, m.processes) {
		if p != nil && p.voter && !p.retired && !slices.Contains(o.visited, p) && suits(p) {
			return p
		}
	}
	return nil
}

// caughtUp reports whether every voter that still has its data is ready and has caught up
// with the others. If one takes too long, caughtUp records that and ends the procedure o.
func (m *Machine) caughtUp(o *operation) bool {
	late := slices.IndexFunc(m.processes, func(p *process) bool {
		return p.replaces != "" || p.voter && !p.lost() && (!p.ready || p.asked || o.polls < catchUpPolls || p.lagPolls > 0)
	})
	switch {
	case late < 0:
		return true
	case m.slowPoll && m.processes[late].ready && m.timedOut(o.since, m.changeTimeout()):
		o.reason = faults.ReasonNoEffect
		m.noteSkipped("fault " + strconv.Itoa(o.fault.Ref) + " was given up, because the status queries were too slow to show whether " + m.processes[late].Name + " had caught up")
	case m.timedOut(o.since, m.changeTimeout()):
		m.abandon(o, m.processes[late], "it did not catch up with the other brokers during the "+string(o.fault.Kind))
	case !m.polling && m.reached(m.nextPoll):
		m.pollStatus()
	}
	return false
}

// changeTimeout returns how long the cluster may take for one step of an operator
// procedure, counting only time without faults.
func (m *Machine) changeTimeout() int64 {
	if m.countLost(nil) > 0 {
		return m.patience(degradedWithin)
	}
	return m.patience(changeWithin)
}

// abandon ends an operator procedure whose step has timed out. If no broker has lost its
// data, the timeout is reported as a failure of the broker p.
func (m *Machine) abandon(o *operation, p *process, what string) {
	switch o.reason = faults.ReasonNoEffect; {
	case m.countLost(nil) > 0:
		o.reason = faults.ReasonTooManyAway
	case m.broken:
		m.noteShortWait()
	default:
		m.note(history.NoteAbsent, p, what)
	}
}

// startStep starts the current step of an operator procedure, or ends the procedure if the
// step is no longer possible. It reports false if the step has to wait.
func (m *Machine) startStep(o *operation, s *step) bool {
	switch {
	case s.change == runTask, s.change == waitFor:
		return m.startTaskStep(o, s)
	case s.retire:
		if m.underFault(s.on) || m.mayMissStop(s.on) {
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
			return false // wait, because the size of the cluster is about to change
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

// stopForRestart restarts a broker by injecting a fault of the kind "stop" (SIGTERM, then a
// restart). In the history, these extra faults are numbered after those of the plan.
func (m *Machine) stopForRestart(o *operation, s *step) {
	m.stops++
	s.on.program = s.program
	m.inject(faults.Fault{Ref: len(m.planned) + m.stops, Kind: faults.Stop, Target: s.on.Name, For: o.fault.For})
}

// isStep reports whether an active fault is a restart made by an operator procedure, such
// as an upgrade, or part of a trial, rather than a fault listed in the plan.
func (m *Machine) isStep(a *action) bool { return a.fault.Ref > len(m.planned) }

// advanceStep advances the step in progress and reports whether it has ended.
func (m *Machine) advanceStep(o *operation, s *step) (ended bool) {
	switch {
	case s.change == runTask, s.change == waitFor:
		return m.advanceTaskStep(o, s)
	case s.change != "":
		return m.advanceChange(o, s)
	case s.retire:
		if !s.on.running {
			m.noteChanged(history.NoteRemoved, s.on)
		}
		return !s.on.running
	case m.terminatingFault(s.on) != nil || !s.on.ready && !s.on.retired:
		return false // keep waiting; Machine.supervise enforces the stop and start timeouts
	case s.on.lost() || s.on.running && s.on.runs != s.program:
		o.reason = faults.ReasonTargetAbsent
		return true
	}
	what := s.on.Name + " restarted"
	if o.fault.Kind == faults.Upgrade {
		what = s.on.Name + " upgraded"
		if s.program != release(o.fault) {
			what = s.on.Name + " rolled back"
		}
	}
	m.operationTookEffect(o, s.on)
	o.done = append(o.done, what)
	return true
}

// advanceChange asks the cluster for the change in step s, such as adding a broker, once
// any new broker is ready. It reports whether the change has completed or failed.
func (m *Machine) advanceChange(o *operation, s *step) (ended bool) {
	switch {
	case o.complete:
		m.recordChange(o, s)
	case o.reason != "":
	case s.spare != nil && s.spare.retired:
		o.reason = faults.ReasonTargetAbsent
	case s.change == target.Finalize && m.countLost(nil) > 0: // raising the feature level needs every member
		o.reason = faults.ReasonTooManyAway
	case s.change == target.Finalize && m.mixesPrograms():
		m.cannotContinue(o, "the feature level cannot be raised while the brokers run different binaries")
	case !s.asked && s.spare != nil && !s.spare.ready:
		return false // keep waiting; Machine.supervise enforces the start timeout
	case !s.asked:
		s.asked, o.since = true, m.activeTime()
		m.beginCalls()
		m.do(Effect{Kind: Reconfigure, Fault: o.fault, Change: s.change, Process: s.on.name(), Peer: s.spare.name()})
		return false
	case m.recordsChanges():
		if !m.callTimedOut() {
			return false
		}
		o.reason = m.abandonCall()
	case !m.timedOut(o.since, m.changeTimeout()):
		return false
	default:
		m.abandon(o, m.blamed(s), fmt.Sprintf("the cluster did not complete the request %q within %d s, although no fault was active", s.describe(), changeWithin/second))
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

// handleChangeEvent processes the host's report that a cluster change was accepted or
// completed. Reports for a procedure that has already ended are ignored.
func (m *Machine) handleChangeEvent(ev *Event) {
	if ev.Kind == Progressed {
		m.admin.since = m.activeTime()
		m.madeProgress()
		return
	}
	if ev.Ref == auditRef && ev.Kind != Accepted {
		m.admin.auditing = false
	}
	if ev.Ref == auditRef && ev.Kind == Reconfigured && ev.Text == "" {
		m.auditSucceeded()
	}
	o := m.operation
	if !m.stepping() || o.fault.Ref != ev.Ref {
		return
	}
	switch s := &o.steps[0]; {
	case ev.Kind == Declined:
		m.changeRefused(o, s)
	case ev.Kind == Reconfigured && ev.Text != "":
		m.cannotContinue(o, ev.Text)
	case ev.Kind == Reconfigured:
		o.complete = true
	case s.change == runTask:
		m.operationTookEffect(o, cmp.Or(m.process(o.fault.Target), m.blamed(s)))
	case s.spare != nil || s.change == target.RemoveNode:
		m.operationTookEffect(o, m.blamed(s))
	}
}

// cannotContinue ends an operator procedure that the system under test does not support. It
// records the reason, which keeps the run from passing.
func (m *Machine) cannotContinue(o *operation, why string) {
	o.reason = faults.ReasonUnsupported
	m.noteSkipped(fmt.Sprintf("the fault %s was not completed: %s", o.fault.Kind, why))
}

// operationTookEffect records, once, that an operator procedure has changed something in
// the cluster.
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

// endOperation records the outcome of an operator procedure, such as an upgrade.
func (m *Machine) endOperation(o *operation) {
	m.madeProgress()
	m.operation, m.deadline = nil, m.now // have Step called again at once, because the next procedure may be due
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
	m.requestAudit()
	m.recordOperation(o, history.EdgeEnded)
	m.scheduler.Ended(o.fault.Ref, m.planTime(m.now), strings.Join(o.done, ", "))
}
