package checker

import (
	"fmt"
	"slices"
)

// starvation is when some broker waited for a processor rather than ran. What is late
// then tells of the machine, not of the target; but neither is it known to be in time.
type starvation []stretch // in order, apart from each other

type stretch struct{ from, to int64 }

// add notes a stretch that ends no earlier than all before it.
func (s *starvation) add(from, to int64) {
	for n := len(*s); n > 0 && (*s)[n-1].to >= from; n-- {
		from, *s = min(from, (*s)[n-1].from), (*s)[:n-1]
	}
	*s = append(*s, stretch{from, to})
}

// within returns how much of a stretch it took.
func (s starvation) within(from, to int64) (total int64) {
	for _, each := range slices.Backward(s) {
		if each.to <= from {
			break
		}
		total += max(0, min(to, each.to)-max(from, each.from))
	}
	return total
}

// tooLate adds a violation that is nothing but a missed bound. If brokers were starved for
// half of the recovery bound before it, it is a doubt instead, and the run cannot pass.
func (r *run) tooLate(f *findings, v Violation) {
	starved := r.starved.within(v.T-r.recovery(), v.T)
	if starved == 0 || 2*starved < r.recovery() {
		f.add(v)
	} else if f.doubt == "" {
		f.doubt = fmt.Sprintf("%s, at %s, but a broker waited for a processor in %s of the %s before: run it on a calmer machine",
			describe(v.Code), r.at(v.T), seconds(starved), seconds(r.recovery()))
	}
}
