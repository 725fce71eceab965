package run

import (
	"strconv"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
	"pestle/systems/target"
)

// process is what the machine knows of a process.
type process struct {
	scenarios.Process
	lives    int   // incarnations started
	running  bool  //
	ready    bool  // this incarnation works
	asked    bool  // it was told to end, or is being ended, by
	by       End   // this
	since    int64 // awake: when it was started or told to end, or hurt last meanwhile
	again    int64 // when a supervisor starts it again; never: nobody does
	failures int   // incarnations in a row that ended before they were ready

	// Of a broker.
	member   bool   // it is one of the cluster: not a spare that has not joined, nor one that was replaced or has lost what it knew
	harmed   bool   // its medium may have lost what was acknowledged: that it takes part in nothing is right then
	out      bool   // nobody starts it any more
	behind   int    // surveys in a row in which it lacked what others had
	replaces string // it was started to take the place of this one, and has not yet
}

func newCast(plan scenarios.Plan) []*process {
	var list []*process
	for _, p := range scenarios.Cast(plan) {
		list = append(list, &process{
			Process: p, again: never,
			member: p.Role == faults.Broker && !p.Spare, harmed: plan.Target.Disk == target.DiskLying,
		})
	}
	return list
}

func (m *Machine) process(name string) *process {
	for _, p := range m.processes {
		if p.Name == name {
			return p
		}
	}
	return nil
}

// start begins an incarnation.
func (m *Machine) start(p *process) {
	p.lives++
	p.running, p.ready, p.asked, p.again, p.since = true, false, false, never, m.awake()
	if p.lives > 1 && p.Role == faults.Broker {
		m.note(history.NoteRestarted, p, "")
	}
	m.do(Effect{Kind: Start, Process: p.Name})
}

// borrowed tells whether the brokers ran before this run, and are to run after it.
func (m *Machine) borrowed() bool { return len(m.plan.Target.Running) > 0 }

// startAll starts every process of a role.
func (m *Machine) startAll(role faults.Role) {
	for _, p := range m.processes {
		if p.Role == role && !p.Spare {
			m.start(p)
		}
	}
}

// settled tells whether every process of a role that is to run works.
func (m *Machine) settled(role faults.Role) bool {
	for _, p := range m.processes {
		if p.Role == role && p.lives > 0 && !p.out && (!p.ready || p.replaces != "") {
			return false
		}
	}
	return true
}

// end tells a process to end.
func (m *Machine) end(p *process, by End) {
	p.expect(by, m.awake())
	kind := Stop
	if by == Killed {
		kind = Kill
	}
	m.do(Effect{Kind: kind, Process: p.Name})
}

// expect notes that a process is being ended.
func (p *process) expect(by End, now int64) { p.asked, p.by, p.since, p.again = true, by, now, never }

// endAll asks the processes to stop that are brokers, or that are not.
func (m *Machine) endAll(brokers bool) {
	for _, p := range m.processes {
		if (p.Role == faults.Broker) == brokers {
			p.out = true
			if p.again = never; p.running {
				m.end(p, InOrder)
			}
		}
	}
}

// ended tells whether they have.
func (m *Machine) ended(brokers bool) bool {
	for _, p := range m.processes {
		if (p.Role == faults.Broker) == brokers && p.running {
			return false
		}
	}
	return true
}

// ready notes that a process works.
func (m *Machine) ready(p *process, apart string) {
	if !p.running || p.ready {
		return
	}
	p.ready, p.failures = true, 0
	switch {
	case p.Role != faults.Broker: // its own history says it
	case apart != "":
		m.quarantined(p, apart)
	default:
		m.note(history.NoteReady, p, "")
	}
	if p.replaces != "" {
		p.since = m.awake()
		m.do(Effect{Kind: Replace, Process: p.Name, Peer: p.replaces})
	}
}

// quarantined notes that a member of the cluster takes part in nothing. One whose
// medium may have lost something does what it must. Any other one has lost by
// itself what the cluster had counted on.
func (m *Machine) quarantined(p *process, why string) {
	if p.member && !p.harmed {
		m.note(history.NoteInvariant, p, "quarantine: "+p.Name+" takes part in nothing although its disk has lost nothing: "+why)
	}
	p.member = false
}

// exited takes the end of a process. One that nobody had asked for, or that went
// another way than it was asked to, is the target's own failure.
func (m *Machine) exited(p *process, how End, words string) {
	asAsked := p.asked && p.by == how
	if !p.ready {
		p.failures++
	}
	p.running, p.ready, p.asked = false, false, false
	if !asAsked {
		what := history.NoteExited
		if how == Killed || how == Crashed {
			what = history.NoteCrashed
		}
		m.note(what, p, words)
		if p.Role != faults.Broker {
			m.fail(p.Name + " ended by itself: " + words)
		}
	}
	switch a := m.ending(p); {
	case a != nil: // that fault starts it again
		a.gone, a.shown = m.now, words
		if a.fault.Kind == faults.Wipe || a.fault.Kind == faults.Replace {
			p.member = false
		}
	case p.out:
	case p.failures >= mostRestart && !m.hurt(p):
		m.leaveOut(p, "it ended "+strconv.Itoa(p.failures)+" times in a row before it was ready")
	default:
		p.again = m.now + m.chance.Between(minRestart, maxRestart)
	}
}

// leaveOut goes on without a broker that does not come back.
func (m *Machine) leaveOut(p *process, why string) {
	m.note(history.NoteAbsent, p, why)
	p.out, p.member, p.replaces = true, false, ""
}

// deserted tells whether a broker is asked to stop at the end of a run when a majority
// of its cluster has gone before it. Some systems wait for that to let them go.
func (m *Machine) deserted(p *process) bool {
	here := 0
	for _, other := range m.processes {
		if other.Role == faults.Broker && other.running {
			here++
		}
	}
	return p.out && !scenarios.Own(m.plan.Target) && 2*here <= m.plan.Target.Size()
}

// supervise looks after a process that is to start, to work or to end.
func (m *Machine) supervise(p *process) {
	if p.running && !p.ready && !p.asked && len(m.actions) > 0 {
		p.since = m.awake() // its time counts from when nothing is done to the cluster
	}
	switch {
	case !p.running:
		if p.again != never && m.reached(p.again) {
			m.start(p)
		}
	case p.asked && p.by == InOrder:
		if !m.over(p.since, stopWithin) {
			return
		}
		if p.Role != faults.Broker {
			m.fail(p.Name + " does not stop when it is asked to")
		}
		if !m.deserted(p) {
			m.note(history.NoteAbsent, p, "it does not stop when it is asked to")
		}
		m.end(p, Killed)
	case p.asked:
		if !m.over(p.since, actWithin) {
			return
		}
		a := m.ending(p)
		if a == nil {
			m.fail(p.Name + " was killed and does not end")
			return
		}
		m.giveUp(a, faults.ReasonNoEffect)
	case !p.ready && !p.out && m.over(p.since, readyWithin):
		if p.Role != faults.Broker {
			m.fail(p.Name + " does not begin")
			return
		}
		m.leaveOut(p, "it is not ready")
		if !m.borrowed() {
			m.end(p, Killed)
		}
	case p.ready && p.replaces != "" && m.over(p.since, readyWithin):
		m.leaveOut(p, "it has not taken the place of "+p.replaces)
	}
}
