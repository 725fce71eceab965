package shrink

// minimize implements delta debugging (Zeller and Hildebrandt). It returns an ascending
// subset of 0…n-1 that satisfies the predicate and from which no single element can be
// removed. The full set is assumed to satisfy it. If the predicate is nondeterministic or
// gives up, the result is the smallest subset that it accepted.
func minimize(n int, fails func(keep []int) bool) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	if n == 0 || fails(nil) {
		return nil
	}
	parts := 2
	for len(all) > 1 {
		smaller, alone := reduce(all, parts, fails)
		switch {
		case smaller == nil && parts == len(all):
			return all
		case smaller == nil:
			parts = min(2*parts, len(all))
		case alone:
			all, parts = smaller, 2
		default:
			all, parts = smaller, max(parts-1, 2)
		}
	}
	return all
}

// reduce splits the set into parts and tries each part by itself, then each part's
// complement. It returns the first failing subset, or nil, and whether that subset is a
// single part.
func reduce(all []int, parts int, fails func([]int) bool) (smaller []int, alone bool) {
	bound := func(i int) int { return len(all) * i / parts }
	for i := range parts {
		if part := all[bound(i):bound(i+1)]; fails(part) {
			return part, true
		}
	}
	if parts == 2 {
		return nil, false // with two parts, each complement was already tried
	}
	for i := range parts {
		rest := append(append([]int(nil), all[:bound(i)]...), all[bound(i+1):]...)
		if fails(rest) {
			return rest, false
		}
	}
	return nil, false
}
