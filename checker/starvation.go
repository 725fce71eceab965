package checker

import (
	"fmt"
	"slices"
)

// starvation lists the intervals in which a broker was waiting for CPU. A deadline missed
// then is the machine's fault, so it is neither a violation nor a pass.
type starvation []stretch // Sorted and non-overlapping.

type stretch struct{ from, to int64 }

// add records an interval, merging overlaps. It must not end before any earlier interval.
func (s *starvation) add(from, to int64) {
	for n := len(*s); n > 0 && (*s)[n-1].to >= from; n-- {
		from, *s = min(from, (*s)[n-1].from), (*s)[:n-1]
	}
	*s = append(*s, stretch{from, to})
}

// within returns the total starvation time between from and to.
func (s starvation) within(from, to int64) (total int64) {
	for _, each := range slices.Backward(s) {
		if each.to <= from {
			break
		}
		total += max(0, min(to, each.to)-max(from, each.from))
	}
	return total
}

// addMissedDeadline adds a violation for a missed deadline. If brokers were starved of CPU
// for at least half of the time that they were allowed, it makes the result inconclusive
// instead.
func (r *run) addMissedDeadline(f *findings, v Violation) {
	starved := r.starved.within(v.T-r.recovery(), v.T)
	if starved == 0 || 2*starved < r.recovery() {
		f.add(v)
	} else if f.doubt == "" {
		f.doubt = fmt.Sprintf("a deadline was missed at %s (%s), but a broker was waiting for CPU during %s of the preceding %s; use a less loaded machine",
			r.at(v.T), describe(v.Code), duration(starved), duration(r.recovery()))
	}
}
