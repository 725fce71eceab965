package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/history/random"
	"pestle/scenarios"
	"pestle/workload"
)

// Config is what a machine needs to know.
type Config struct {
	Plan scenarios.Plan
	Seed uint64 // of what the plan leaves open

	// Cannot says why the world cannot carry a fault out, in a clause, or "". The
	// run does without it. nil: it can do everything.
	Cannot func(faults.Fault) string
	// Blind says that the world does not see a broker pass a point of its code.
	Blind bool
}

// Machine is one run.
type Machine struct {
	plan   scenarios.Plan
	chance *random.Stream

	now      int64 // of the step
	fx       *Effects
	deadline int64
	stood    int64 // how long the machine did that the run is on
	boot     int64 // how long the first start took

	stages    []stage
	stage     int   // that the run is in; len(stages): it is over
	entered   int64 // awake: when that began
	phase     string
	spoke     int64 // when the harness wrote its last line
	processes []*process
	created   bool
	late      []*absent // channels whose consumers have not started
	making    *absent   // the one that is being made

	acks     int64
	consumes int64
	took     int // faults that took effect

	planned    []faults.Fault // as this world carries them out
	leave      []left         // that this world leaves out
	leftOut    []string
	chaosBegan int64             // by the plan's time
	latest     int64             // of planTime
	scheduler  *faults.Scheduler // from chaos on
	actions    []*action
	quiet      quiet
	operator   operator

	far      int64 // tries of messages that are due long after the run
	looking  bool  // a survey is under way
	survey   *history.Survey
	lookNext int64
	drain    *Emptiness // from the drain on
}

// New returns the machine of a run that has not begun.
func New(c Config) *Machine {
	m := &Machine{plan: c.Plan, chance: random.New(c.Seed, "supervisor"), processes: newCast(c.Plan), late: absentOf(c.Plan), quiet: quiet{calm: never}}
	m.programme(c)
	m.stages = m.timetable()
	m.stage = -1
	return m
}

// stage is a part of a phase. The run is in it until it is done, or its time is
// over.
type stage struct {
	phase  string      // that begins with it; "": it belongs to the one before
	skip   func() bool // it has no part in this run; nil: it has
	enter  func()      // nil: there is nothing to begin
	done   func() bool
	within int64  // 0: it has no end of its own
	late   func() // its time was over first; nil: that does not matter
}

// timetable lists the stages of a run.
func (m *Machine) timetable() []stage {
	p, late := m.plan.Phases, m.plan.Workload.ConsumeAfterChaos
	cold := func() bool { return m.acks < p.WarmUpAcks }
	all := func(role faults.Role) (enter func(), done func() bool) {
		return func() { m.startAll(role) }, func() bool { return m.settled(role) }
	}
	brokers, served := all(faults.Broker)
	consumers, reading := m.startReaders, func() bool { return m.settled(faults.Consumer) }
	producers, sending := all(faults.Producer)
	return []stage{
		{phase: history.PhaseBoot, enter: func() { brokers(); m.boot = -m.awake() }, done: served},
		{enter: m.create, done: func() bool { return m.created }, within: createWithin + fillEach*m.plan.Workload.Neighbours.Backlog, late: m.uncreated},
		{skip: func() bool { return late }, enter: consumers, done: reading},
		{enter: func() { producers(); m.schedule() }, done: sending},
		// A run that does not warm up goes on to its end, and is inconclusive.
		{phase: history.PhaseWarmUp, enter: func() { m.boot += m.awake() }, done: func() bool { return !cold() }, within: p.WarmUpWithin},
		{phase: history.PhaseChaos, skip: cold, enter: m.beginChaos, done: func() bool { return m.reached(m.chaosBegan + p.Chaos) }},
		{phase: history.PhaseHeal, skip: cold, done: func() bool { return len(m.actions) == 0 && m.attends() && served() && reading() && sending() }},
		{phase: history.PhaseDrain, skip: func() bool { return !late }, enter: consumers, done: reading},
		{phase: history.PhaseDrain, enter: m.beginDrain, done: m.drained, within: p.DrainWithin, late: m.undrained},
		{skip: func() bool { return p.Silence == 0 }, done: func() bool { return false }, within: p.Silence},
		{phase: history.PhaseVerify, enter: func() { m.endAll(false) }, done: func() bool { return m.ended(false) }},
		{skip: m.borrowed, enter: func() { m.endAll(true) }, done: func() bool { return m.ended(true) }},
	}
}

// Step takes an event, and adds to fx what a host has to do. Times never go back.
func (m *Machine) Step(now int64, ev Event, fx *Effects) {
	m.now, m.fx = now, fx
	if m.Over() {
		return
	}
	m.take(&ev)
	m.deadline = never
	if m.stage < 0 {
		m.next()
	}
	for m.tend(); !m.Over(); m.tend() {
		s := &m.stages[m.stage]
		done := s.done()
		if !done && (s.within == 0 || !m.over(m.entered, s.within)) {
			break
		}
		if !done && s.late != nil {
			s.late()
		}
		m.next()
	}
	if !m.Over() && m.now >= m.spoke+tickEvery {
		m.say(history.Event{Ev: history.Note, What: history.NoteTick})
	}
	m.reached(m.spoke + tickEvery)
}

// next goes on to the next stage that has a part in this run.
func (m *Machine) next() {
	if m.Over() {
		return
	}
	for m.stage++; m.stage < len(m.stages); m.stage++ {
		s := &m.stages[m.stage]
		if s.skip != nil && s.skip() {
			continue
		}
		if m.entered = m.awake(); s.phase != "" && s.phase != m.phase {
			m.closeWindow()
			m.enter(s.phase)
		}
		if s.enter != nil {
			s.enter()
		}
		return
	}
	m.do(Effect{Kind: Done})
}

// Over tells whether nothing more is to happen.
func (m *Machine) Over() bool { return m.stage >= len(m.stages) }

// fail ends the run for what the harness cannot do.
func (m *Machine) fail(why string) {
	if !m.Over() {
		m.stage = len(m.stages)
		m.do(Effect{Kind: Done, Text: why})
	}
}

// take notes what has happened.
func (m *Machine) take(ev *Event) {
	switch ev.Kind {
	case Ready:
		m.ready(m.process(ev.Process), ev.Text)
	case Exited:
		m.exited(m.process(ev.Process), ev.End, ev.Text)
	case Joined:
		if p := m.process(ev.Process); p.replaces != "" {
			p.replaces, p.member = "", true
		}
	case Created:
		m.boot -= ev.For
		if m.created = true; ev.Text != "" {
			m.fail(ev.Text)
		}
		m.made()
	case Operated:
		m.operated()
	case Surveyed:
		m.surveyed(ev.Survey)
	case Asked:
		m.quiet.wanted = max(m.quiet.wanted, ev.For)
	case Stood:
		m.stood += ev.For
	case Touched, Imposed, Missed, Lifted:
		m.heard(ev)
	}
}

// Observe sees a history line of any process as soon as it is written. It has no
// effects, but may bring the deadline forward.
func (m *Machine) Observe(now int64, e history.Event) {
	switch e.Ev {
	case history.Ack:
		if m.acks++; m.acks == m.plan.Phases.WarmUpAcks {
			m.deadline = now
		}
	case history.Attempt:
		if e.Defer >= workload.Far {
			m.far++
		}
	case history.Consume:
		m.consumes++
	case history.Note:
		if p := m.process(e.Src); p != nil && e.What == history.NoteStarted && p.running { // an end comes after the last line
			p.ready, m.deadline = true, now
		}
	}
	if m.drain != nil {
		m.drain.Observe(e)
	}
	if m.scheduler != nil && e.T >= m.chaosBegan && m.scheduler.Observe(m.planTime(now), e) {
		m.deadline = now
	}
}

// Point sees a broker pass a point of its code, like Observe.
func (m *Machine) Point(now int64, broker, name string) {
	if m.scheduler != nil && m.scheduler.Point(m.planTime(now), broker, name) {
		m.deadline = now
	}
}

// NextDeadline returns when the machine wants to be stepped, if nothing happens
// until then.
func (m *Machine) NextDeadline() int64 { return m.deadline }

// awake is how long the run has gone on while its machine did.
func (m *Machine) awake() int64 { return m.now - m.stood }

// reached tells whether a moment has come; one that has not is a deadline.
func (m *Machine) reached(t int64) bool {
	if t <= m.now {
		return true
	}
	m.deadline = min(m.deadline, t)
	return false
}

// over tells whether a bound has passed since a moment by awake.
func (m *Machine) over(since, within int64) bool { return m.reached(since + within + m.stood) }

func (m *Machine) do(e Effect) { m.fx.List = append(m.fx.List, e) }

// say writes a line of the harness.
func (m *Machine) say(e history.Event) {
	m.spoke = m.now
	m.do(Effect{Kind: Write, Line: e})
}

func (m *Machine) note(what string, p *process, text string) {
	m.say(history.Event{Ev: history.Note, What: what, Target: p.Name, Text: text})
}

func (m *Machine) enter(phase string) {
	m.phase = phase
	m.say(history.Event{Ev: history.Phase, What: phase})
}

// create has the topic and the channels made, all before the first message. With
// late consumers the topic keeps its messages to itself, for the first channel.
func (m *Machine) create() {
	var channels []string
	if !m.plan.Workload.ConsumeAfterChaos {
		channels = slices.DeleteFunc(channelsOf(m.plan.Workload), func(name string) bool {
			return m.plan.Workload.LateChannels && slices.ContainsFunc(m.late, func(a *absent) bool { return a.channel == name })
		})
	}
	m.do(Effect{Kind: Create, Channels: channels})
}

// uncreated notes that the target does not make them. The run goes on: clients
// may have more luck.
func (m *Machine) uncreated() {
	for _, p := range m.processes {
		if p.ready && p.Role == faults.Broker {
			m.note(history.NoteAbsent, p, "it does not make topic "+m.plan.Workload.Topic+" and its channels")
			return
		}
	}
}

// tend looks after everything that goes on beside the stages.
func (m *Machine) tend() {
	for _, p := range m.processes {
		if m.Over() {
			return
		}
		m.supervise(p)
	}
	m.bringLate()
	m.operate()
	m.act()
	m.keepQuiet()
}

// Progress is where a run is.
type Progress struct {
	Phase          string
	Acks, Consumes int64
	Faults         int // that took effect
}

// Progress returns where the run is.
func (m *Machine) Progress() Progress {
	return Progress{Phase: m.phase, Acks: m.acks, Consumes: m.consumes, Faults: m.took}
}

// WarmedUp tells whether the plan's floor of acks was reached.
func (m *Machine) WarmedUp() bool { return m.scheduler != nil }

// Faults tells what became of the plan's faults; nil when chaos never began.
func (m *Machine) Faults() []faults.Entry {
	if m.scheduler == nil {
		return nil
	}
	return m.scheduler.Entries()
}

// LeftOut says why faults of the plan were not carried out, each reason once, as
// clauses.
func (m *Machine) LeftOut() []string { return m.leftOut }
