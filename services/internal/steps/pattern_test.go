package steps

import (
	"testing"

	"pestle/faults/tracer"
)

func TestAStepContinuesAnotherOnlyIfOneThreadAlwaysMakesBoth(t *testing.T) {
	instance := &life{}
	madeBy := func(at int64, threads ...int) *pattern {
		p := &pattern{}
		for sample, tid := range threads {
			c := &call{Event: tracer.Event{At: at, TID: tid}, life: instance}
			p.examples = append(p.examples, example{write: write{call: c}, sample: sample})
		}
		return p
	}
	previous := madeBy(1, 7, 8, 7)
	for name, c := range map[string]struct {
		next *pattern
		want bool
	}{
		"the same thread each time": {madeBy(2, 7, 8, 7), true},
		"another thread once":       {madeBy(2, 7, 8, 9), false},
		"missing from one sample":   {madeBy(2, 7, 8), false},
		"made earlier":              {madeBy(0, 7, 8, 7), false},
	} {
		if got := c.next.follows(previous, sameThread); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
