package campaign

import (
	"cmp"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/rundir"
	"pestle/scenarios"
)

// faultTimes places faults on the history's clock. The clock of the schedule stands still while
// the plan waits, for example for the evidence of an episode.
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

// withTrueTimes returns the schedule's entries of the run in dir, with the times that its history has.
func withTrueTimes(dir string, entries []faults.Entry) []faults.Entry {
	saved, err := stream.OpenFile(rundir.History(dir, scenarios.Harness))
	if err != nil || len(entries) == 0 { // the run has not got as far as a fault
		return entries
	}
	t := newFaultTimes()
	_ = saved.Walk(func(e *history.Event) error { // the checker reports a damaged history
		t.observe(e)
		return nil
	})
	return t.correct(entries)
}

// correct moves entries to the history's clock. A fault without an effect left no event, so it moves as far as
// the latest fault that was asked for before it.
func (t *faultTimes) correct(entries []faults.Entry) []faults.Entry {
	entries = slices.Clone(entries)
	byAsking := make([]*faults.Entry, len(entries))
	for i := range entries {
		byAsking[i] = &entries[i]
	}
	slices.SortStableFunc(byAsking, func(a, b *faults.Entry) int { return cmp.Compare(a.Asked, b.Asked) })
	waited := int64(0)
	for _, e := range byAsking {
		if at := t.effective[e.Ref]; at != 0 && e.Effective != faults.Never {
			waited = max(0, at-t.chaos) - e.Effective
		}
		for _, at := range []*int64{&e.Asked, &e.Effective, &e.Ended} {
			if *at != faults.Never {
				*at = max(0, *at+waited)
			}
		}
		if at := t.ended[e.Ref]; at != 0 && e.Ended != faults.Never {
			e.Ended = max(0, at-t.chaos)
		}
	}
	return entries
}
