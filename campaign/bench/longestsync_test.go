package bench

import (
	"math"
	"testing"
	"time"
)

func TestLongestSyncCountsOnlyItsRound(t *testing.T) {
	const ms = time.Millisecond
	bounds := []float64{0.001, 0.2, math.Inf(1)}
	before := histogram{bounds: bounds, counts: []uint64{5, 6, 7}, count: 7}
	for name, test := range map[string]struct {
		counts        []uint64
		above, atMost time.Duration
	}{
		"no sync":         {[]uint64{5, 6, 7}, 0, 0},
		"fast syncs":      {[]uint64{105, 106, 107}, 0, ms},
		"one stall":       {[]uint64{105, 107, 108}, ms, 200 * ms},
		"beyond a bucket": {[]uint64{105, 106, 108}, 200 * ms, 0},
	} {
		var during histogram
		during.add(histogram{bounds: bounds, counts: test.counts, count: test.counts[2]}, before)
		if above, atMost := during.highestBucket(); above != test.above || atMost != test.atMost {
			t.Errorf("%s: got %v to %v, want %v to %v", name, above, atMost, test.above, test.atMost)
		}
	}
}
