package sim_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/sim"
)

// overloaded returns the plan of a seed of hunt-overload. It goes on after a violation, so that all four
// rules are checked.
func overloaded(t *testing.T, seed uint64) scenarios.Plan {
	t.Helper()
	scenario, err := scenarios.Load("../scenarios/hunt-overload.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	p, err := scenarios.Expand(scenario, seed)
	if err != nil {
		t.Fatal(err)
	}
	p.Simulation.PastInvariants = true
	return p
}

// requireRulesKept runs a plan, and fails for each broken invariant.
func requireRulesKept(t *testing.T, p scenarios.Plan) sim.Result {
	t.Helper()
	result, err := sim.Run(sim.Options{Plan: p, Sink: func(e *history.Event) error {
		if e.What == history.NoteInvariant {
			t.Errorf("BROKEN %s", e.Text)
		}
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s\n%s", p.Simulation.Overload, strings.Join(result.Overload, "\n"))
	return result
}

// Each shape of overload keeps the rules, and gives each of them evidence.
func TestOverload(t *testing.T) {
	testsize.Large(t)
	type shape = scenarios.Overload
	one, three := []int{1}, []int{1, 2, 3}
	for _, x := range []struct {
		name string
		shape
	}{
		{"one-group", shape{Bottleneck: scenarios.BottleneckIn, Loud: one, Percent: 200}},
		{"three-groups", shape{Bottleneck: scenarios.BottleneckIn, Loud: three, Percent: 300}},
		{"dead-letters", shape{Bottleneck: scenarios.BottleneckIn, Beside: scenarios.BesideDeadLetters, DeadGroup: 1, Size: 16 << 10, BytesPerSecond: 2 << 20}},
		{"dead-letters-on-slow-links", shape{Bottleneck: scenarios.BottleneckIn, Beside: scenarios.BesideDeadLetters, DeadGroup: 2}},
		{"slow-node", shape{Bottleneck: scenarios.BottleneckIn, Loud: one, Percent: 200, Beside: scenarios.BesideSlowNode}},
		{"snapshot", shape{Bottleneck: scenarios.BottleneckOut, Loud: one, Percent: 200, Beside: scenarios.BesideSnapshot}},
		{"at-followers", shape{Bottleneck: scenarios.BottleneckLink, Loud: []int{1, 2}, Percent: 200, AtFollowers: true}},
		{"bursts", shape{Bottleneck: scenarios.BottleneckOut, Loud: []int{1, 4}, Percent: 400, Burst: 2 * second}},
		{"one-group-on-disks", shape{Bottleneck: scenarios.BottleneckDisk, Loud: one, Percent: 200}},
		{"three-groups-on-disks", shape{Bottleneck: scenarios.BottleneckDisk, Loud: three, Percent: 200}},
		{"slow-disk", shape{Bottleneck: scenarios.BottleneckDisk, Loud: one, Percent: 200, Beside: scenarios.BesideSlowNode}},
		{"small-messages", shape{Bottleneck: scenarios.BottleneckLink, Loud: one, Percent: 200, Size: 512, BytesPerSecond: 192 << 10, Modest: true}},
		{"reset", shape{Bottleneck: scenarios.BottleneckLink, Loud: one, Percent: 200, AtFollowers: true, Beside: scenarios.BesideReset}},
	} {
		t.Run(x.name, func(t *testing.T) {
			o := x.shape
			o.For, o.OtherQuiet = 14*second, 2
			o.Percent = max(o.Percent, 100)
			if o.Size == 0 {
				o.Size, o.BytesPerSecond = 8<<10, 256<<10
			}
			p := overloaded(t, 1)
			p.Simulation.Overload = &o
			for _, guard := range requireRulesKept(t, p).Guards {
				if strings.HasPrefix(guard.Name, "overload-") && guard.Times == 0 {
					t.Errorf("the rule %s saw no evidence", guard.Name)
				}
			}
		})
	}
}

// In these seeds, dead letters fill the disks, and a quiet group's commit waits for two large syncs.
func TestLargeSyncsDoNotMakeAGroupReadOnly(t *testing.T) {
	testsize.Slow(t)
	for _, seed := range []uint64{2081, 2353} {
		requireRulesKept(t, overloaded(t, seed))
	}
}

// A load below the capacity breaks no rule, whatever its shape, and a repeated run is identical.
func TestLoadBelowTheCapacity(t *testing.T) {
	for seed := uint64(1); seed <= testsize.Pick[uint64](1, 20); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			p := overloaded(t, seed)
			o := p.Simulation.Overload
			o.Percent, o.Modest = 15, false
			if o.Beside != scenarios.BesideReset {
				o.Beside, o.DeadGroup, o.Loud = "", 0, []int{1, 2}
			}
			first, again := requireRulesKept(t, p), requireRulesKept(t, p)
			if first.TraceHash != again.TraceHash {
				t.Errorf("the same plan has the hashes %016x and %016x", first.TraceHash, again.TraceHash)
			}
		})
	}
}

// TestOverloadSeeds prints the figures of the seeds of hunt-overload in PESTLE_OVERLOAD_SEEDS, such as 1..20.
func TestOverloadSeeds(t *testing.T) {
	var first, last uint64
	if n, _ := fmt.Sscanf(os.Getenv("PESTLE_OVERLOAD_SEEDS"), "%d..%d", &first, &last); n == 0 {
		t.Skip("PESTLE_OVERLOAD_SEEDS is not set")
	}
	for seed := first; seed <= max(first, last); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { requireRulesKept(t, overloaded(t, seed)) })
	}
}
