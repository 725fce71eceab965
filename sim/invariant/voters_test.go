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
