package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services/trials"
)

// This file connects the machine to package trials, which injects faults into an application
// according to what the application does.

// untilHealed is the planned length of a fault that package trials ends itself.
const untilHealed = 24 * 60 * minute

// trialState is the machine's part of the trials.
type trialState struct {
	runner  *trials.Runner // nil unless the run has an application of the user's
	journal []faults.Entry // the standard faults so far
	skipped int64          // the idle time that has been skipped so far
	skips   bool           // idle time is being skipped

	delayed   []faults.Fault // listed faults that are due, and wait for the application
	prepared  bool           // the runner has been asked about the first of them
	delayedAt int64          // the plan's clock, which stands still meanwhile
	wasted    []int          // the listed faults that hit an instance during its start
}

// beginWarmUp supplies the inputs of the warm-up, if the producers wait to be asked.
func (m *Machine) beginWarmUp() {
	if m.boot += m.activeTime(); m.plan.Standard != nil {
		m.trials.runner.WarmUp(func() bool { return m.phase != history.PhaseWarmUp })
	}
}

// chaosOver reports whether the chaos phase has injected all that it can.
func (m *Machine) chaosOver() bool {
	return !m.trials.runner.Busy() && (m.plan.Standard != nil || m.reached(m.chaosBegan+m.plan.Phases.Chaos))
}

// settleStage returns the stage that waits for late repeats and undecided inputs. The malformed inputs
// that follow can stop a service for good.
func (m *Machine) settleStage() stage {
	s := m.effectsStage()
	s.skip = func() bool { return !m.trials.runner.HasBadInputs() }
	return s
}

// badInputsStage returns the stage that sends the malformed inputs.
func (m *Machine) badInputsStage() stage {
	return stage{
		skip: func() bool { return !m.trials.runner.HasBadInputs() },
		enter: func() {
			m.application.longWaitOver = nil
			m.trials.runner.RunBadInputs()
		},
		done: func() bool { return !m.trials.runner.Busy() },
	}
}

// lastCheckStage returns the stage that checks each instance after a plan's listed faults.
func (m *Machine) lastCheckStage() stage {
	return stage{
		skip:  func() bool { return m.trials.runner == nil || m.plan.Standard != nil || !m.WarmedUp() },
		enter: func() { m.trials.runner.Finish() },
		done:  func() bool { return !m.trials.runner.Busy() },
	}
}

// injectWhenUseful injects a listed fault, but lets one on the application wait until it would
// test something. A fault that the plan ties to another one keeps its time.
func (m *Machine) injectWhenUseful(f faults.Fault) {
	t := &m.trials
	switch tied := f.Overlap || f.Anchor.After != nil && f.Anchor.After.Fault != 0; {
	case t.runner == nil || m.process(f.Target).Role != faults.Application:
		m.inject(f)
	case tied:
		m.injectIntoApplication(f)
	default:
		t.delayed, t.delayedAt = append(t.delayed, f), m.planTime(m.now)
	}
}

func (m *Machine) injectIntoApplication(f faults.Fault) {
	if spec, _ := faults.Find(f.Kind); spec.Class == faults.OfProcess && m.trials.runner.Starting(f.Target) {
		m.trials.wasted = append(m.trials.wasted, f.Ref)
	}
	m.inject(f)
}

// holdPlanForApplication stops the plan's clock while a listed fault waits for the application.
func (m *Machine) holdPlanForApplication() {
	if len(m.trials.delayed) > 0 {
		m.chaosBegan = m.now - m.trials.delayedAt
	}
}

// observeForTrials passes a line of the history to the trials.
func (m *Machine) observeForTrials(now int64, e history.Event) {
	m.now = now
	m.holdPlanForApplication()
	m.application.inputs.Observe(m.activeTime(), &e)
	if m.trials.runner.Observe(&e); m.trials.runner.Busy() && e.What != history.NoteTick {
		m.deadline = now
	}
}

// advanceTrials continues the trials, and injects the listed faults whose wait is over.
func (m *Machine) advanceTrials() {
	t := &m.trials
	for t.runner.Advance(); len(t.delayed) > 0 && !t.runner.Busy(); t.runner.Advance() {
		if t.prepared = !t.prepared; t.prepared {
			t.runner.Prepare(t.delayed[0], len(m.actions) > 0 || m.operation != nil)
			continue
		}
		m.injectIntoApplication(t.delayed[0])
		t.delayed, m.deadline = t.delayed[1:], m.now
	}
	if t.runner.Busy() { // each of its waits has a limit
		m.madeProgress()
	}
}

// entry returns the journal's entry for a standard fault, or a throwaway value for any other.
func (t *trialState) entry(ref int) *faults.Entry {
	if i := slices.IndexFunc(t.journal, func(e faults.Entry) bool { return e.Ref == ref }); i >= 0 {
		return &t.journal[i]
	}
	return &faults.Entry{}
}

// complete adds what the trials know to the entries of a plan's listed faults.
func (t *trialState) complete(listed []faults.Entry) []faults.Entry {
	for _, ref := range t.wasted {
		if e := &listed[ref-1]; e.Effective != faults.Never {
			e.Effective, e.Reason, e.Note = faults.Never, faults.ReasonTargetStarting, faults.ReasonTargetStarting.Sentence()
		}
	}
	return append(listed, t.journal...)
}

// trialWorld implements trials.World.
type trialWorld struct{ m *Machine }

func (w trialWorld) Now() int64           { return w.m.activeTime() }
func (w trialWorld) RealNow() int64       { return w.Now() - w.m.trials.skipped }
func (w trialWorld) Skips() bool          { return w.m.trials.skips }
func (w trialWorld) Reached(t int64) bool { return w.m.timedOut(t, 0) }
func (w trialWorld) Do(c trials.Command)  { w.m.do(Effect{Kind: Instruct, Command: &c}) }
func (w trialWorld) LeaveOut(why string)  { w.m.noteSkipped(why) }
func (w trialWorld) Broken() bool         { return w.m.broken || w.m.abandoned }
func (w trialWorld) MayInject() bool      { return !w.m.quiet.wants(w.m.now) }

func (w trialWorld) Ready(role faults.Role) bool { return len(w.m.actions) == 0 && w.m.settled(role) }

func (w trialWorld) Note(n appnote.Note) { w.m.record(history.AppNote(n)) }

func (w trialWorld) Inject(kind faults.Kind, target, trial string) int {
	m := w.m
	m.stops++
	f := faults.Fault{Ref: len(m.planned) + m.stops, Kind: kind, Target: target, For: untilHealed}
	if trial != "" {
		m.trials.journal = append(m.trials.journal, faults.Entry{
			Ref: f.Ref, Kind: kind, Target: target, Asked: m.planTime(m.now), Effective: faults.Never, Ended: faults.Never, Note: trial,
		})
	}
	if p := m.process(target); p.running && !p.retired && !p.asked {
		m.inject(f)
	} else {
		m.trials.entry(f.Ref).Reason = faults.ReasonTargetAbsent
	}
	return f.Ref
}

func (w trialWorld) Join(process string) { w.m.start(w.m.process(process)) }

func (w trialWorld) Presence(process string) trials.Presence {
	switch p := w.m.process(process); {
	case !p.running:
		return trials.Gone
	case !p.ready:
		return trials.Starting
	}
	return trials.Running
}

func (w trialWorld) Heal(ref int) {
	if a := w.m.action(ref); a != nil && a.fault.For != 0 {
		a.fault.For, w.m.deadline = 0, w.m.now
	}
}

func (w trialWorld) State(ref int) trials.FaultState {
	switch a := w.m.action(ref); {
	case a == nil:
		return trials.Over
	case a.spec.Ends && a.exitedAt == never, !a.spec.Ends && a.began == never:
		return trials.Requested
	}
	return trials.InForce
}
