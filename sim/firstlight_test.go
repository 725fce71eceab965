package sim_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/campaign"
	"pestle/checker"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/sim"
)

func plan(t testing.TB, path string, seed uint64, set ...string) scenarios.Plan {
	t.Helper()
	scenario, err := scenarios.Load(path, set)
	if err != nil {
		t.Fatal(err)
	}
	p, err := scenarios.Expand(scenario, seed)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// runAndCheck runs a plan and returns its result and the checker's verdict.
func runAndCheck(p scenarios.Plan, o sim.Options) (sim.Result, checker.Verdict, error) {
	check := checker.New(campaign.Config(p, campaign.WorldSim))
	o.Plan, o.Sink = p, check.Observe
	result, err := sim.Run(o)
	return result, check.Verdict(), err
}

const firstLight = "../scenarios/first-light.yaml"

func TestFirstLight(t *testing.T) {
	testsize.Slow(t)
	for seed := uint64(1); seed <= testsize.Choose[uint64](1, 5); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			p := plan(t, firstLight, seed)
			first, verdict, err := runAndCheck(p, sim.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if verdict.Status != checker.Pass {
				t.Errorf("%s: %s", verdict.Status, verdict.Reason)
				for _, p := range verdict.Properties {
					t.Log(p.Slug, p.Status, p.Violations)
				}
			}
			if !slices.ContainsFunc(verdict.Properties, func(p checker.Property) bool {
				return p.Slug == checker.BoundedMemory && p.Status == checker.Pass
			}) {
				t.Error("nobody looked what the broker holds")
			}
			second, again, err := runAndCheck(p, sim.Options{})
			if err != nil || second.TraceHash != first.TraceHash {
				t.Errorf("the second run has the hash %016x, the first %016x; error %v", second.TraceHash, first.TraceHash, err)
			}
			if diff := cmp.Diff(verdict, again); diff != "" {
				t.Errorf("the second run is judged in another way: %s", diff)
			}
		})
	}
}
