package campaign

import (
	"slices"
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

func TestFaultsGetTheTimesOfTheHistory(t *testing.T) {
	times := faultTimes{chaos: 1000, effective: map[int]int64{1: 1500}, ended: map[int]int64{1: 1900}}
	got := times.correct([]faults.Entry{
		{Ref: 1, Asked: 8, Effective: 10, Ended: 20},
		{Ref: 2, Asked: 30, Effective: faults.Never, Ended: faults.Never},
	})
	want := []faults.Entry{
		{Ref: 1, Asked: 498, Effective: 500, Ended: 900},
		{Ref: 2, Asked: 520, Effective: faults.Never, Ended: faults.Never},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
