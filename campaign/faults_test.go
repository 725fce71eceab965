package campaign

import (
	"testing"

	"pestle/reports"
	"pestle/services/report"
)

func TestFaultsOnCallsAreCountedOnce(t *testing.T) {
	application := &reports.Application{Trials: []report.Trial{
		{Name: "kill/store", Class: "crash", TookEffect: true}, {Name: "reset/store", Class: "failed-call", TookEffect: true},
		{Name: "reset/ack", Class: "failed-call"}, {Name: "input/empty", Class: "bad-input", TookEffect: true},
	}}
	var summary reports.FaultSummary
	for range 2 {
		addCallFaults(&summary, report.Run{Application: application}.CallFaults())
		if got, want := summary.Total(), "2 of 3 planned faults took effect"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
