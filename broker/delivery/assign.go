package delivery

// assign returns the owner of each partition, given the previous owners and the members that
// may own partitions now. A zero owner means that there is none.
//
// The members' shares differ by at most one partition. Among all such assignments, the result
// is one that changes the fewest owners. Where there is a choice, earlier members come first.
func assign[M comparable](previous, members []M) []M {
	next := make([]M, len(previous))
	if len(members) == 0 {
		return next
	}
	held := make(map[M]int, len(members))
	for _, m := range members {
		held[m] = 0
	}
	// A member keeps its partitions up to its share. The larger shares go to members that
	// already have that many, because each of them saves a move.
	share, larger := len(previous)/len(members), len(previous)%len(members)
	var free []int
	for i, m := range previous {
		n, stays := held[m]
		switch {
		case stays && n < share:
		case stays && n == share && larger > 0:
			larger--
		default:
			free = append(free, i)
			continue
		}
		next[i], held[m] = m, n+1
	}
	for _, limit := range []int{share, share + 1} {
		for _, m := range members {
			for ; held[m] < limit && len(free) > 0; free = free[1:] {
				next[free[0]] = m
				held[m]++
			}
		}
	}
	return next
}
