package campaign

import (
	"cmp"

	"pestle/faults"
	"pestle/history"
)

// faultTimes places faults on the history's clock. The fault journal cannot, because its clock
// stands still while the plan waits, for example for an administrative operation.
type faultTimes struct {
	chaos, end       int64
	effective, ended map[int]int64 // by the fault's Ref
}

func newFaultTimes() *faultTimes {
	return &faultTimes{effective: map[int]int64{}, ended: map[int]int64{}}
}

func (t *faultTimes) observe(e *history.Event) {
	switch t.end = e.T; {
	case e.Ev == history.Phase && e.What == history.PhaseChaos:
		t.chaos = cmp.Or(t.chaos, e.T)
	case e.Ev == history.Fault && e.Edge == history.EdgeEffective:
		t.effective[e.Ref] = cmp.Or(t.effective[e.Ref], e.T)
	case e.Ev == history.Fault && e.Edge == history.EdgeEnded:
		t.ended[e.Ref] = e.T
	}
}

// span returns when a fault took effect and when it ended. The journal supplies a time that the
// history lacks.
func (t *faultTimes) span(e faults.Entry) (from, to int64) {
	from = cmp.Or(t.effective[e.Ref], t.chaos+e.Effective)
	if e.Ended == faults.Never {
		return from, t.end
	}
	return from, cmp.Or(t.ended[e.Ref], from+e.Ended-e.Effective)
}
