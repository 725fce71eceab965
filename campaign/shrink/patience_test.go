package shrink

import (
	"context"
	"slices"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios"
)

// searchWithCost returns the result of a search in which every run costs a number of simulator
// events, and the step of each run. The failure needs a kill of a broker, and every message.
func searchWithCost(t *testing.T, events uint64) (Result, []string) {
	t.Helper()
	f := &fake{verdict: func(p scenarios.Plan, _ uint64) checker.Verdict {
		if !has(p, faults.Kill, "broker") || p.Workload.Producers[0].Only != nil {
			return failing()
		}
		v := failing(wanted)
		v.Properties[0].Violations[0].ID = "producer-1-2"
		return v
	}}
	var steps []string
	small, err := searched(t, f, func(o *Options) {
		o.Accept = Acceptance{Runs: 1, Hits: 1}
		o.Progress = func(p Progress) { steps = append(steps, p.Step) }
		o.Oracle = func(ctx context.Context, p scenarios.Plan, noise uint64) (Trial, error) {
			trial, err := f.try(ctx, p, noise)
			trial.Events = events
			return trial, err
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return small, steps
}

// firstTurn returns how many runs a step made before another step had its turn.
func firstTurn(steps []string, name string) int {
	rest := steps[slices.Index(steps, name):]
	return slices.IndexFunc(rest, func(step string) bool { return step != name })
}

func TestAStepWithoutProgressYieldsAndLosesNothing(t *testing.T) {
	const futile = "crashing the broker at a point in its code"
	patient, patientSteps := searchWithCost(t, 1)
	hasty, hastySteps := searchWithCost(t, simulatedPatience/2)
	if runs := firstTurn(patientSteps, futile); runs < 50 {
		t.Fatalf("with cheap runs, the step made only %d, so it has nothing to yield", runs)
	}
	if runs := firstTurn(hastySteps, futile); runs != 2 {
		t.Errorf("the step yielded after %d runs, want 2", runs)
	}
	if hasty.After != patient.After {
		t.Errorf("with yielding, the result is %+v; without, %+v", hasty.After, patient.After)
	}
	if !hasty.Minimal {
		t.Error("the result was not shown to be minimal")
	}
}
