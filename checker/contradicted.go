package checker

import "slices"

// ContradictedFaults lists, by their numbers in the plan, the faults that were reported as
// effective although the history shows that their targets kept working. They do not count
// as coverage.
func (c *Checker) ContradictedFaults() []int {
	refs := slices.Clone(c.faults.contradicted)
	//det:orderfree the list is sorted
	for ref, list := range c.faults.byRef {
		if allContradicted(list, c.now) {
			refs = append(refs, ref)
		}
	}
	slices.Sort(refs)
	return refs
}

// allContradicted reports whether every process and link that a fault hit kept working
// despite it.
func allContradicted(list []*fault, now int64) bool {
	return len(list) > 0 && !slices.ContainsFunc(list, func(f *fault) bool { return !f.contradicted(now) })
}
