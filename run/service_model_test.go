package run

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/scenarios"
	"pestle/services"
	"pestle/services/trials"
)

// serviceModel is a host in virtual time, with one broker and an application. Each instance
// takes one input from a shared queue at a time.
type serviceModel struct {
	steps         []string // "store" is the effect, and "ack" removes the input from the broker
	instances     int
	startup       int64
	untraced      bool
	hangs         []string // the instances that never reconnect
	standby       bool     // only the oldest instance gets inputs
	useless       string   // an instance that never takes an input
	locked        bool     // an instance never works again after a kill
	crashes       bool     // an instance exits at each start after a kill
	dropsAfter    int64    // a child makes the steps, and its parent acknowledges its input this long after its death
	named         bool     // each instance is a program with its own name
	unseen        string   // a step that the tracer does not see
	timer         bool     // another thread acknowledges an input that has been held for 5 s
	oneThread     bool     // the tracer sees that one thread makes all steps
	tcp           bool     // each step is a request over TCP
	request       []string // consecutive steps that are the writes of one request over TCP
	lease         int64    // time after which the input of a killed instance is delivered again
	needsInput    bool     // that input is delivered again only when a new one is sent
	freedByOutage bool     // a restart of the queue ends all leases
	deadLetters   bool     // the scenario lists each missing input as a dead letter
	givesUpAfter  int64    // an instance never reconnects after an outage of this length, unless that is 0
	clock         modelClock
	abrupt        bool     // a graceful stop drops the input in progress
	slow          int64    // the time between the delivery of an input and its steps
	pollEvery     int64    // inputs are delivered only at multiples of this time, unless it is 0
	single        bool     // a further instance exits at its start
	displaced     bool     // a further instance makes the others stop working, until they are restarted
	exitsIfWorn   bool     // an instance that has lived through one outage exits after the next
	seed          uint64   // added to the plan's seed
	leasedExits   int      // for this many times, a malformed input ends an instance and returns after the lease
	poisoned      bool     // an instance exits when it gets a malformed input
	relapses      string   // an instance that exits whenever it runs, once a malformed input has been sent
	forgetful     bool     // the queue loses its inputs when its process is killed
	queueStore    string   // "disk" or "memory" if the run has no broker, and a store is the queue
	starved       int64    // the part of each second for which an instance that hangs waits for a CPU
	peers         []string // the peers that the tracer reports
	promises      map[string][]string
	calls         *callModel // nil if no step is a call

	invariant modelInvariant // nil if the plan has none

	batches *batchModel // nil if an instance takes one input at a time
	retries *retryModel // nil if no call fails for each attempt
	store   *storeModel // nil if no effect ever disappears
	dedup   *dedupModel // nil if each delivery has an effect

	evidence *evidenceModel // nil if the host sees only the backlog

	listsLateAfter int64 // if it is not 0, a further effect of the check's input is found this long after each recovery

	t        *testing.T
	m        *Machine
	now      int64
	events   []Event
	lines    []history.Event
	observed int
	up       []*modelInstance // oldest first
	queue    []string
	spool    []string
	sent     int
	turn     int
	away     bool // the broker is down
	draining bool
	armed    string
	passes   int // the number of inputs for which an instance may make the armed step
	settleAt int64
	killed   []string
	dropped  int // inputs that a graceful stop has dropped
	wasted   int // kills of an instance that was starting

	malformed  bool // a malformed input has been sent
	cutOff     bool // the instances cannot reach the queue
	awaySince  int64
	leased     []leasedInput
	everLeased []string
	cuts       []string // the long waits that were ended early
	waits      []Wait   // the long waits that the progress has named
	listsAt    int64    // see listsLateAfter
}

// modelClock says how much of the model's time is skipped.
type modelClock uint8

const (
	noClock modelClock = iota
	allSkipped
	neverIdle   // the run has a clock, but some process never sleeps
	idleAtFirst // only the first seconds are skipped
	slowsDown   // after 35 minutes, only half of the time is skipped
)

type leasedInput struct {
	id    string
	until int64
}

type modelInstance struct {
	name                string
	readyAt, heldAt     int64
	busyUntil           int64
	orphan              string // the input of a child that has been killed
	dropAt              int64
	paused, hung, acked bool
	worn                bool
	input               string
	next                int
	made                int      // how often it has made the armed step
	batch               []string // the inputs that it has taken, and that follow the current one
	isNew               bool     // the input had no effect when the instance took it
}

const (
	modelTick = 10 * millisecond
	poison    = "poison" // the entry of the queue for a malformed input
)

// queueProcess returns the name of the process that holds the queue.
func (s *serviceModel) queueProcess() string {
	if s.queueStore != "" {
		return "application-queue-1"
	}
	return "broker-1"
}

// run executes the given faults or, without any, the standard faults.
func (s *serviceModel) run(t *testing.T, standard *scenarios.Standard, listed ...faults.Fault) checker.Verdict {
	t.Helper()
	plan := planOf(listed...)
	plan.Target.Nodes, plan.Workload.Consumers, plan.Phases.Quiet, plan.Standard = 1, nil, nil, standard
	plan.Phases.WarmUpWithin, plan.Phases.Recovery = minute, 4*second
	plan.Workload.Application = &scenarios.Application{Command: []string{"service"}, Instances: max(s.instances, 1), Guarantee: history.EffectsAtLeastOnce}
	if a := plan.Workload.Application; s.named {
		a.Processes = []services.Service{{Name: "other", Command: a.Command, Instances: 1}}
	}
	a := plan.Workload.Application
	plan.Seed += s.seed
	a.Promises = s.promises
	s.dedup.declare(&plan)
	s.evidence.declare(a)
	if s.invariant != nil {
		a.Invariant = []string{"check"}
	}
	if s.queueStore != "" {
		plan.Target = scenarios.Target{Kind: "none"}
		a.Send = &services.Send{Command: []string{"send"}}
		a.Processes = []services.Service{{Name: "queue", Store: true, Instances: 1, InMemory: s.queueStore == "memory"}}
	}
	s.t, s.m, s.settleAt = t, New(Config{Plan: plan, RealTime: true}), never
	s.note(history.Event{What: history.NoteApplication, Text: a.Guarantee})
	for _, class := range appnote.Classes() {
		s.note(history.AppNote(appnote.Promised{Class: class, Promises: strings.Join(plan.Service().PromisesFor(class), " ")}))
	}
	for s.now = modelTick; !s.m.Over(); s.now += modelTick {
		if s.now > 8*60*minute {
			t.Fatalf("the run does not end: %+v", s.m.Progress())
		}
		s.tick()
	}
	return s.verdictOn(s.lines)
}

// verdictOn checks the history, or its beginning.
func (s *serviceModel) verdictOn(lines []history.Event) checker.Verdict {
	check := checker.New(checker.Config{Producers: []string{"producer-1"}, Recovery: s.m.plan.Phases.Recovery})
	seq := map[string]uint64{}
	for i, e := range lines {
		seq[e.Src]++
		e.T, e.Seq = e.T+int64(i), seq[e.Src]
		if err := check.Observe(&e); err != nil {
			s.t.Fatal(err)
		}
	}
	return check.Verdict()
}

func (s *serviceModel) tick() {
	if s.now%(100*millisecond) == 0 && s.m.phase != history.PhaseBoot {
		if s.note(history.Event{What: history.NoteEffectsRead}); s.m.plan.Standard == nil && !s.draining {
			s.send()
		}
	}
	if s.starved > 0 && s.now%second == 0 && slices.ContainsFunc(s.up, func(in *modelInstance) bool { return in.hung }) {
		s.note(history.AppNote(appnote.Starved{Instance: "application-1", For: s.starved / 2})) // the notes of processes overlap
		s.note(history.AppNote(appnote.Starved{Instance: "application-1", For: s.starved}))
	}
	if s.calls != nil && s.now >= s.calls.until {
		s.endCall()
	}
	for _, in := range slices.Clone(s.up) {
		s.work(in)
	}
	for len(s.leased) > 0 && s.leased[0].until <= s.now && (!s.needsInput || len(s.queue) > 0) {
		s.queue = append(s.queue, s.leased[0].id)
		s.leased = s.leased[1:]
	}
	s.retries.tick(s)
	s.store.tick(s)
	s.evidence.tick(s)
	if s.now == s.listsAt {
		s.note(history.Event{What: history.NoteEffect, ID: "producer-1-" + strconv.Itoa(s.sent)})
	}
	if s.now%(10*second) == 0 {
		s.noteWait()
	}
	s.deliver()
	if s.now >= s.settleAt {
		s.settleAt = s.now + second
		s.events = append(s.events, Event{Kind: EffectsSettled, Slow: len(s.leased) > 0 || s.evidence != nil && len(s.m.Inputs().Awaited()) > 0})
	}
	skipped := int64(0)
	switch s.clock {
	case allSkipped:
		skipped = s.now
	case slowsDown:
		skipped = s.now - max(s.now-35*minute, 0)/2
	case idleAtFirst:
		skipped = min(s.now, 5*second)
	}
	s.m.SetClock(skipped, s.clock != noClock)
	for ; s.observed < len(s.lines); s.observed++ {
		s.m.Observe(s.now, s.lines[s.observed])
	}
	due := s.events
	if s.events = nil; due == nil && s.now >= s.m.NextDeadline() {
		due = []Event{{}}
	}
	for _, ev := range due {
		var fx Effects
		s.m.Step(s.now, ev, &fx)
		for _, e := range fx.List {
			s.execute(e)
		}
	}
}

func (s *serviceModel) noteWait() {
	w := s.m.Progress().Wait
	isNew := w.For != "" && !slices.ContainsFunc(s.waits, func(o Wait) bool { return o.Began == w.Began })
	if isNew {
		s.waits = append(s.waits, w)
	}
}

func (s *serviceModel) write(src string, e history.Event) {
	e.T, e.Src = s.now, src
	s.lines = append(s.lines, e)
}

func (s *serviceModel) note(e history.Event) {
	e.Ev = history.Note
	s.write(scenarios.Harness, e)
}

// attempt begins the first send of a new input.
func (s *serviceModel) attempt() (id string) {
	s.sent++
	id = "producer-1-" + strconv.Itoa(s.sent)
	s.write("producer-1", history.Event{Ev: history.Attempt, ID: id, Try: 1, Topic: "orders"})
	return id
}

func (s *serviceModel) send() (id string) {
	id = s.attempt()
	outcome := history.Fail
	if !s.away {
		outcome, s.queue = history.Ack, append(s.queue, id)
	}
	s.write("producer-1", history.Event{Ev: outcome, ID: id, Try: 1, Topic: "orders"})
	return id
}

func (s *serviceModel) deliver() {
	if s.pollEvery > 0 && s.now%s.pollEvery != 0 {
		return
	}
	for range s.up {
		if s.away || s.cutOff || len(s.queue) == 0 && s.batches == nil {
			return
		}
		s.turn++
		in := s.up[s.turn%len(s.up)]
		if in.input != "" || in.paused || in.hung || s.now < in.readyAt || s.standby && in != s.up[0] || in.name == s.useless {
			continue
		}
		in.busyUntil = s.now + s.slow
		in.input = s.take(in)
		in.next = 0
		in.acked = false
		if in.input == "" {
			continue
		}
		in.isNew = s.dedup.isNew(in.input)
		if !s.untraced && in.input != poison {
			s.note(history.Event{What: history.NoteAppHandled, Target: in.name, ID: in.input})
		}
	}
}

// work makes all steps at once, so that only the tracer can come between them.
func (s *serviceModel) work(in *modelInstance) {
	if s.malformed && in.name == s.relapses && in.input == "" {
		s.exit(in.name, ByItself)
		return
	}
	if s.timer && in.heldAt > 0 && s.now == in.heldAt+5*second {
		in.acked = true
		s.note(history.Event{What: history.NoteAppOvertaken})
	}
	if s.now >= in.dropAt {
		in.orphan = ""
	}
	if in.input == poison {
		in.input = ""
		s.batches.fail(in)
		if s.poisoned {
			s.queue = slices.Insert(s.queue, 0, poison)
			s.exit(in.name, ByItself)
		}
		if s.leasedExits > 0 {
			s.leasedExits--
			s.leased = append(s.leased, leasedInput{poison, s.now + s.lease})
			s.exit(in.name, ByItself)
		}
	}
	for in.input != "" && !in.paused && in.heldAt == 0 && s.now >= in.busyUntil {
		if s.steps[in.next] == s.armed && in.made == s.passes {
			s.note(history.Event{What: history.NoteAppHeld, Target: in.name, ID: in.input})
			s.armed, in.heldAt = "", s.now
			return
		}
		if s.steps[in.next] == s.armed {
			in.made++
		}
		if s.retries.fails(s, in) {
			return
		}
		s.step(in)
	}
}

func (s *serviceModel) step(in *modelInstance) {
	switch s.steps[in.next] {
	case "store":
		if s.dedup.stores(in) {
			s.note(history.Event{What: history.NoteEffect, ID: in.input})
		}
	case "ack":
		in.acked = true
	}
	if in.next++; in.next == len(s.steps) {
		in.input = ""
	}
}

func (s *serviceModel) execute(e Effect) {
	answer := func(kind EventKind) {
		s.events = append(s.events, Event{Kind: kind, Process: e.Process + e.Fault.Target, Ref: e.Fault.Ref})
	}
	switch e.Kind {
	case Write:
		if e.Line.What == history.PhaseVerify {
			s.note(history.Event{What: history.NoteEffectsFinal})
		}
		if e.Line.What == history.NoteAppRecovered && s.listsLateAfter > 0 {
			s.listsAt = s.now + s.listsLateAfter
		}
		if e.Line.What != history.NoteTick {
			s.write(scenarios.Harness, e.Line)
		}
	case Start:
		if s.crashes && slices.Contains(s.killed, e.Process) || s.single && s.m.process(e.Process).Spare {
			s.exit(e.Process, Crashed)
			return
		}
		for _, in := range s.up {
			in.hung = in.hung || s.displaced && s.m.process(e.Process).Spare
		}
		if role, _ := faults.RoleOf(e.Process); role == faults.Application && e.Process != s.queueProcess() {
			s.note(history.Event{What: history.NoteAppStarted, Target: e.Process})
			s.queue = append(s.queue, s.spool...)
			s.spool = nil
			s.up = append(s.up, &modelInstance{name: e.Process, readyAt: s.now + s.startup, hung: s.locked && slices.Contains(s.killed, e.Process)})
		}
		if s.away && s.givesUpAfter > 0 && s.now-s.awaySince >= s.givesUpAfter {
			for _, in := range s.up {
				in.hung = true
			}
		}
		if s.away && s.exitsIfWorn && e.Process == s.queueProcess() {
			s.endWornInstances()
		}
		s.away = s.away && e.Process != s.queueProcess()
		answer(Ready)
	case Stop:
		s.exit(e.Process, InOrder)
	case Impose, Lift:
		if answer(Touched); e.Fault.Kind != faults.Pause {
			s.exit(e.Fault.Target, map[faults.Kind]End{faults.Kill: Killed, faults.Stop: InOrder}[e.Fault.Kind])
			return
		}
		for _, in := range s.up {
			if in.name == e.Fault.Target {
				in.paused = e.Kind == Impose
			}
		}
		answer(map[EffectKind]EventKind{Impose: Imposed, Lift: Lifted}[e.Kind])
	case Create:
		answer(Created)
	case Look:
		answer(Surveyed)
	case Drain:
		s.draining = true
		s.write("producer-1", history.Event{Ev: history.Note, What: history.NoteSentinel, ID: s.send()})
	case AwaitEffects:
		s.settleAt = min(s.settleAt, s.now+s.m.plan.Phases.DrainWithin)
	case Instruct:
		s.instruct(e.Command)
	case Done:
		if e.Text != "" {
			s.t.Fatal(e.Text)
		}
	}
}

func (s *serviceModel) endWornInstances() {
	for _, in := range slices.Clone(s.up) {
		if in.worn {
			s.exit(in.name, ByItself)
		}
		in.worn = true
	}
}

func (s *serviceModel) exit(process string, how End) {
	s.events, s.away = append(s.events, Event{Kind: Exited, Process: process, End: how}), s.away || process == s.queueProcess()
	if process == s.queueProcess() {
		s.awaySince = s.now
	}
	if process == s.queueProcess() && s.freedByOutage {
		for i := range s.leased {
			s.leased[i].until = s.now
		}
	}
	if process == s.queueProcess() && s.forgetful && how == Killed {
		s.queue = nil
	}
	if how == Killed {
		s.killed = append(s.killed, process)
	}
	s.up = slices.DeleteFunc(s.up, func(in *modelInstance) bool {
		in.hung = in.hung || s.away && slices.Contains(s.hangs, in.name)
		for in.name == process && in.input != "" && how == InOrder && !s.abrupt {
			s.step(in)
		}
		if in.name == process && in.input != "" && !in.acked && how != InOrder {
			s.everLeased = append(s.everLeased, in.input)
			s.leased = append(s.leased, leasedInput{in.input, s.now + s.lease})
		}
		if in.name == process && in.input != "" && how == InOrder && !s.draining {
			s.dropped++
		}
		if in.name == process && !s.batches.losesRest(how) {
			s.queue = append(s.queue, in.batch...)
		}
		if in.name == process && in.orphan != "" {
			s.queue = append(s.queue, in.orphan)
		}
		if in.name == process && how == Killed && s.now < in.readyAt {
			s.wasted++
		}
		return in.name == process
	})
}

func (s *serviceModel) instruct(c *trials.Command) {
	switch c.Kind {
	case trials.Send:
		for range c.Count {
			s.send()
		}
	case trials.Learn:
		number := 0
		for i, name := range s.steps {
			if !s.untraced && name != s.unseen {
				number++
				step := appnote.Step{Number: number, Key: name, Name: "the " + name, Sample: name, Continues: s.oneThread && i > 0, Child: s.dropsAfter > 0}
				if s.tcp {
					step.Medium = appnote.TCPConnection
				}
				if s.calls != nil && name == "store" {
					step.Medium = appnote.HTTPRequest
				}
				if part := slices.Index(s.request, name); part >= 0 {
					step.Medium = appnote.TCPConnection
					step.SameCall = part > 0
				}
				s.note(history.AppNote(step))
			}
		}
		for _, name := range s.peers {
			s.note(history.AppNote(appnote.Peer{Name: name, Key: name}))
		}
		s.note(history.Event{What: history.NoteAppLearned})
	case trials.FailCall:
		s.failCall(c)
	case trials.Restore:
		s.endCall()
	case trials.FailPeer:
		s.cutOff = true
		s.awaySince = s.now
		s.note(history.AppNote(appnote.Impaired{Instance: "application-1", Count: 1}))
	case trials.EndFailure:
		s.cutOff = false
		for _, in := range s.up {
			in.hung = in.hung || s.givesUpAfter > 0 && s.now-s.awaySince >= s.givesUpAfter
		}
		s.note(history.AppNote(appnote.Restored{Instance: "application-1"}))
	case trials.SendMalformed:
		s.malformed = true
		s.queue = append(s.queue, poison)
		s.write("producer-1", history.AppNote(appnote.SentMalformed{Outcome: string(history.Ack)}))
	case trials.ResumeInputs:
		s.settleAt = never
	case trials.Assess:
		s.note(history.AppNote(s.outlook()))
	case trials.ReadInvariant:
		s.note(history.AppNote(s.invariant(s)))
	case trials.CutWait:
		s.cuts = append(s.cuts, c.Name)
		s.note(history.AppNote(appnote.WaitCut{Wait: appnote.Wait(c.Name)}))
	case trials.ReportOverdue:
		for id := range strings.FieldsSeq(c.Name) {
			s.note(history.AppNote(appnote.Overdue{Input: id}))
		}
	case trials.WatchDeadLetters:
		for _, in := range s.m.Inputs().Awaited() {
			if s.deadLetters {
				s.note(history.AppNote(appnote.DeadLetter{Input: in.ID}))
			}
		}
	case trials.KillProcess:
		in := s.up[slices.IndexFunc(s.up, func(in *modelInstance) bool { return in.heldAt > 0 })]
		in.orphan = in.input
		in.dropAt = s.now + s.dropsAfter
		in.input = ""
		in.heldAt = 0
		s.note(history.AppNote(appnote.ChildKilled{}))
	case trials.Pass:
		for _, in := range s.up {
			if in.heldAt > 0 {
				s.step(in)
			}
		}
	case trials.Arm, trials.ArmAfter, trials.Release:
		s.armed = c.Name
		s.passes = c.Count
		for _, in := range s.up {
			in.heldAt = 0
			in.made = 0
		}
	}
	s.retries.instruct(s, c)
	s.dedup.instruct(s, c)
	s.store.instruct(s, c)
	s.evidence.instruct(s, c)
}

// struck lists the names of the trials that took effect.
func (s *serviceModel) struck() (names []string) {
	for _, e := range s.lines {
		if e.What == history.NoteAppStruck {
			names = append(names, e.Pos)
		}
	}
	return names
}
