package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
)

// action is the state of an active fault.
type action struct {
	fault    faults.Fault
	spec     faults.Spec
	on       *process
	since    int64  // when the host was asked to inject or heal the fault, not counting machine stalls
	withheld bool   // the fault is a stop that the host has not been asked for yet; see mayMissStop
	began    int64  // when the fault was injected; unset (never) until then
	healing  bool   // the host was asked to heal the fault
	healed   bool   // the host has healed the fault
	exitedAt int64  // when the fault's target process exited; unset (never) until then
	cut      int64  // when to kill the process again during its restart; unset (never) if it will not be
	cuts     int64  // number of restarts interrupted so far
	affected []link // processes and links on which the fault took effect
	evidence string // evidence that the fault happened
	exitedBy End    // how the fault's target process exited
	repeats  int    // number of times that a blow was injected again, because its target had exited by itself
	until    wait   // progress through Fault.Until
	step     int    // the number of its step in its episode, from 1
	received int64  // see the event Received

	metMessages bool // it has failed a call on a file that holds messages
}

// link identifies a pair of processes, or a single process if peer is "".
type link struct{ process, peer string }

// beginChaos starts the scheduler for the plan's faults.
func (m *Machine) beginChaos() {
	m.chaosBegan = m.now
	m.scheduler = faults.New(m.planned, m.plan.Phases.Quiet, m.plan.Phases.Chaos)
	for _, l := range m.skipped {
		m.scheduler.LeaveOut(l.ref, l.why)
	}
	m.planWaits()
}

// planTime returns the time since the start of the chaos phase, as the plan's fault times
// count it. This clock pauses while a fault-free window is being extended, and at
// the plan's wait points.
func (m *Machine) planTime(now int64) int64 {
	m.latest = max(m.latest, min(now-m.chaosBegan, m.waits.limit()))
	return m.latest
}

// PlanTime returns how far the chaos phase has come on the clock of the plan's fault times, in ns.
func (m *Machine) PlanTime() int64 { return m.latest }

// advanceFaults advances every active fault and injects the faults that are due.
func (m *Machine) advanceFaults() {
	m.actions = slices.DeleteFunc(m.actions, m.advanceFault)
	m.replaceContainers()
	if m.forbidsFaults() {
		return
	}
	t := m.planTime(m.now)
	if m.scheduler.Seeks(t) {
		if m.survey == nil {
			m.pollStatus()
			return // faults that target a role such as "leader" must wait for the status poll
		}
		m.scheduler.Lead(faults.Cluster{
			Leader: m.survey.Leader, Metadata: m.survey.Metadata, Brokers: m.members(),
			Channel: m.survey.Channels[m.watchedChannel()], Stale: m.episodes.current.repair.stale, Latest: m.episodes.latestLeader,
		})
	}
	m.survey = nil
	m.reportAvailability()
	for _, f := range m.scheduler.Due(t) {
		if faults.IsOperation(f.Kind) {
			m.beginOperation(f)
		} else {
			m.injectWhenUseful(f)
		}
	}
	if at, ok := m.scheduler.Next(); ok {
		m.reached(m.chaosBegan + at)
	}
}

// NextBrokerChange returns when a fault is next expected to hit a broker, or to let one come back.
func (m *Machine) NextBrokerChange() (at int64, expected bool) {
	at = never
	if !m.forbidsFaults() {
		if due, planned := m.scheduler.NextOnBroker(); planned {
			at = m.chaosBegan + due
		}
	}
	for _, a := range m.actions {
		from := a.began
		if a.spec.Ends {
			from = a.exitedAt
		}
		if a.on.Role == faults.Broker && from != never && from+a.fault.For > m.now {
			at = min(at, from+a.fault.For)
		}
	}
	return at, at != never
}

// forbidsFaults reports whether no fault of the plan may start now.
func (m *Machine) forbidsFaults() bool {
	return m.scheduler == nil || m.phase != history.PhaseChaos || m.quiet.open || m.quiet.wants(m.now) || m.operator.asked != nil || m.service.State().Busy || m.outage.overdue || m.replacesContainer()
}

// reportAvailability tells the scheduler which brokers the cluster cannot count on.
func (m *Machine) reportAvailability() {
	m.scheduler.Away(m.unavailableBrokers())
	m.scheduler.Reserve(m.reservedBroker())
	m.scheduler.Resize(m.plan.Target.Size(), m.countVoters())
}

// members returns the names of the brokers that are in the cluster or joining it. Brokers
// added during the run come first, so that faults on followers reach them. A plan has no
// other way to target them.
func (m *Machine) members() (names []string) {
	for _, p := range m.processes {
		if p.member || p.joining && !p.retired {
			names = append(names, p.Name)
		}
	}
	if m.resizes {
		slices.Reverse(names)
	}
	return names
}

// unavailableBrokers returns the names of the brokers that are still starting or are still
// replacing another broker.
func (m *Machine) unavailableBrokers() (names []string) {
	for _, p := range m.processes {
		if p.member && !p.ready || p.replaces != "" {
			names = append(names, p.Name)
		}
	}
	return names
}

// inject asks the host to inject f, or records f as missed if its target is absent.
func (m *Machine) inject(f faults.Fault) {
	p := m.process(f.Target)
	a := &action{fault: f, on: p, since: m.activeTime(), began: never, exitedAt: never, cut: never}
	a.spec, _ = faults.Find(f.Kind) // a plan contains only known fault kinds
	if f.Overlap && a.spec.Ends && !p.running && p.restartAt != never {
		m.start(p) // the fault that f overlaps made the process exit, and f must not miss it
	}
	if p.incarnations == 0 || p.retired || !p.running && (a.spec.Ends || a.spec.Pauses) {
		m.scheduler.Missed(f.Ref, m.planTime(m.now), faults.ReasonTargetAbsent)
		return
	}
	if a.spec.Loses() && !m.mayLoseData(p) || m.tooFewReplicas(a) {
		m.scheduler.Missed(f.Ref, m.planTime(m.now), faults.ReasonTooManyAway)
		return
	}
	p.hindered = p.hindered || f.FailsCall()
	m.actions = append(m.actions, a)
	m.postponeRetries(a)
	m.episodes.injected(a)
	a.withheld = a.spec.Graceful && m.mayMissStop(p)
	if !a.withheld {
		m.impose(a)
	}
}

// impose tells the host to inject an active fault now.
func (m *Machine) impose(a *action) {
	if a.spec.Ends {
		by := Killed
		if a.spec.Graceful {
			by = InOrder
			a.on.stopMayBeLost = m.waits.slowStarts && a.on.Role == faults.Broker && !a.on.ready
		}
		a.on.expect(by, m.activeTime())
	}
	m.do(Effect{Kind: Impose, Fault: a.fault})
}

// advanceFault moves an active fault to its next state and reports whether the fault is
// over.
func (m *Machine) advanceFault(a *action) (over bool) {
	switch {
	case a.cut != never && a.exitedAt != never: // the process exited before its restart could be interrupted
		a.cut = never
		return m.advanceFault(a)
	case a.cut != never:
		if m.reached(a.cut) && a.on.running {
			a.cut, a.exitedAt = never, never
			m.end(a.on, Killed)
		}
		return false
	case a.cameTooLate():
		m.repeatBlow(a)
		return false
	case a.lacksContainer():
		return false
	case a.spec.Ends:
		if a.exitedAt == never || !m.restartDue(a) {
			return false
		}
		m.startSuccessor(a)
		if a.cuts < a.fault.Count && a.fault.Kind != faults.FileDamage && !m.quiet.wants(m.now) {
			a.cuts++
			a.exitedAt, a.cut = never, m.now+m.rng.Between(minCut, maxCut)
			m.reached(a.cut)
			return false
		}
	case a.began == never || a.healing && !a.healed:
		within := actWithin
		if a.fault.Kind == faults.Command {
			within += a.fault.CommandTimeout()
		}
		if m.timedOut(a.since, within) {
			m.fail("timed out injecting or healing the " + string(a.fault.Kind) + " fault on " + a.on.Name)
		}
		return false
	case a.spec.MaxFor > 0 && !a.healed:
		if m.healDue(a) {
			a.healing, a.since = true, m.activeTime()
			m.do(Effect{Kind: Lift, Fault: a.fault})
		}
		return false
	}
	m.madeProgress()
	if a.fault.Kind == faults.Command {
		m.commandEnded(a)
	}
	if len(a.affected) > 0 {
		m.allowForBackoff(a)
		m.episodeFaultEnded(a)
		m.recordFault(a, history.EdgeEnded, link{process: a.on.Name}, 0)
	}
	if !m.isStep(a) {
		m.scheduler.Ended(a.fault.Ref, m.planTime(m.now), a.evidence)
	} else {
		m.serviceState.entry(a.fault.Ref).Ended = m.now - m.chaosBegan
	}
	return true
}

// restartDue reports whether it is time to restart the process that a fault has ended.
func (m *Machine) restartDue(a *action) bool {
	if m.awaitsOtherVictims(a) {
		return false
	}
	return m.reached(a.exitedAt+a.fault.For) || m.quiet.wants(m.now) || m.endsOnEvidence(a)
}

// healDue reports whether it is time to heal a fault. A fault that has not taken effect yet
// is extended, up to a limit.
func (m *Machine) healDue(a *action) bool {
	end := a.began + a.fault.For
	if len(a.affected) == 0 && a.fault.Episode == 0 {
		most := min(a.began+maxFaultStretch*a.fault.For, m.chaosBegan+m.scheduler.Room(a.began-m.chaosBegan))
		end = max(end, most)
	}
	return m.quiet.wants(m.now) || m.reached(end) || m.endsOnEvidence(a)
}

// startSuccessor restarts the process that a fault ended or, for a Replace fault, starts a
// new broker in its place.
func (m *Machine) startSuccessor(a *action) {
	if a.on.Spare && a.on.IsInstance() {
		return
	}
	if a.fault.ForGood && m.hasFellowConsumer(a.on) {
		a.on.retired = true
		return
	}
	next := a.on
	if a.fault.Kind == faults.Replace {
		next = m.nextSpare()
		next.replaces, a.on.retired = a.on.Name, true
	}
	m.start(next)
}

// action returns the active fault with a number, or nil.
func (m *Machine) action(ref int) *action {
	if i := slices.IndexFunc(m.actions, func(a *action) bool { return a.fault.Ref == ref }); i >= 0 {
		return m.actions[i]
	}
	return nil
}

// handleFaultEvent processes the host's report about a fault. Reports about faults that are
// over are ignored.
func (m *Machine) handleFaultEvent(ev *Event) {
	a := m.action(ev.Ref)
	if a == nil {
		return
	}
	if ev.Text != "" {
		a.evidence = ev.Text
	}
	switch ev.Kind {
	case Touched:
		m.recordEffect(a, ev)
	case Received:
		a.received = ev.Bytes
	case Imposed:
		a.began = m.now
	case Lifted:
		a.healed = true
	case Missed:
		if ev.Text != "" { // the target is running, and the text says why the fault cannot affect it
			m.giveUp(a, faults.ReasonNoEffect)
		} else if !a.mayRepeat() {
			m.giveUp(a, faults.ReasonTargetAbsent)
		}
	}
}

// giveUp records a fault as missed and drops it, because it failed to end its target
// process.
func (m *Machine) giveUp(a *action, why faults.Reason) {
	a.on.asked = false
	if a.exitedAt != never && !a.on.running && !a.on.retired { // it exited by itself, and the fault was going to restart it
		a.on.restartAt = m.now + minRestart
	}
	m.drop(a, why)
}

// drop removes an active fault, and records it as missed.
func (m *Machine) drop(a *action, why faults.Reason) {
	m.actions = slices.DeleteFunc(m.actions, func(other *action) bool { return other == a })
	if !m.isStep(a) {
		m.scheduler.Missed(a.fault.Ref, m.planTime(m.now), why)
	}
}

// recordEffect records that a fault took effect, once for each process or link.
func (m *Machine) recordEffect(a *action, ev *Event) {
	at := link{ev.Process, ev.Peer}
	if at.peer == a.on.Name || at.process != a.on.Name && at.peer != "" && at.peer < at.process {
		at.process, at.peer = at.peer, at.process
	}
	if slices.Contains(a.affected, at) {
		m.recordMetMessages(a, ev)
		return
	}
	a.metMessages = ev.MetMessages || a.fault.Files == faults.MessageFiles
	if a.affected = append(a.affected, at); len(a.affected) == 1 && !m.isStep(a) {
		m.effective++
		m.scheduler.Effective(a.fault.Ref, m.planTime(m.now))
		a.on.diskDamaged = a.on.diskDamaged || a.spec.Class == faults.OfMedia
	} else if e := m.serviceState.entry(a.fault.Ref); e.Effective == faults.Never {
		m.effective++
		e.Effective = m.now - m.chaosBegan
	}
	m.recordFault(a, history.EdgeEffective, at, ev.At)
	if len(a.affected) == 1 {
		m.recordReceived(a)
	}
	m.episodeFaultTookEffect(a, ev.At)
}

// recordMetMessages records that a fault which began on other files has met one that holds messages.
func (m *Machine) recordMetMessages(a *action, ev *Event) {
	if ev.MetMessages && m.variantOf(a, history.EdgeEffective) == history.OnOtherFiles {
		a.metMessages = true
		m.record(history.Event{T: ev.At, Ev: history.Note, What: history.NoteMetMessages, Target: ev.Process, Ref: a.fault.Ref})
	}
}

func (m *Machine) recordFault(a *action, edge string, at link, t int64) {
	m.record(history.Event{
		T: t, Ev: history.Fault, What: string(a.fault.Kind), Target: at.process, Peer: at.peer, Edge: edge, Ref: a.fault.Ref,
		Text: m.variantOf(a, edge),
	})
}

// variantOf returns the text of a fault's event, which tells the checker what the fault can lose.
func (m *Machine) variantOf(a *action, edge string) string {
	switch f := a.fault; {
	case edge != history.EdgeEffective:
	case a.spec.CutsPower && m.undoesDirectories != nil && m.undoesDirectories(f):
		return history.UndoesDirectories
	case a.spec.Fails == faults.Syncs && f.FailsCall():
		return history.KeepsData
	case !a.metMessages && a.spec.Fails != "":
		return history.OnOtherFiles
	}
	return ""
}

// terminatingFault returns the active fault that ended p or is about to end it, or nil.
func (m *Machine) terminatingFault(p *process) *action {
	for _, a := range m.actions {
		if a.on == p && a.spec.Ends && !a.withheld {
			return a
		}
	}
	return nil
}

// underFault reports whether an active fault targets p.
func (m *Machine) underFault(p *process) bool {
	return slices.ContainsFunc(m.actions, func(a *action) bool { return a.on == p })
}
