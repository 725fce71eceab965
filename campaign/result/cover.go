package result

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"

	"pestle/faults"
)

// state is the unit of coverage: a fault kind, an instrumented point in the broker's code,
// and roughly how often the run reached that point.
type state struct {
	fault string // fault kind that took effect, or "" for none
	point string
	size  int // bucket of the point's hit count: its bit length
}

// forEachState calls the callback for each coverage state of a run.
func forEachState(r *Record, met func(state)) {
	any := false
	for _, f := range r.Faults {
		if f.Effective == 0 {
			continue
		}
		any = true
		for _, p := range r.Points {
			met(state{f.Kind, p.Name, bits.Len64(uint64(p.Times))})
		}
	}
	if !any {
		for _, p := range r.Points {
			met(state{"", p.Name, bits.Len64(uint64(p.Times))})
		}
	}
}

// cover computes the coverage of the records, which must be sorted by seed.
func cover(records []*Record, simulated bool) Cover {
	c := Cover{Points: []Point{}, Curve: []Step{}}
	if !simulated {
		return c
	}
	c.Guards = sumGuards(records)
	index := map[string]int{}
	for i, p := range faults.Points() {
		index[p.Name] = i
		c.Points = append(c.Points, Point{Name: p.Name, When: p.When})
	}
	known := map[state]bool{}
	next := 1
	for n, r := range records {
		for _, p := range r.Points {
			if i, ok := index[p.Name]; ok {
				c.Points[i].Times += p.Times
				c.Points[i].Runs++
			}
		}
		forEachState(r, func(s state) { known[s] = true })
		if n+1 == next || n+1 == len(records) {
			c.Curve = append(c.Curve, Step{Runs: int64(n + 1), States: int64(len(known))})
			next = nextCurveStep(next)
		}
	}
	for _, p := range c.Points {
		if p.Runs > 0 {
			c.Reached++
		}
	}
	return c
}

// sumGuards adds up the decisions of the guards that any record lists.
func sumGuards(records []*Record) []Guard {
	sums := map[string]Guard{}
	for _, r := range records {
		for name, times := range r.Guards {
			sums[name] = Guard{Name: name, Times: sums[name].Times + times, Runs: sums[name].Runs + min(times, 1)}
		}
	}
	return slices.SortedFunc(maps.Values(sums), func(a, b Guard) int { return cmp.Compare(a.Name, b.Name) })
}

// nextCurveStep returns the first number above n in the series 1, 2, 5, 10, 20, 50, …, at
// which the coverage curve is sampled.
func nextCurveStep(n int) int {
	for unit := 1; ; unit *= 10 {
		for _, step := range []int{1, 2, 5} {
			if step*unit > n {
				return step * unit
			}
		}
	}
}
