package invariant

import "testing"

// After a membership change, the smaller of the old and new group sizes counts for a while,
// because the old voters may have committed some entries that follow the change.
func TestFewestVoters(t *testing.T) {
	w := &Watch{}
	for _, step := range []struct {
		applied uint64
		voters  []uint64 // nil if the membership does not change
		want    int
	}{
		{10, nil, 3}, {20, []uint64{1, 2}, 2}, {30, []uint64{1}, 1}, {40, []uint64{1, 4}, 1},
		{41 + maxVoterLag, nil, 2}, {1000, []uint64{1, 4, 5}, 2}, {1001 + maxVoterLag, nil, 3},
	} {
		if w.group(0).applied = step.applied; step.voters != nil {
			_ = w.Votes(0, step.applied, step.voters)
		}
		if got := w.FewestVoters(0, 3); got != step.want {
			t.Errorf("at index %d: %d voters, want %d", step.applied, got, step.want)
		}
	}
}

func TestVoterCount(t *testing.T) {
	for name, x := range map[string]struct {
		sizes  []int // the cluster's sizes according to brokers that know of node 3's removal
		voters [][]uint64
		breach bool
	}{
		"a replacement":                       {[]int{3}, [][]uint64{{1, 2, 3, 4}, {1, 2, 4}}, false},
		"a removal":                           {[]int{2}, [][]uint64{{1, 2}}, false},
		"a removal, and then an addition":     {[]int{2, 3}, [][]uint64{{1, 2}, {1, 2, 4}}, false},
		"the old node leaves before the new":  {[]int{3}, [][]uint64{{1, 2}}, true},
		"a node leaves that was not removed":  {[]int{2}, [][]uint64{{1, 3}}, true},
		"a node leaves without any operation": {nil, [][]uint64{{1, 2}}, true},
	} {
		w := &Watch{}
		for _, size := range x.sizes {
			w.Removed(3, size)
		}
		found := w.Votes(0, 1, []uint64{1, 2, 3})
		for i := 0; i < len(x.voters) && found == nil; i++ {
			found = w.Votes(0, uint64(2+i), x.voters[i])
		}
		if (found != nil) != x.breach || x.breach && found.Name != VoterCount {
			t.Errorf("%s: %+v", name, found)
		}
	}
}

func TestDiskMustHaveTheMembersAndTheVote(t *testing.T) {
	running := View{Term: 2, Commit: 5, Applied: 5, Last: 5, Chain: 7, Members: 0b1110, Vote: 2, GaveTerm: 2, Gave: 2}
	for want, change := range map[string]func(*View){
		"":        func(*View) {},
		SameState: func(v *View) { v.Members = 0b0110 },
		VoteKept:  func(v *View) { v.Vote = 0 },
	} {
		w, disk := New(), running
		if found := w.Show(1, 0, running); found != nil {
			t.Fatal(found)
		}
		change(&disk)
		if found := w.Durable(1, 0, disk); (found == nil) != (want == "") || found != nil && found.Name != want {
			t.Errorf("got %+v, want %q", found, want)
		}
	}
}
