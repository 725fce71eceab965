package sim_test

import (
	"maps"
	"strings"
	"testing"

	"pestle/broker/step"
	"pestle/faults"
	"pestle/sim"
)

// Scenarios can trigger a fault at named points in the broker's code. The names that they
// accept are exactly those that the broker reports.
func TestStaticPointsHaveOneTable(t *testing.T) {
	table := faults.Points()
	if len(table) != int(step.PointCount) {
		t.Fatalf("faults knows %d points, core %d", len(table), step.PointCount)
	}
	for i, p := range table {
		if name := step.Point(i).String(); name != p.Name {
			t.Errorf("point %d is %q in faults and %q in core", i, p.Name, name)
		}
	}
}

// A fault that is triggered by a named point in the broker's code starts when that point
// has been reached the specified number of times.
func TestFaultsWaitForPoints(t *testing.T) {
	for _, point := range []string{"journal-sync", "ack", "ledger-written", "file-rotated"} {
		t.Run(point, func(t *testing.T) {
			p := withFaults(t, 1, func(int) faults.Fault {
				return faults.Fault{Kind: faults.Kill, Target: "broker-1", For: 500 * millisecond}
			})
			p.Faults = p.Faults[:1]
			p.Faults[0].Anchor = faults.Anchor{After: &faults.Event{Point: point, Count: 2, Process: "broker-1"}}
			result, err := sim.Run(sim.Options{Plan: p})
			if err != nil {
				t.Fatal(err)
			}
			if len(result.Faults) != 1 || result.Faults[0].Effective == faults.Never {
				t.Errorf("the fault did not begin: %+v; points: %v", result.Faults, result.Points)
			}
			if !passed(result, "journal-write") || !passed(result, point) {
				t.Errorf("points: %v", result.Points)
			}
		})
	}
}

func passed(r sim.Result, point string) bool {
	for _, c := range r.Points {
		if c.Name == point {
			return c.Times > 0
		}
	}
	return false
}

func TestOnlyLoweredThresholdsAreCounted(t *testing.T) {
	p := plan(t, "../scenarios/whole-api.yaml", 1, "faults=[]", "features={}", "target.nodes=1")
	p.Simulation.Thresholds = map[string]int64{"ledger_max_changes": 1, "piece_bytes": 512}
	result, err := sim.Run(sim.Options{Plan: p})
	if err != nil {
		t.Fatal(err)
	}
	decided := map[string]bool{}
	for _, c := range result.Guards {
		if strings.Contains(c.Name, "_") || c.Name == "seek-overtaken" {
			decided[c.Name] = c.Times > 0
		}
	}
	if want := (map[string]bool{"ledger_max_changes": true, "piece_bytes": false, "seek-overtaken": false}); !maps.Equal(decided, want) {
		t.Errorf("got %v, want %v", decided, want)
	}
}
