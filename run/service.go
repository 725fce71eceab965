package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/services/trials"
)

// This file is the boundary between the machine and the test of a service.

// service is all that the machine knows of the test of a service. That test acts on the run through trials.Run.
type service interface {
	Stages(cold func() bool) trials.Stages
	State() trials.State
	Progress() (trial string, left int, wait trials.Wait)
	Inputs() *trials.Inputs

	Observe(e *history.Event)
	Offer(f faults.Fault) (taken bool)
	Exited(instance, words string)
	EffectsSettled(mayChange bool)
	Advance()
}

// untilHealed is the planned length of a fault that the test of a service ends itself.
const untilHealed = 24 * 60 * minute

// serviceState is what the machine keeps for the test of a service.
type serviceState struct {
	demands    services.Demands
	hostLimits bool // the host limits the time of an instance's first start

	journal []faults.Entry // the standard faults so far
	wasted  []int          // the listed faults that hit an instance during its start
	heldAt  int64          // the plan's clock while the test holds it
	skipped int64          // the idle time that has been skipped so far
	skips   bool           // idle time is being skipped
}

// Inputs returns the record of the application's inputs. It is for Pestle's own packages.
func (m *Machine) Inputs() *trials.Inputs { return m.service.Inputs() }

// stagesOf converts the stages of the test of a service.
func stagesOf(list []trials.Stage) (stages []stage) {
	for _, s := range list {
		stages = append(stages, stage{skip: s.Skip, enter: s.Enter, done: s.Done, timeout: s.Timeout, onTimeout: s.OnTimeout})
	}
	return stages
}

// warmUpStage returns the warm-up. A run that fails to warm up skips chaos and ends as inconclusive.
func (m *Machine) warmUpStage(ofService trials.Stage) stage {
	return stage{
		phase: history.PhaseWarmUp,
		enter: func() {
			m.boot += m.activeTime()
			ofService.Enter()
		},
		done:    func() bool { return m.acks >= m.plan.Phases.WarmUpAcks && ofService.Done() },
		timeout: m.plan.Phases.WarmUpWithin, onTimeout: ofService.OnTimeout,
	}
}

// chaosStage returns the chaos phase, which lasts until it has injected all that it can.
func (m *Machine) chaosStage(ofService trials.Stage, cold func() bool) stage {
	planIsOver := func() bool {
		return m.serviceState.demands.ChoosesFaults || m.reached(m.chaosBegan+m.plan.Phases.Chaos)
	}
	return stage{
		phase: history.PhaseChaos, skip: cold,
		enter: func() {
			m.beginChaos()
			ofService.Enter()
		},
		done: func() bool { return ofService.Done() && planIsOver() },
	}
}

// injectWhenUseful injects a listed fault, unless the test of a service takes it over.
func (m *Machine) injectWhenUseful(f faults.Fault) {
	if !m.service.Offer(f) {
		m.inject(f)
	} else if m.service.State().HoldsPlan {
		m.serviceState.heldAt = m.planTime(m.now)
	}
}

// holdPlanForService stops the plan's clock while a listed fault waits for the service.
func (m *Machine) holdPlanForService() {
	if m.service.State().HoldsPlan {
		m.chaosBegan = m.now - m.serviceState.heldAt
	}
}

// observeForService passes a line of the history to the test of a service.
func (m *Machine) observeForService(now int64, e history.Event) {
	m.now = now
	m.holdPlanForService()
	m.service.Observe(&e)
}

// advanceService continues the test of a service.
func (m *Machine) advanceService() {
	m.service.Advance()
	if m.service.State().Busy { // each of its waits has a limit
		m.madeProgress()
	}
}

// entry returns the journal's entry for a standard fault, or a throwaway value for any other.
func (t *serviceState) entry(ref int) *faults.Entry {
	if i := slices.IndexFunc(t.journal, func(e faults.Entry) bool { return e.Ref == ref }); i >= 0 {
		return &t.journal[i]
	}
	return &faults.Entry{}
}

// complete adds what the trials know to the entries of a plan's listed faults.
func (t *serviceState) complete(listed []faults.Entry) []faults.Entry {
	for _, ref := range t.wasted {
		if e := &listed[ref-1]; e.Effective != faults.Never {
			e.Effective, e.Reason, e.Note = faults.Never, faults.ReasonTargetStarting, faults.ReasonTargetStarting.Sentence()
		}
	}
	return append(listed, t.journal...)
}

// serviceRun implements trials.Run.
type serviceRun struct{ m *Machine }

func (w serviceRun) Now() int64           { return w.m.activeTime() }
func (w serviceRun) RealNow() int64       { return w.Now() - w.m.serviceState.skipped }
func (w serviceRun) Skips() bool          { return w.m.serviceState.skips }
func (w serviceRun) Reached(t int64) bool { return w.m.timedOut(t, 0) }
func (w serviceRun) Do(c trials.Command)  { w.m.do(Effect{Kind: Instruct, Command: &c}) }
func (w serviceRun) LeaveOut(why string)  { w.m.noteSkipped(why) }
func (w serviceRun) Broken() bool         { return w.m.broken || w.m.abandoned }
func (w serviceRun) MayInject() bool      { return !w.m.quiet.wants(w.m.now) }

func (w serviceRun) Ready(role faults.Role) bool { return len(w.m.actions) == 0 && w.m.settled(role) }

func (w serviceRun) Note(n appnote.Note) { w.m.record(history.AppNote(n)) }

func (w serviceRun) Inject(kind faults.Kind, target, trial string) int {
	m := w.m
	m.stops++
	f := faults.Fault{Ref: len(m.planned) + m.stops, Kind: kind, Target: target, For: untilHealed}
	if trial != "" {
		m.serviceState.journal = append(m.serviceState.journal, faults.Entry{
			Ref: f.Ref, Kind: kind, Target: target, Asked: m.planTime(m.now), Effective: faults.Never, Ended: faults.Never, Note: trial,
		})
	}
	if p := m.process(target); p.running && !p.retired && !p.asked {
		m.inject(f)
	} else {
		m.serviceState.entry(f.Ref).Reason = faults.ReasonTargetAbsent
	}
	return f.Ref
}

func (w serviceRun) Join(process string) { w.m.start(w.m.process(process)) }

func (w serviceRun) Presence(process string) trials.Presence {
	switch p := w.m.process(process); {
	case !p.running:
		return trials.Gone
	case !p.ready:
		return trials.Starting
	}
	return trials.Running
}

func (w serviceRun) Heal(ref int) {
	if a := w.m.action(ref); a != nil && a.fault.For != 0 {
		a.fault.For, w.m.deadline = 0, w.m.now
	}
}

func (w serviceRun) State(ref int) trials.FaultState {
	switch a := w.m.action(ref); {
	case a == nil:
		return trials.Over
	case a.spec.Ends && a.exitedAt == never, !a.spec.Ends && a.began == never:
		return trials.Requested
	}
	return trials.InForce
}

func (w serviceRun) Phase() string                 { return w.m.phase }
func (w serviceRun) WarmedUp() bool                { return w.m.WarmedUp() }
func (w serviceRun) Settled(role faults.Role) bool { return w.m.settled(role) }
func (w serviceRun) Disturbed() bool               { return len(w.m.actions) > 0 || w.m.operation != nil }
func (w serviceRun) AwaitEffects()                 { w.m.do(Effect{Kind: AwaitEffects}) }
func (w serviceRun) ExtendStage()                  { w.m.entered = w.m.activeTime() }
func (w serviceRun) Wake()                         { w.m.deadline = w.m.now }
func (w serviceRun) Fail(why string)               { w.m.fail(why) }

func (w serviceRun) Start(process string) {
	w.m.madeProgress()
	w.m.start(w.m.process(process))
}

func (w serviceRun) Retire(process string) {
	p := w.m.process(process)
	p.retired, p.restartAt = true, never
	if p.running {
		w.m.end(p, InOrder)
	}
}

func (w serviceRun) InjectListed(f faults.Fault, wasted bool) {
	if wasted {
		w.m.serviceState.wasted = append(w.m.serviceState.wasted, f.Ref)
	}
	w.m.inject(f)
}
