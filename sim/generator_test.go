package sim_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"pestle/history"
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

// Only a node that is still joining is spared the model's bound on the age of an answer. The answers of a
// voter that lags, here because it is cut off, must reach the history.
func TestALaggingVotersStatisticsAreRecorded(t *testing.T) {
	testsize.Large(t)
	for seed := uint64(2); seed <= 9; seed++ { // Not every schedule asks such a broker.
		if countStatisticsOfCutOffBrokers(t, seed) > 0 {
			return
		}
	}
	t.Error("no history has statistics from a broker that had been cut off for a second")
}

func countStatisticsOfCutOffBrokers(t *testing.T, seed uint64) (answers int) {
	p := plan(t, "../scenarios/whole-api.yaml", seed, "faults=[{kind: partition, target: follower, shape: isolate, times: 3, for: 4s}]")
	result, err := sim.Run(sim.Options{Plan: p})
	if err != nil {
		t.Fatal(err)
	}
	var events []history.Event
	for _, h := range result.Histories {
		events = append(events, h.Events...)
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.T, b.T) })
	cutOffSince, asked := map[string]int64{}, map[int]bool{}
	for _, e := range events {
		if e.Ev == history.Fault && e.Edge == history.EdgeEffective {
			cutOffSince[e.Target] = e.T
		} else if e.Ev == history.Fault {
			delete(cutOffSince, e.Target)
		}
		record, _ := queue.Decode(&e) // other events give no record
		switch r := record.(type) {
		case *queue.Request:
			since, isCutOff := cutOffSince[r.Broker]
			asked[r.N] = r.Op == queue.Stats && isCutOff && e.T > since+int64(time.Second)
		case *queue.Result:
			if asked[r.N] && r.Outcome == queue.OK {
				answers++
			}
		}
	}
	return answers
}
