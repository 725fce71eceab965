package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
)

// action is a fault that was begun and has not ended.
type action struct {
	fault   faults.Fault
	spec    faults.Spec
	on      *process
	since   int64  // awake: when the host was told to do what it has not done yet
	began   int64  // when it was carried out; never: it is not yet
	lifting bool   // it is being healed
	lifted  bool   //
	gone    int64  // when the process ended that it ends; never: it has not yet
	cut     int64  // when the start that follows is cut short; never: it is not
	cuts    int64  // how many were
	touched []link // what it has changed something of
	shown   string // what shows that it happened
}

// link is two processes, or one.
type link struct{ process, peer string }

// beginChaos lets the plan's faults begin.
func (m *Machine) beginChaos() {
	m.chaosBegan = m.now
	m.scheduler = faults.New(m.planned, m.plan.Phases.Quiet, m.plan.Phases.Chaos)
	for _, l := range m.leave {
		m.scheduler.LeaveOut(l.ref, l.why)
	}
}

// planTime is how long chaos has gone on by the plan. It stands still while a quiet
// window is prolonged.
func (m *Machine) planTime(now int64) int64 {
	m.latest = max(m.latest, now-m.chaosBegan)
	return m.latest
}

// act moves every active fault on, and begins those that are due.
func (m *Machine) act() {
	m.actions = slices.DeleteFunc(m.actions, m.move)
	if m.scheduler == nil || m.phase != history.PhaseChaos || m.quiet.open || m.quiet.wants(m.now) || m.operator.asked != nil {
		return
	}
	t := m.planTime(m.now)
	if m.scheduler.Seeks(t) {
		if m.survey == nil {
			m.look()
			return // those that are due wait for the answer
		}
		m.scheduler.Lead(faults.Cluster{Leader: m.survey.Leader, Metadata: m.survey.Metadata, Brokers: m.members()})
	}
	m.survey = nil
	m.scheduler.Away(m.away())
	for _, f := range m.scheduler.Due(t) {
		m.begin(f)
	}
	if at, ok := m.scheduler.Next(); ok {
		m.reached(m.chaosBegan + at)
	}
}

// members lists the brokers that are the cluster.
func (m *Machine) members() (names []string) {
	for _, p := range m.processes {
		if p.member {
			names = append(names, p.Name)
		}
	}
	return names
}

// away lists the brokers that are being started, or have to take the place of
// another one.
func (m *Machine) away() (names []string) {
	for _, p := range m.processes {
		if p.member && !p.ready || p.replaces != "" {
			names = append(names, p.Name)
		}
	}
	return names
}

// begin has a fault carried out.
func (m *Machine) begin(f faults.Fault) {
	p := m.process(f.Target)
	a := &action{fault: f, on: p, since: m.awake(), began: never, gone: never, cut: never}
	a.spec, _ = faults.Find(f.Kind) // the plan's kinds are known
	if p.lives == 0 || p.out || !p.running && (a.spec.Ends || f.Kind == faults.Pause) {
		m.scheduler.Missed(f.Ref, m.planTime(m.now), faults.ReasonTargetAbsent)
		return
	}
	if a.spec.Ends {
		by := Killed
		if f.Kind == faults.Stop {
			by = InOrder
		}
		p.expect(by, m.awake())
	}
	m.actions = append(m.actions, a)
	m.do(Effect{Kind: Impose, Fault: f})
}

// move takes a fault on, and tells whether it is over.
func (m *Machine) move(a *action) (over bool) {
	switch {
	case a.cut != never && a.gone != never: // what was to be cut short has ended by itself
		a.cut = never
		return m.move(a)
	case a.cut != never:
		if m.reached(a.cut) && a.on.running {
			a.cut, a.gone = never, never
			m.end(a.on, Killed)
		}
		return false
	case a.spec.Ends:
		if a.gone == never || !m.reached(a.gone+a.fault.For) && !m.quiet.wants(m.now) {
			return false
		}
		m.succeed(a)
		if a.cuts < a.fault.Count && !m.quiet.wants(m.now) {
			a.cuts++
			a.gone, a.cut = never, m.now+m.chance.Between(minCut, maxCut)
			m.reached(a.cut)
			return false
		}
	case a.began == never || a.lifting && !a.lifted:
		if m.over(a.since, actWithin) {
			m.fail("the host has not done what it was told to about the " + string(a.fault.Kind) + " of " + a.on.Name)
		}
		return false
	case a.spec.MaxFor > 0 && !a.lifted:
		if m.due(a) {
			a.lifting, a.since = true, m.awake()
			m.do(Effect{Kind: Lift, Fault: a.fault})
		}
		return false
	}
	if len(a.touched) > 0 {
		m.sayFault(a, history.EdgeEnded, link{process: a.on.Name}, 0)
	}
	m.scheduler.Ended(a.fault.Ref, m.planTime(m.now), a.shown)
	return true
}

// due tells whether a fault has lasted its time. One that has changed nothing yet
// lasts until it has, within bounds.
func (m *Machine) due(a *action) bool {
	end := a.began + a.fault.For
	if len(a.touched) == 0 {
		most := min(a.began+patience*a.fault.For, m.chaosBegan+m.scheduler.Room(a.began-m.chaosBegan))
		end = max(end, most)
	}
	return m.quiet.wants(m.now) || m.reached(end)
}

// succeed starts what comes after a process that a fault has ended: itself, or
// the spare that replaces it.
func (m *Machine) succeed(a *action) {
	next := a.on
	if a.fault.Kind == faults.Replace {
		i := slices.IndexFunc(m.processes, func(p *process) bool { return p.Spare && p.lives == 0 }) // the plan has one for each
		next = m.processes[i]
		next.replaces, a.on.out = a.on.Name, true
	}
	m.start(next)
}

// heard takes what a host says of a fault. One that is over has nothing more to
// say.
func (m *Machine) heard(ev *Event) {
	i := slices.IndexFunc(m.actions, func(a *action) bool { return a.fault.Ref == ev.Ref })
	if i < 0 {
		return
	}
	a := m.actions[i]
	if ev.Text != "" {
		a.shown = ev.Text
	}
	switch ev.Kind {
	case Touched:
		m.touched(a, ev)
	case Imposed:
		a.began = m.now
	case Lifted:
		a.lifted = true
	case Missed:
		m.giveUp(a, faults.ReasonTargetAbsent)
	}
}

// giveUp goes on without a fault that was to end a process and has not.
func (m *Machine) giveUp(a *action, why faults.Reason) {
	a.on.asked = false
	m.actions = slices.DeleteFunc(m.actions, func(other *action) bool { return other == a })
	m.scheduler.Missed(a.fault.Ref, m.planTime(m.now), why)
}

// touched notes that a fault has changed something, once for each process or
// link.
func (m *Machine) touched(a *action, ev *Event) {
	at := link{ev.Process, ev.Peer}
	if at.peer == a.on.Name || at.process != a.on.Name && at.peer != "" && at.peer < at.process {
		at.process, at.peer = at.peer, at.process
	}
	if slices.Contains(a.touched, at) {
		return
	}
	if a.touched = append(a.touched, at); len(a.touched) == 1 {
		m.took++
		m.scheduler.Effective(a.fault.Ref, m.planTime(m.now))
		a.on.harmed = a.on.harmed || a.spec.Class == faults.OfMedia
	}
	m.sayFault(a, history.EdgeEffective, at, ev.At)
}

func (m *Machine) sayFault(a *action, edge string, at link, t int64) {
	m.say(history.Event{
		T: t, Ev: history.Fault, What: string(a.fault.Kind), Target: at.process, Peer: at.peer, Edge: edge, Ref: a.fault.Ref,
	})
}

// ending returns the fault that has ended a process, or is about to; nil: none
// does.
func (m *Machine) ending(p *process) *action {
	for _, a := range m.actions {
		if a.on == p && a.spec.Ends {
			return a
		}
	}
	return nil
}

// hurt tells whether a process is under a fault.
func (m *Machine) hurt(p *process) bool {
	return slices.ContainsFunc(m.actions, func(a *action) bool { return a.on == p })
}
