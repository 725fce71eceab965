package delivery

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
)

func count(owners []int, member int) (n int) {
	for _, m := range owners {
		if m == member {
			n++
		}
	}
	return n
}

// fewestMoves tries every choice of the members that get a larger share.
func fewestMoves(previous, members []int) int {
	share, larger := len(previous)/len(members), len(previous)%len(members)
	fewest := len(previous)
	for choice := range uint(1) << len(members) {
		if bits.OnesCount(choice) != larger {
			continue
		}
		moves := len(previous)
		for i, m := range members {
			moves -= min(count(previous, m), share+int(choice>>i&1))
		}
		fewest = min(fewest, moves)
	}
	return fewest
}

func TestAssignmentIsBalancedAndMovesTheFewestPartitions(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		previous := make([]int, 1+r.IntN(20))
		for i := range previous {
			previous[i] = r.IntN(1 + r.IntN(9))
		}
		members := r.Perm(8)[:1+r.IntN(7)]
		for i := range members {
			members[i]++
		}
		next := assign(previous, members)
		moves, share := 0, len(next)/len(members)
		for i, m := range next {
			if m != previous[i] {
				moves++
			}
			if !slices.Contains(members, m) {
				t.Fatalf("assign(%v, %v) = %v: partition %d has no member as its owner", previous, members, next, i)
			}
		}
		if slices.ContainsFunc(members, func(m int) bool { return count(next, m) != share && count(next, m) != share+1 }) {
			t.Fatalf("assign(%v, %v) = %v, which is not balanced", previous, members, next)
		}
		if want := fewestMoves(previous, members); moves != want {
			t.Fatalf("assign(%v, %v) = %v: %d partitions move, but %d would do", previous, members, next, moves, want)
		}
		if slices.Reverse(members); !slices.Equal(assign(next, members), next) {
			t.Fatalf("the assignment %v changes although its members %v do not", next, members)
		}
	}
}
