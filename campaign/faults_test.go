package campaign

import (
	"testing"

	"pestle/reports"
)

func TestFaultsOnCallsAreCountedOnce(t *testing.T) {
	application := &reports.Application{Trials: []reports.ApplicationTrial{
		{Name: "kill/store", TookEffect: true}, {Name: "reset/store", TookEffect: true}, {Name: "reset/ack"}, {Name: "input/empty", TookEffect: true},
	}}
	var summary reports.FaultSummary
	for range 2 {
		addCallFaults(&summary, application)
		if got, want := summary.Total(), "2 of 3 planned faults took effect"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
