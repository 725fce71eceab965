package checker

import "slices"

// findings are the violations and the excused obligations of one property so far.
type findings struct {
	list     []Violation
	unlisted []Violation // Those for which list has no room.
	total    int64
	doubt    string // Description of the first missed deadline whose extension was not observed to its end.

	excused, extended tally
	excusedLater      int64 // Number of the excused obligations whose excuse was recorded after the anomaly.
	longestExtension  int64
}

func (f *findings) add(v Violation) {
	f.total++
	f.keep(v)
}

// keep lists a violation if there is room. The first violation of a cause always gets room, at
// the expense of a repeated cause: otherwise a known finding could hide a new one.
func (f *findings) keep(v Violation) {
	if len(f.list) == MaxViolations && f.firstLike(v) < 0 {
		for i, old := range slices.Backward(f.list) {
			if f.firstLike(old) < i {
				f.keepUnlisted(old)
				f.list = slices.Delete(f.list, i, i+1)
				break
			}
		}
	}
	if len(f.list) < MaxViolations {
		f.list = append(f.list, v)
	} else {
		f.keepUnlisted(v)
	}
}

// firstLike returns the index in list of the first violation with the cause of v, or -1.
func (f *findings) firstLike(v Violation) int {
	return slices.IndexFunc(f.list, func(o Violation) bool { return o.Code == v.Code && o.FaultClass == v.FaultClass })
}

func (f *findings) keepUnlisted(v Violation) {
	if len(f.unlisted) < maxUnlisted {
		f.unlisted = append(f.unlisted, v)
	}
}

// clone returns a copy that a verdict can extend without changing f.
func (f *findings) clone() findings {
	found := *f
	found.list = slices.Clone(f.list)
	found.unlisted = slices.Clip(f.unlisted)
	return found
}

// firstViolations is the number of violations that a verdict lists before it begins to sample.
const firstViolations = MaxViolations / 2

// sample divides the violations into those that a verdict lists, and the others. It lists the first ones, the
// first of each cause, and an even sample of the rest. One fault that loses many messages would otherwise
// hide the later faults from the reports and from shrinking.
func (f *findings) sample() (listed, unlisted []Violation) {
	if len(f.unlisted) == 0 {
		return f.list, nil
	}
	var rest []Violation
	for i, v := range f.list {
		if i < firstViolations || f.firstLike(v) == i {
			listed = append(listed, v)
		} else {
			rest = append(rest, v)
		}
	}
	rest = append(rest, f.unlisted...)
	room := MaxViolations - len(listed)
	for i, v := range rest {
		endsStride := (i+1)*room/len(rest) > i*room/len(rest)
		if endsStride {
			listed = append(listed, v)
		} else {
			unlisted = append(unlisted, v)
		}
	}
	return listed, unlisted
}
