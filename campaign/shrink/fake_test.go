package shrink

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/platform"
	"pestle/scenarios"
	"pestle/workload"
)

func TestMain(m *testing.M) {
	platform.TuneGCForSimulation()
	m.Run()
}

var (
	wanted  = Fingerprint{Property: "no-data-loss", Cause: "acked but gone"}
	another = Fingerprint{Property: "message-ordering", Cause: "overtaken"}
)

// failing returns a verdict with one violation per fingerprint, in the given order.
func failing(shown ...Fingerprint) checker.Verdict {
	v := checker.Verdict{Status: checker.Pass}
	for i, f := range shown {
		v.Status = checker.Fail
		v.Properties = append(v.Properties, checker.Property{
			Slug: f.Property, Required: true, Status: checker.Fail, Total: 1,
			Violations: []checker.Violation{{T: int64(i), Cause: f.Cause}},
		})
	}
	return v
}

// fake stands in for the simulator and returns the verdict that the test supplies. Every
// fault takes effect on schedule, and each producer sends its first three messages unless
// the plan excludes them.
type fake struct {
	t       testing.TB
	verdict func(p scenarios.Plan, noise uint64) checker.Verdict
	runs    map[string]int // number of runs, by plan hash

	// The search runs a plan many times in a row, and validating and hashing it is the main cost.
	last     scenarios.Plan
	lastHash string
}

func (f *fake) try(_ context.Context, p scenarios.Plan, noise uint64) (Trial, error) {
	if !reflect.DeepEqual(p, f.last) {
		if err := errors.Join(p.Validate(), p.RunsIn(scenarios.WorldSim)); err != nil {
			f.t.Errorf("a candidate is no plan: %v", err)
		}
		f.last, f.lastHash = p, p.Hash()
	}
	if f.runs == nil {
		f.runs = map[string]int{}
	}
	f.runs[f.lastHash]++
	trial := Trial{Verdict: f.verdict(p, noise), TraceHash: "0123456789abcdef", WarmUp: 2 * second, Sentinels: len(p.Workload.Producers)}
	for _, x := range p.Faults {
		at := x.Anchor.At
		if x.Anchor.After != nil {
			at = 5 * second
		}
		trial.Faults = append(trial.Faults, faults.Entry{Ref: x.Ref, Kind: x.Kind, Target: x.Target, Asked: at, Effective: at, Ended: at + x.For})
	}
	for i, x := range p.Workload.Producers {
		for counter := uint64(1); counter <= 3; counter++ {
			if sends(x, counter) {
				trial.Sent = append(trial.Sent, workload.ID{Producer: i + 1, Counter: counter})
			}
		}
	}
	return trial, nil
}

func sends(x scenarios.Producer, counter uint64) bool {
	return x.Only == nil || slices.ContainsFunc(x.Only, func(r [2]uint64) bool { return r[0] <= counter && counter <= r[1] })
}

// example returns a plan with ten faults of several kinds, three producers and three
// consumers.
func example(t testing.TB) scenarios.Plan {
	t.Helper()
	s, err := scenarios.Load("testdata/many.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	p, err := scenarios.Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func has(p scenarios.Plan, kind faults.Kind, role string) bool {
	return slices.ContainsFunc(p.Faults, func(f faults.Fault) bool { return f.Kind == kind && strings.HasPrefix(f.Target, role) })
}

func searched(t testing.TB, f *fake, change func(*Options)) (Result, error) {
	t.Helper()
	f.t = t
	o := Options{
		Plan: example(t), Noise: 7, World: scenarios.WorldSim, Oracle: f.try, Accept: Simulated(),
		Spent: func() time.Duration { return 0 },
	}
	if change != nil {
		change(&o)
	}
	return Shrink(t.Context(), o)
}
