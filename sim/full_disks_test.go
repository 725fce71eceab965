package sim_test

import (
	"fmt"
	"slices"
	"testing"

	"pestle/broker/step"
	"pestle/history"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/sim"
)

// Each way of freeing messages makes a cluster with full disks writable again, also after a restart and with
// a broker down.
func TestFullDisks(t *testing.T) {
	testsize.Large(t)
	scenario, err := scenarios.Load("../scenarios/hunt-full-disks.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	downs := []string{scenarios.DownBeforeLoad, scenarios.DownWithLoad, scenarios.DownWhenFull}
	for i, free := range []string{scenarios.FreeByConsuming, scenarios.FreeByEmptying, scenarios.FreeByDeleting} {
		for _, c := range []struct {
			restart bool
			down    string
		}{{false, ""}, {true, ""}, {false, downs[i]}} {
			t.Run(fmt.Sprintf("%s/restart=%t/down=%s", free, c.restart, c.down), func(t *testing.T) {
				p, err := scenarios.Expand(scenario, uint64(1+i))
				if err != nil {
					t.Fatal(err)
				}
				f := p.Simulation.FullDisks
				f.Free, f.Restart, f.Down = free, c.restart, c.down
				result, err := sim.Run(sim.Options{Plan: p, Sink: func(e *history.Event) error {
					if e.What == history.NoteInvariant {
						t.Error(e.Text)
					}
					return nil
				}})
				if err != nil {
					t.Fatal(err)
				}
				if !slices.ContainsFunc(result.Points, func(c sim.Count) bool { return c.Name == step.PointPublishRefusedFull.String() && c.Times > 0 }) {
					t.Error("no publish was refused for lack of space")
				}
			})
		}
	}
}
