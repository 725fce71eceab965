package figures

import "slices"

// period is the time between two moments of the history's clock.
type period struct{ from, to int64 }

func (p period) length() int64 { return max(0, p.to-p.from) }

// periods is a set of times, as sorted and disjoint periods.
type periods []period

// add adds a period, which must not end before the latest one begins.
func (l *periods) add(p period) {
	list := *l
	for len(list) > 0 && list[len(list)-1].to >= p.from {
		last := list[len(list)-1]
		p, list = period{min(p.from, last.from), max(p.to, last.to)}, list[:len(list)-1]
	}
	*l = append(list, p)
}

// outside returns the length of the part of p that is not in the set.
func (l periods) outside(p period) int64 {
	rest := p.length()
	for _, each := range slices.Backward(l) {
		if each.to <= p.from {
			break
		}
		rest -= period{max(p.from, each.from), min(p.to, each.to)}.length()
	}
	return rest
}

// dropBefore forgets the periods that end before time t.
func (l *periods) dropBefore(t int64) {
	*l = slices.DeleteFunc(*l, func(p period) bool { return p.to < t })
}
