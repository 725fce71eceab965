package fleet

import (
	"testing"

	"pestle/history"
)

func TestARecoveryThatIsCutShortCounts(t *testing.T) {
	for _, end := range []history.Event{
		{T: 95, Ev: history.Fault, Ref: 2, Edge: history.EdgeEffective},
		{T: 95, Ev: history.Phase, What: history.PhaseDrain},
	} {
		var w runMetrics
		for _, e := range []history.Event{
			{T: 1, Ev: history.Fault, Ref: 1, Edge: history.EdgeEffective},
			{T: 10, Ev: history.Fault, Ref: 1, Edge: history.EdgeEnded},
			{T: 20, Ev: history.Attempt, ID: "a"},
			{T: 90, Ev: history.Fail, ID: "a"},
			end,
			{T: 99, Ev: history.Attempt, ID: "a"},
		} {
			w.observe(e)
		}
		if w.recovery == nil || w.recovery.Took != 80 {
			t.Errorf("before a %v event, the recovery is %+v, want 80 ns", end.Ev, w.recovery)
		}
	}
}
