package reports

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/history"
)

func TestDeprecatedFailoversReadsAWholeHistory(t *testing.T) {
	got := Failovers(clusterPlan(), []history.Event{
		{T: 100, Ev: history.Fault, Ref: 1, What: "kill", Target: "broker-1", Edge: history.EdgeEffective},
		{T: 105, Ev: history.Attempt, ID: "a", Try: 1},
		{T: 150, Ev: history.Ack, ID: "a", Try: 1},
	})
	if diff := cmp.Diff([]Failover{{Fault: 1, Process: "broker-1", FirstAck: 50}}, got); diff != "" {
		t.Error(diff)
	}
}

func TestDeprecatedStoryFieldStandsForMoments(t *testing.T) {
	run, verdict, events := clusterRun()
	want, _ := NewStory(run, verdict, events)
	run.Story, run.Moments = run.Moments, nil
	got, _ := NewStory(run, verdict, events)
	if diff := cmp.Diff(want.Lines(), got.Lines()); diff != "" {
		t.Error(diff)
	}
}
