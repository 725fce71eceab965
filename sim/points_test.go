package sim_test

import (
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
