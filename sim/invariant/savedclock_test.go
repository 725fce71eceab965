package invariant_test

import (
	"testing"

	"pestle/sim/invariant"
)

// Broker 1 leads term 2 with a clock that is 1000 ns ahead of the true time.
func TestFollowerMustNotSaveAClockAheadOfItsLeaders(t *testing.T) {
	for _, x := range []struct {
		name         string
		term         uint64
		offset, skew int64
		violates     bool
	}{
		{"the same time", 2, 1000, 0, false},
		{"behind", 2, 0, 0, false},
		{"ahead", 2, 1001, 0, true},
		{"ahead by what faults have moved", 2, 1500, 500, false},
		{"ahead by more than that", 2, 1501, 500, true},
		{"ahead in an earlier term", 1, 5000, 0, false},
	} {
		w := invariant.New()
		w.Show(1, 1, invariant.View{Leads: true, Term: 2})
		w.Saves(1, 1, 2, 1000, 0)
		w.Show(2, 1, invariant.View{Term: 2})
		if found := w.Saves(2, 1, x.term, x.offset, x.skew); (found != nil) != x.violates {
			t.Errorf("%s: got the violation %+v", x.name, found)
		}
	}
}
