package sim_test

import (
	"testing"

	"pestle/history/queue"
	"pestle/internal/testsize"
	"pestle/sim"
)

// The generator's run repeats exactly, answers each of its requests, and ends with a listing of
// every topic that it has used.
func TestGeneratorRepeatsAndEndsWithAListing(t *testing.T) {
	testsize.Large(t)
	p := plan(t, "../scenarios/whole-api.yaml", 2, "phases.chaos=16s", "faults=[{kind: kill, target: leader, for: 200ms}]")
	result, verdict, err := runAndCheck(p, sim.Options{})
	if err != nil {
		t.Fatal(err)
	}
	requireNoViolations(t, verdict)
	open, unlisted, deliveries := map[int]bool{}, map[string]bool{}, 0
	for _, e := range result.Histories[0].Events {
		if !queue.IsRecord(e.What) {
			continue
		}
		record, err := queue.Decode(&e)
		if err != nil {
			t.Fatal(err)
		}
		switch r := record.(type) {
		case *queue.Request:
			open[r.N], unlisted[r.Topic] = true, true
		case *queue.Result:
			delete(open, r.N)
		case *queue.Delivery:
			deliveries++
		case *queue.Audited:
			delete(unlisted, r.Topic)
		}
	}
	if len(open) > 0 || len(unlisted) > 0 || deliveries == 0 {
		t.Errorf("after %d deliveries, the requests %v have no result and the topics %v were not listed", deliveries, open, unlisted)
	}
	if again, err := sim.Run(sim.Options{Plan: p}); err != nil || again.TraceHash != result.TraceHash {
		t.Errorf("the second run has the trace hash %x instead of %x (error: %v)", again.TraceHash, result.TraceHash, err)
	}
}

// Restarted clients resume from their histories, so they must do the same without the discarded events.
func TestDiscardingHistoriesChangesNoRun(t *testing.T) {
	testsize.Large(t)
	p := plan(t, "../scenarios/whole-api.yaml", 2, "target.nodes=1", "phases.chaos=16s",
		"faults=[{kind: kill, target: producer, times: 2, for: 200ms}, {kind: kill, target: consumer, times: 2, for: 200ms}]")
	kept, err := sim.Run(sim.Options{Plan: p})
	if err != nil {
		t.Fatal(err)
	}
	got, err := sim.Run(sim.Options{Plan: p, DiscardHistories: true})
	if err != nil || got.TraceHash != kept.TraceHash || len(got.Histories) > 0 {
		t.Errorf("the run has %d histories, and the trace hash %x instead of %x (error: %v)", len(got.Histories), got.TraceHash, kept.TraceHash, err)
	}
}
