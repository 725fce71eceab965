package trials

import "pestle/history"

// This file says what the test of a service adds to the timetable of a run.

// Stage is one step of a run. The run stays in it until it is done or times out.
type Stage struct {
	Skip      func() bool // reports whether this run skips the stage; may be nil
	Enter     func()      // called when the stage starts; may be nil
	Done      func() bool
	Timeout   int64  // in ns; 0 means none
	OnTimeout func() // called if the stage times out; may be nil
}

// Stages holds the test's stages, by their place in the run.
type Stages struct {
	BeforeTopics    []Stage // the brokers serve, and Pestle has created no topic yet
	BeforeProducers []Stage
	WarmUp          Stage // runs within the run's own warm-up, which has the timeout
	BeforeChaos     []Stage
	Chaos           Stage // runs within the run's own chaos phase
	AfterChaos      []Stage
	AfterHeal       []Stage
	AfterDrain      []Stage
	BeforeShutdown  []Stage // the clients and the instances that handle inputs have stopped, and the brokers have not
}

// Stages returns the test's stages. cold reports whether the warm-up has not reached its goal.
func (t *Test) Stages(cold func() bool) Stages {
	isStandard := t.plan.Standard != nil
	pestleDeclares := func() bool { return !t.plan.Target.Adopted }
	noBadInputs := func() bool { return !t.runner.HasBadInputs() }
	return Stages{
		BeforeTopics: []Stage{
			{Skip: pestleDeclares, Done: t.startNextProgram},
			{Skip: pestleDeclares, Done: func() bool { return false }, Timeout: declareWithin},
		},
		BeforeProducers: []Stage{{Done: t.startNextProgram}},
		WarmUp:          Stage{Enter: t.beginWarmUp, Done: func() bool { return !t.awaitsFirstEffect() }, OnTimeout: t.warmUpTimedOut},
		BeforeChaos:     []Stage{t.invariantStage(UnderLoad, func() bool { return !isStandard && !cold() })},
		Chaos:           Stage{Enter: t.beginChaos, Done: t.isIdle},
		// The malformed inputs can stop a service for good. So late repeats and undecided inputs are awaited first,
		// and a check of the invariant keeps them from being blamed for those.
		AfterChaos: []Stage{
			t.effectsStage(noBadInputs),
			t.invariantStage(BetweenTrials, t.runner.HasBadInputs),
			{Skip: noBadInputs, Enter: t.sendBadInputs, Done: t.isIdle},
		},
		AfterHeal: []Stage{{ // checks each instance after a plan's listed faults
			Skip:  func() bool { return t.runner == nil || isStandard || !t.run.WarmedUp() },
			Enter: func() { t.runner.Finish() }, Done: t.isIdle,
		}},
		AfterDrain: []Stage{
			t.effectsStage(func() bool { return t.effects == 0 }),
			t.invariantStage(AtTheEnd, t.run.WarmedUp),
		},
		BeforeShutdown: []Stage{t.storesStage()},
	}
}

func (t *Test) isIdle() bool { return !t.runner.Busy() }

// beginWarmUp supplies the inputs of the warm-up, if the producers wait to be asked.
func (t *Test) beginWarmUp() {
	if t.plan.Standard != nil {
		t.runner.WarmUp(func() bool { return t.run.Phase() != history.PhaseWarmUp })
	}
}

func (t *Test) beginChaos() {
	if t.plan.Standard != nil {
		t.runner.RunStandard()
	}
}

func (t *Test) sendBadInputs() {
	t.wait.longWaitOver = nil
	t.runner.RunBadInputs()
}

// invariantStage returns the stage that checks the invariant, if the plan has one and isDue reports true.
// The trials check it themselves.
func (t *Test) invariantStage(when Occasion, isDue func() bool) Stage {
	return Stage{
		Skip:  func() bool { return !t.plan.HasInvariant() || t.runner == nil || !isDue() },
		Enter: func() { t.runner.CheckInvariant(when) },
		Done:  t.isIdle,
	}
}
