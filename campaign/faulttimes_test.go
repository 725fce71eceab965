package campaign

import (
	"testing"

	"pestle/faults"
	"pestle/history"
)

func TestFaultTimesFollowTheHistoryWhenThePlanWaits(t *testing.T) {
	times := newFaultTimes()
	times.observe(&history.Event{T: 100, Ev: history.Phase, What: history.PhaseChaos})
	times.observe(&history.Event{T: 115, Ev: history.Fault, Edge: history.EdgeEffective, Ref: 2})
	times.observe(&history.Event{T: 127, Ev: history.Fault, Edge: history.EdgeEnded, Ref: 2})
	if from, to := times.span(faults.Entry{Ref: 2, Effective: 4, Ended: 5}); from != 115 || to != 127 {
		t.Errorf("the fault lasted from %d to %d, want 115 to 127", from, to)
	}
}
