package fleet

import (
	"cmp"
	"slices"
	"time"

	"pestle/faults"
	"pestle/history"
	"pestle/run/driver"
	"pestle/scenarios"
)

// This file is the worker's side of activity.go: it says what one run is doing, and when it will end.

// settingUp describes a run that has not reached its first phase.
const settingUp = "setting up"

// describeProgress returns a phrase for what a run is doing.
func describeProgress(p driver.Progress) string {
	text := p.Phase + " phase"
	if step := cmp.Or(p.Episode, p.Trial); step != "" {
		text += ", " + step
	}
	if waiting := cmp.Or(p.Waiting, p.Wait.For); waiting != "" {
		text += ", waiting for " + waiting
	}
	if p.Busy != "" { // a run may end before describeSmallMachine judges it
		text += "; " + p.Busy
	}
	return text
}

// forecast estimates the rest of a run from its pace so far.
type forecast struct {
	plan       scenarios.Plan
	chaos      time.Duration // expected length of the chaos phase; 0 if the plan does not foretell the run's length
	chaosBegan time.Duration // the run's age when that phase was first seen; 0 until then
	chaosEnded time.Duration // the same for the phase after it
}

func newForecast(plan scenarios.Plan) forecast {
	if plan.Demands().ChoosesFaults || plan.Files != nil {
		return forecast{}
	}
	return forecast{plan: plan, chaos: time.Duration(plan.ExpectedChaos())}
}

// expectedUntil returns the expected time until the plan's clock shows t. That clock stops during episodes.
func (f *forecast) expectedUntil(t time.Duration) time.Duration {
	past := f.plan
	past.Phases.Chaos = int64(t)
	past.Faults = slices.DeleteFunc(slices.Clone(past.Faults), func(x faults.Fault) bool { return x.Anchor.At >= int64(t) })
	return time.Duration(past.ExpectedChaos())
}

// left returns the time that a run of the given age still needs, or 0 if that is unknown.
func (f *forecast) left(p driver.Progress, age time.Duration) time.Duration {
	// The pace of the first faults says little, so the plan's own pace has this much weight.
	const prior = 20 * time.Second
	beforeChaos := p.Phase == "" || p.Phase == history.PhaseBoot || p.Phase == history.PhaseWarmUp
	switch {
	case f.chaos == 0:
		return 0
	case beforeChaos:
		return f.chaos + max(runOverhead, age/2)
	}
	f.chaosBegan = cmp.Or(f.chaosBegan, age)
	closing := max(runOverhead, f.chaosBegan) / 2 // a machine that is slow to start a run is slow to end it
	if p.Phase != history.PhaseChaos {
		f.chaosEnded = cmp.Or(f.chaosEnded, age)
		return max(time.Second, closing-(age-f.chaosEnded))
	}
	done := f.expectedUntil(p.PlanTime)
	slowdown := float64(age-f.chaosBegan+prior) / float64(done+prior)
	return time.Duration(slowdown*float64(max(0, f.chaos-done))) + closing
}
