package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/history/random"
	"pestle/internal/gap"
	"pestle/internal/runnote"
	"pestle/scenarios"
	"pestle/services/trials"
	"pestle/workload"
)

// Config configures a Machine.
type Config struct {
	Plan scenarios.Plan
	Seed uint64 // seeds the random choices that the plan leaves open, such as restart delays

	// Cannot returns a clause that explains why a fault cannot be injected in this
	// world, or "" if it can. The run skips such faults. If Cannot is nil, every fault is
	// supported.
	Cannot func(faults.Fault) string
	// Blind is true if the harness cannot see a broker reach a named point in its code.
	// Such points then cannot trigger faults.
	Blind bool
	// Administers is true if the host supports the effects Administer and Abandon.
	Administers bool
	// RealTime is true unless the run is simulated. A slow boot then shows a slow machine, on
	// which the checker allows more time for a recovery.
	RealTime bool
	// SlowStarts is true if a process takes much longer to start than the plan allows for, as a
	// container does. A timed fault then waits until some broker serves, and a stop until its target is ready.
	SlowStarts bool
	// KeepsFinished is true if the topic retains the messages that all channels have finished.
	KeepsFinished bool
	// StartsAfter lists, by process, the processes that must be ready before its first start. If it is
	// nil, the programs of an application start one after another.
	StartsAfter map[string][]string
	// UndoesDirectories reports whether a power loss can undo unsynced changes of directories in
	// this world. If it is nil, none can.
	UndoesDirectories func(faults.Fault) bool
}

// Machine is the state machine of one run.
type Machine struct {
	plan scenarios.Plan
	rng  *random.Stream

	now      int64 // time of the current step
	fx       *Effects
	deadline int64
	stalled  int64 // total time for which the host machine was stalled
	boot     int64 // duration of the boot phase

	stages    []stage
	stage     int   // index of the current stage; len(stages) once the run is over
	entered   int64 // when the current stage started, not counting machine stalls
	phase     string
	lastWrite int64 // when the harness wrote its last history line
	processes []*process
	created   bool
	late      []*lateChannel // channels whose consumers have not started
	creating  *lateChannel   // the channel that is being created for delayed consumers, or nil

	acks      int64
	consumes  int64
	effective int // number of faults that took effect

	undoesDirectories func(faults.Fault) bool // see Config

	planned    []faults.Fault    // the plan's faults, adapted to this world
	skipped    []skippedFault    // faults that cannot be injected in this world
	gaps       []gap.Gap         // the parts of the plan that the run could not carry out
	chaosBegan int64             // start of the chaos phase; moved forward to delay the rest of the plan
	latest     int64             // latest time in the chaos phase reached so far
	scheduler  *faults.Scheduler // nil until the chaos phase starts
	actions    []*action
	quiet      quiet
	waits      waits
	episodes   episodes
	operator   operator
	admin      administration
	commands   commands
	watchdog   watchdog
	reboot     reboot
	replicas   replicaReading
	broken     bool  // the host has reported the event Broken
	abandoned  bool  // the run has given up on a broker
	outage     delay // the host has reported the event Down, and the brokers have not served since
	servedAt   int64 // when the latest ack or delivery was observed
	lossSearch lossSearch

	hasFilePoints bool // a fault of the plan waits for a file operation
	filePoints    []string
	leaders       faults.Cluster // as of the latest status poll

	service      service
	serviceState serviceState
	inWindow     int64 // the service's number of effects when the open quiet window began

	operation    *operation // the operator procedure in progress, such as an upgrade, or nil
	stops        int        // number of faults that the plan does not list, such as the stops of a rolling restart
	resizes      bool       // the plan adds or removes brokers
	finalized    bool       // the cluster's feature level has been raised
	spareProgram string     // binary that newly added brokers run

	far      int64 // number of publish attempts for messages deferred until long after the run
	polling  bool  // a status poll is in flight
	slowPoll bool  // Event.Slow of the latest status poll
	survey   *history.Survey
	nextPoll int64
	drain    *Emptiness // nil until the drain starts
	fresh    freshConsumers
}

// New returns the Machine for a run. The first call of Step starts the run.
func New(c Config) *Machine {
	m := &Machine{plan: c.Plan, rng: random.New(c.Seed, "supervisor"), processes: newProcesses(c.Plan), late: lateChannelsOf(c.Plan), quiet: quiet{faultFreeSince: never, realTime: c.RealTime}}
	m.resizes, m.spareProgram = faults.Resizes(c.Plan.Faults), firstRelease(c.Plan.Target)
	m.admin = administration{enabled: c.Administers, replicas: c.Plan.Target.Replicas()}
	m.undoesDirectories = c.UndoesDirectories
	m.reboot.allowed = c.RealTime && !m.externalBrokers() && c.Plan.Target.Size() > 1
	m.replicas = newReplicaReading(c)
	m.episodes = newEpisodes(c.Plan)
	m.lossSearch = newLossSearch(c)
	m.fresh = newFreshConsumers(c)
	m.waits.slowStarts = c.SlowStarts
	m.serviceState = serviceState{demands: c.Plan.Demands(), hostLimits: c.StartsAfter != nil}
	m.adaptFaults(c)
	m.hasFilePoints = slices.ContainsFunc(m.planned, faults.Fault.AtFilePoint)
	m.watchdog.longest = longestFault(m.planned)
	m.service = trials.NewTest(c.Plan.Service(), c.StartsAfter, serviceRun{m})
	m.stages = m.timetable()
	m.stage = -1
	return m
}

// stage is one step of a phase. The run stays in a stage until the stage is done or times
// out.
type stage struct {
	phase     string      // phase that starts with this stage; "" continues the previous phase
	skip      func() bool // reports whether this run skips the stage; may be nil
	enter     func()      // called when the stage starts; may be nil
	done      func() bool
	timeout   int64  // timeout in ns; 0 means none
	onTimeout func() // called if the stage times out; may be nil
	awaits    string // for Progress.Waiting, what a stage with a timeout waits for; "" if its length is no news
}

// timetable lists the stages of a run.
func (m *Machine) timetable() []stage {
	p, late := m.plan.Phases, m.plan.Workload.ConsumeAfterChaos
	cold := func() bool { return m.acks < p.WarmUpAcks || m.service.State().AwaitsFirstEffect }
	service := m.service.Stages(cold)
	all := func(role faults.Role) (enter func(), done func() bool) {
		return func() { m.startAll(role) }, func() bool { return m.settled(role) }
	}
	brokers, served := all(faults.Broker)
	consumers, reading := m.startReaders, func() bool { return m.settled(faults.Consumer) }
	producers, sending := all(faults.Producer)
	boot := func() {
		brokers()
		m.startAll(faults.Service)
		m.boot, m.reboot.began = -m.activeTime(), m.activeTime()
	}
	return slices.Concat([]stage{
		{phase: history.PhaseBoot, enter: boot, done: m.rebooted},
	}, stagesOf(service.BeforeTopics), m.createStages(), []stage{
		{skip: func() bool { return late }, enter: consumers, done: reading},
	}, stagesOf(service.BeforeProducers), []stage{
		{enter: func() { producers(); m.scheduleLate() }, done: sending},
		m.warmUpStage(service.WarmUp),
	}, stagesOf(service.BeforeChaos), []stage{
		m.chaosStage(service.Chaos, cold),
	}, stagesOf(service.AfterChaos), []stage{
		{phase: history.PhaseHeal, skip: cold, done: func() bool {
			return len(m.actions) == 0 && m.operation == nil && m.operatorIdle() && served() && reading() && sending()
		}},
		m.finalAudit(),
	}, stagesOf(service.AfterHeal), []stage{
		m.backlogStage(),
		m.replicasStage(),
		// A built-in client creates its channel when it subscribes. A client program relies on Pestle.
		{
			phase: history.PhaseDrain, skip: func() bool { return !late || !m.plan.HasClientProgram() },
			enter: m.createChannels, done: func() bool { return m.created }, timeout: createWithin, onTimeout: m.createTimedOut,
		},
		{phase: history.PhaseDrain, skip: func() bool { return !late }, enter: consumers, done: reading},
		{phase: history.PhaseDrain, enter: m.beginDrain, done: m.drained, timeout: p.DrainWithin, onTimeout: m.drainTimedOut},
		m.freshConsumersStage(),
	}, stagesOf(service.AfterDrain), []stage{
		{skip: func() bool { return p.Silence == 0 }, done: func() bool { return false }, timeout: p.Silence},
		{phase: history.PhaseVerify, enter: m.beginVerify, done: func() bool { return m.ended(false) }},
	}, stagesOf(service.BeforeShutdown), []stage{
		{skip: m.externalBrokers, enter: func() { m.endAll(true) }, done: func() bool { return m.ended(true) }},
	})
}

// beginVerify stops the clients. If the brokers are down, no orderly end could show anything.
func (m *Machine) beginVerify() {
	if m.outage.overdue {
		m.endDown()
		return
	}
	m.endAll(false)
}

// Step processes an event and appends the resulting effects to fx. The time now must never
// decrease.
func (m *Machine) Step(now int64, ev Event, fx *Effects) {
	m.now, m.fx = now, fx
	if m.Over() {
		return
	}
	m.holdPlanForService()
	m.handleEvent(&ev)
	m.deadline = never
	if m.stage < 0 {
		m.nextStage()
	}
	for m.advance(); !m.Over(); m.advance() {
		if m.endWithoutMajority(); m.Over() {
			break
		}
		m.endIfDown()
		if m.Over() {
			break
		}
		s := &m.stages[m.stage]
		done := s.done()
		if !done && (s.timeout == 0 || !m.timedOut(m.entered, s.timeout)) {
			break
		}
		if !done && s.onTimeout != nil {
			s.onTimeout()
		}
		m.nextStage()
	}
	m.endIfStuck()
	if !m.Over() && m.now >= m.lastWrite+tickEvery {
		m.record(history.Event{Ev: history.Note, What: history.NoteTick})
	}
	m.reached(m.lastWrite + tickEvery)
}

// nextStage enters the next stage that is not skipped, or ends the run after the last
// stage.
func (m *Machine) nextStage() {
	if m.Over() {
		return
	}
	for m.stage++; m.stage < len(m.stages); m.stage++ {
		s := &m.stages[m.stage]
		if s.skip != nil && s.skip() {
			continue
		}
		m.madeProgress()
		if m.entered = m.activeTime(); s.phase != "" && s.phase != m.phase {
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

// Over reports whether the run has ended.
func (m *Machine) Over() bool { return m.stage >= len(m.stages) }

// fail ends the run with a harness error.
func (m *Machine) fail(why string) {
	if !m.Over() {
		m.stage = len(m.stages)
		m.do(Effect{Kind: Done, Text: why})
	}
}

// handleEvent updates the machine's state with an event from the host.
func (m *Machine) handleEvent(ev *Event) {
	switch ev.Kind {
	case Ready:
		m.ready(m.process(ev.Process), ev.Text)
	case Exited:
		m.exited(m.process(ev.Process), ev.End, ev.Text)
	case Joined:
		if p := m.process(ev.Process); p.replaces != "" {
			m.process(p.replaces).voter = false
			p.replaces, p.member, p.voter = "", true, true
			m.requestAudit()
		}
	case Created:
		m.boot -= ev.For
		if m.created = true; ev.Text != "" {
			m.fail(ev.Text)
		}
		m.lateChannelCreated()
	case Accepted, Reconfigured, Declined, Progressed:
		m.handleChangeEvent(ev)
	case Operated:
		m.operated()
	case Surveyed:
		m.slowPoll = ev.Slow
		m.leaders = faults.Cluster{Leader: ev.Survey.Leader, Metadata: ev.Survey.Metadata}
		m.handleStatus(ev.Survey)
	case Calling:
		m.handleCall(ev.Process, ev.Text)
	case Asked:
		m.quiet.wanted, m.watchdog.longest = max(m.quiet.wanted, ev.For), max(m.watchdog.longest, ev.For)
	case Overdue:
		m.process(ev.Process).delay.begin(m.activeTime())
	case Down:
		m.brokersAreDown()
	case NotDown:
		m.endOutage(m.now)
	case LossFound:
		m.lossSearch.found = ev.Text
	case Broken:
		m.broken = true
	case Owed:
		m.episodes.current.settling.isOwed = m.episodes.current.settling.begun
	case Unserved:
		m.episodes.current.failover.overdue = true
	case Stranded:
		m.episodes.stranded = true
	case EffectsSettled:
		m.service.EffectsSettled(ev.Slow)
	case ReplicasRead:
		m.replicasRead(ev)
	case Stood:
		m.stalled += ev.For
	case MemoryLimited:
		m.episodes.memoryIsLimited = true
	case MemoryFilled:
		m.episodes.current.memory.isFull = true
	case MemoryRestored:
		m.episodes.current.memory.isRestored = true
	case LeaderMoved:
		m.episodes.current.repair.isMoving = false
	case Touched, Imposed, Missed, Lifted, Received:
		m.handleFaultEvent(ev)
	}
}

// Observe passes a history event of any process to the state machine as soon as it is
// written. It issues no commands, but may make NextDeadline earlier.
func (m *Machine) Observe(now int64, e history.Event) {
	switch e.Ev {
	case history.Ack:
		m.served(now)
		if m.acks++; m.acks == m.plan.Phases.WarmUpAcks {
			m.deadline = now
		}
	case history.Attempt:
		if e.Defer >= workload.Far {
			m.far++
		}
	case history.Consume:
		m.served(now)
		m.consumes++
	case history.Note:
		if p := m.process(e.Src); p != nil && e.What == history.NoteStarted && p.running { // a process's exit is always reported after its last line
			p.ready, m.deadline = true, now
		}
	}
	if m.serviceState.demands.HasService {
		m.observeForService(now, e)
	}
	m.replicas.observe(&e)
	m.episodes.messages.Observe(&e)
	m.countHealthyAcks(&e)
	m.episodes.current.failover.watch.Observe(&e)
	m.fresh.observe(&e)
	if m.drain != nil {
		m.drain.Observe(e)
		if m.plan.Target.Absent() && m.phase == history.PhaseDrain && m.drain.Done() { // no status poll causes a step
			m.deadline = now
		}
	}
	if m.scheduler != nil && e.T >= m.chaosBegan && m.scheduler.Observe(m.planTime(now), e) {
		m.deadline = now
	}
}

// Point records that a broker passed the named point in its code. Like Observe, it may make
// NextDeadline earlier.
func (m *Machine) Point(now int64, broker, name string) {
	if m.scheduler != nil && m.scheduler.Point(m.planTime(now), broker, name) {
		m.deadline = now
	}
}

// SetClock says how much idle time has been skipped so far, and whether more can be.
func (m *Machine) SetClock(skipped int64, skips bool) {
	m.serviceState.skipped = skipped
	m.serviceState.skips = skips
}

// NextDeadline returns the time at which Step must be called if no event arrives earlier.
func (m *Machine) NextDeadline() int64 { return m.deadline }

// activeTime returns the current time minus the time for which the host machine was
// stalled. It can go back, because a stall is reported only after its end.
func (m *Machine) activeTime() int64 { return m.now - m.stalled }

// reached reports whether time t has come. If not, it schedules a step for t at the latest.
func (m *Machine) reached(t int64) bool {
	if t <= m.now {
		return true
	}
	m.deadline = min(m.deadline, t)
	return false
}

// timedOut reports whether a timeout has expired. Stalls of the host machine do not count,
// so the start time must come from Machine.activeTime.
func (m *Machine) timedOut(since, within int64) bool { return m.reached(since + within + m.stalled) }

func (m *Machine) do(e Effect) {
	e.Down = m.outage.overdue
	m.fx.List = append(m.fx.List, e)
}

// record appends a line to the harness's history.
func (m *Machine) record(e history.Event) {
	m.lastWrite = m.now
	runnote.ClampDuration(&e) // activeTime can go back
	m.do(Effect{Kind: Write, Line: e})
}

func (m *Machine) note(what string, p *process, text string) {
	m.record(history.Event{Ev: history.Note, What: what, Target: p.Name, Text: text})
}

func (m *Machine) enter(phase string) {
	m.phase = phase
	m.record(history.Event{Ev: history.Phase, What: phase})
}

// create asks the host to create the topic, and the channels that exist before the first
// message is sent. If consumers start only after the chaos phase, there are none. The topic
// then keeps its messages until a channel exists, as in NSQ.
func (m *Machine) create() {
	m.announceKeeping()
	m.do(Effect{Kind: Create, Channels: m.replicas.withUnread(slices.DeleteFunc(m.plan.Workload.Channels(), m.awaitsCreation))})
}

// createChannels is like create, for the channels that did not exist during the chaos phase.
func (m *Machine) createChannels() {
	m.created = false
	m.create()
}

// createTimedOut records that the target did not create the topic and its channels. The run
// continues, because the clients may still succeed.
func (m *Machine) createTimedOut() {
	for _, p := range m.processes {
		if p.ready && p.Role == faults.Broker {
			m.note(history.NoteAbsent, p, "it did not create topic "+m.plan.Workload.Topic+" and its channels")
			return
		}
	}
}

// advance runs the work that is independent of the stages: process supervision, late
// consumers, admin operations, faults and quiet (fault-free) windows.
func (m *Machine) advance() {
	for _, p := range m.processes {
		if m.Over() {
			return
		}
		m.releaseStop(p)
		m.supervise(p)
	}
	m.startDueConsumers()
	m.advanceEpisode()
	m.holdPlan()
	m.holdBackQuiet()
	m.operate()
	m.advanceFaults()
	m.watchFilePoints()
	m.advanceService()
	m.advanceOperation()
	m.advanceAudit()
	m.keepQuiet()
}

// Progress is a snapshot of a run's phase and counters.
type Progress struct {
	Phase          string
	Acks, Consumes int64
	Faults         int    // number of faults that took effect
	Waiting        string // description of a long wait, such as "broker-1 to become ready"; "" if there is none
	Trial          string // description of the standard fault in progress, or ""
	TrialsLeft     int    // number of standard faults that are expected to follow it
	Episode        string // description of the episode in progress, such as "episode 3 of 30: …", or ""
	Wait           Wait   // the long wait of the standard faults, once it has lasted a minute; zero if there is none
	Activity       string // description of the current activity, for when no other field says more
}

// Wait describes a long wait of the standard faults.
type Wait = trials.Wait

// Progress returns the run's current phase and counters.
func (m *Machine) Progress() Progress {
	trial, left, wait := m.service.Progress()
	return Progress{
		Phase: m.phase, Acks: m.acks, Consumes: m.consumes, Faults: m.effective, Waiting: m.waiting(), Episode: m.describeEpisode(),
		Trial: trial, TrialsLeft: left, Wait: wait,
		Activity: m.activity(),
	}
}

// WarmedUp reports whether the run reached the number of acks that the plan requires for
// warm-up.
func (m *Machine) WarmedUp() bool { return m.scheduler != nil }

// Faults returns the outcome of each planned fault, or nil if the chaos phase never
// started.
func (m *Machine) Faults() []faults.Entry {
	if m.scheduler == nil {
		return nil
	}
	return m.serviceState.complete(m.scheduler.Entries())
}

// Gaps returns the planned faults that were skipped, and the phases if the run was cut short.
func (m *Machine) Gaps() []gap.Gap { return m.gaps }

// LeftOut returns the reason of each of Gaps, as a clause.
func (m *Machine) LeftOut() []string { return gap.Reasons(m.gaps) }

// noteSkipped records why the run could not carry out a part of its plan.
func (m *Machine) noteSkipped(clause string) { m.gaps = gap.Add(m.gaps, gap.Skip(clause)) }
