package report

import (
	"slices"
	"strconv"

	"pestle/internal/appnote"
	"pestle/services"
)

// This file compares the repeats of a failure, with exact jumps of the clock and with coarse ones.

// Repeated is the result of one such run.
type Repeated struct {
	Outcome     string // as in verdict.json
	Application *Application
}

// The directories, within a failed run's, of its fault alone with exact jumps and with coarse ones.
const exactDir, coarseDir = "exact", "coarse"

// CompareJumps runs a plan with exact jumps and with coarse ones, in turn. A jump has caused the
// failure if every exact run passes, and every coarse run fails.
func CompareJumps(plan services.Plan, run func(dir string, plan services.Plan) (Repeated, error)) (repeat *ExactRepeat, jumpCaused bool) {
	// A race that fails at random imitates this many rounds in at most one case of 64.
	const rounds = 3
	for round := 1; round <= rounds; round++ {
		suffix := ""
		if round > 1 {
			suffix = "-" + strconv.Itoa(round)
		}
		exact, err := run(exactDir+suffix, exactlyAndBriefly(plan))
		if err != nil {
			return repeat, false
		}
		if repeat == nil || exact.Outcome == failed {
			repeat = describeRepeat(exactDir+suffix, exact)
		}
		if exact.Outcome != passed {
			return repeat, false
		}
		var alike bool
		plan, alike = withFaultsAsCut(plan, cutsOf(exact))
		if !alike {
			return repeat, false
		}
		coarse, err := run(coarseDir+suffix, plan)
		if err != nil || coarse.Outcome != failed {
			return repeat, false
		}
		if passedSlowly(exact) {
			break
		}
	}
	return repeat, true
}

// exactlyAndBriefly returns the plan of an exact repeat.
func exactlyAndBriefly(plan services.Plan) services.Plan {
	standard := *plan.Standard
	standard.Time = services.TimeExact
	standard.Long.Brief = true
	plan.Standard = &standard
	return plan
}

func cutsOf(r Repeated) []WaitCut {
	if a := r.Application; a != nil && a.Clock != nil {
		return a.Clock.Cuts
	}
	return nil
}

// isFault reports whether a wait is the length of a fault, and no deadline.
func isFault(cut WaitCut) bool {
	return appnote.Wait(cut.Wait) == appnote.OutageWait || appnote.Wait(cut.Wait) == appnote.HoldWait
}

func describeRepeat(dir string, exact Repeated) *ExactRepeat {
	repeat := &ExactRepeat{Dir: dir, Status: exact.Outcome}
	for _, cut := range cutsOf(exact) {
		switch {
		case exact.Outcome == passed:
			repeat.Status = inconclusive
		case exact.Outcome == failed && !isFault(cut):
			repeat.Waited = max(repeat.Waited, cut.Waited)
		}
	}
	return repeat
}

// withFaultsAsCut returns the plan whose faults last as long as they did in a run with the given
// cuts. It reports false if a deadline was cut, because no run can then be compared with that one.
func withFaultsAsCut(plan services.Plan, cuts []WaitCut) (shortened services.Plan, alike bool) {
	standard := *plan.Standard
	for _, cut := range cuts {
		switch {
		case !isFault(cut):
			return plan, false
		case appnote.Wait(cut.Wait) == appnote.HoldWait:
			standard.Long.Hold = min(standard.Long.Hold, cut.Waited)
		default:
			standard.Long.Outage = min(standard.Long.Outage, cut.Waited)
		}
	}
	plan.Standard = &standard
	return plan, true
}

// passedSlowly reports whether a run with exact jumps had the whole fault, and passed only after a
// wait that coarse jumps could stretch beyond a deadline. That explains a failure without more rounds.
func passedSlowly(exact Repeated) bool {
	// The shortest timers that a jump stretches are of a millisecond, and they become a second.
	const stretchable = 3 * second
	slow := func(t Trial) bool { return t.Delay > stretchable }
	return len(cutsOf(exact)) == 0 && slices.ContainsFunc(exact.Application.Trials, slow)
}
