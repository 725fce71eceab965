package consensus

import (
	"slices"
	"testing"
)

func TestTimeAsideDoublesUpToItsLimitAndIsForgotten(t *testing.T) {
	var a aside
	var lengths []uint64
	for _, calm := range []uint64{1, 0, 0, 0, 0, forgetAsideTicks - 1, forgetAsideTicks} {
		now := a.until + calm
		a.begin(now)
		a.begin(now + 1) // Another group is transferred.
		lengths = append(lengths, a.until-now)
	}
	if want := []uint64{200, 400, 800, 1600, 3200, 3200, 200}; !slices.Equal(lengths, want) {
		t.Errorf("the node stays aside for %v ticks, want %v", lengths, want)
	}
}
