package conformance

import (
	"context"
	"flag"
	"slices"
	"testing"
	"time"

	"pestle/checker"
	"pestle/compose"
	"pestle/faults"
	"pestle/internal/testsize"
	"pestle/scenarios"
)

// control enables the fault-free control runs in containers. They are off by default
// because they take two more minutes.
var control = flag.Bool("control", false, "also check in containers that no predicate holds without its fault")

func TestStaticEveryKindOfBothWorldsHasARow(t *testing.T) {
	has := map[faults.Kind]bool{}
	for _, row := range Table() {
		has[row.Fault.Kind] = true
		if row.Says == "" {
			t.Errorf("the row of %s says nothing", row.Fault.Kind)
		}
	}
	for _, spec := range faults.Kinds() {
		if spec.Class == faults.OfOperation {
			continue // package run carries it out, in the same way in every world
		}
		if both := spec.In(scenarios.WorldSim) && spec.In(scenarios.WorldDocker); both != has[spec.Kind] {
			t.Errorf("%s is in both worlds: %v; it has a row: %v", spec.Kind, both, has[spec.Kind])
		}
	}
}

func TestPlansAreValid(t *testing.T) {
	for _, p := range Plans() {
		for _, plan := range []scenarios.Plan{p.With(), p.Without()} {
			if _, err := scenarios.ParsePlan(plan.Canonical()); err != nil {
				t.Errorf("%s: %v", p.Name, err)
			}
		}
	}
}

func TestFaultsLookAsTheyShouldInSimulation(t *testing.T) {
	testsize.Slow(t)
	for _, p := range Plans() {
		t.Run(p.Name, func(t *testing.T) {
			if p.Name != "process" {
				testsize.Large(t)
			}
			run, err := Simulated(p.With())
			if err != nil {
				t.Fatal(err)
			}
			if unseen := checkStages(t, p, run); len(unseen) > 0 {
				t.Errorf("%d faults do not look as they should", len(unseen))
			}
		})
	}
}

// This control tests the predicates, not the simulator.
func TestNothingLooksLikeAFaultWithoutOneInSimulation(t *testing.T) {
	testsize.Full(t)
	for _, p := range Plans() {
		t.Run(p.Name, func(t *testing.T) {
			run, err := Simulated(p.Without())
			if err != nil {
				t.Fatal(err)
			}
			if seen := effectsWithoutFault(t, p, run); len(seen) > 0 {
				t.Errorf("%d faults seem to happen although they were not injected", len(seen))
			}
		})
	}
}

// containerRuns is how often a stage may run in containers to give the expected result.
const containerRuns = 6

// On a busy machine, a fault's effect may not appear in time. Stages that fail are retried
// with longer gaps between faults.
func TestFaultsLookAsTheyShouldInContainers(t *testing.T) {
	requireDocker(t)
	for _, p := range Plans() {
		t.Run(p.Name, func(t *testing.T) {
			t.Parallel()
			for range containerRuns {
				unseen := checkStages(t, p, contained(t, p.With()))
				if len(unseen) == 0 {
					return
				}
				p = p.Again(unseen)
			}
			t.Errorf("%d faults do not look as they should in any of %d runs", len(p.Stages), containerRuns)
		})
	}
}

// A busy machine delays acknowledgements as some faults do. Stages that seem to happen are
// repeated, and a predicate that is too weak holds in every run.
func TestNothingLooksLikeAFaultWithoutOneInContainers(t *testing.T) {
	if !*control {
		t.Skip("not run: it is with -control")
	}
	requireDocker(t)
	for _, p := range Plans() {
		t.Run(p.Name, func(t *testing.T) {
			t.Parallel()
			for range containerRuns {
				seen := effectsWithoutFault(t, p, contained(t, p.Without()))
				if len(seen) == 0 {
					return
				}
				p = p.Again(seen)
			}
			t.Errorf("%d faults seem to happen in all %d runs, although they were not injected", len(p.Stages), containerRuns)
		})
	}
}

// checkStages checks a run against the predicate of each stage and returns the stages whose
// effect was not observed.
func checkStages(t *testing.T, p Plan, run *Run) (unseen []Stage) {
	t.Helper()
	for _, why := range run.LeftOut {
		t.Errorf("left out: %s", why)
	}
	for _, s := range p.Stages {
		w := run.Window(s)
		if !run.Happened(s) {
			t.Logf("%s of %s has not happened", s.Fault.Kind, s.Fault.Target)
			unseen = append(unseen, s)
		} else if err := s.Seen(run, w); err != nil {
			unseen = append(unseen, s)
			t.Logf("%s from %.3f s to %.3f s: %s. But: %v", s.Fault.Kind, float64(w.From)/1e9, float64(w.Ended)/1e9, s.Says, err)
		}
	}
	for _, property := range run.Verdict.Properties {
		if property.Status == checker.Fail && slices.Contains(run.Plan.Properties, property.Slug) { // only properties that the plan requires
			t.Errorf("%s: %s %+v", property.Slug, property.Reason, property.Violations)
		}
	}
	return unseen
}

// effectsWithoutFault returns the stages whose predicate accepts a run without its fault.
func effectsWithoutFault(t *testing.T, p Plan, run *Run) (seen []Stage) {
	t.Helper()
	for _, s := range p.Stages {
		if err := s.Seen(run, run.Window(s)); err == nil {
			t.Logf("%s was not injected, but %s", s.Fault.Kind, s.Says)
			seen = append(seen, s)
		}
	}
	return seen
}

// requireDocker skips the test if no Docker engine is reachable.
func requireDocker(t *testing.T) {
	t.Helper()
	testsize.Integration(t)
	e, err := compose.Connect(context.Background())
	if err != nil {
		t.Skipf("not run: %v", err)
	}
	if err := e.Close(); err != nil {
		t.Error(err)
	}
}

func contained(t *testing.T, plan scenarios.Plan) *Run {
	t.Helper()
	began := time.Now()
	run, err := Contained(t.Context(), plan, t.TempDir(), compose.New(compose.Options{}))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s in containers: %.1f s", plan.Scenario, time.Since(began).Seconds())
	return run
}
