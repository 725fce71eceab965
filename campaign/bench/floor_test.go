package bench

import (
	"os"
	"testing"
	"time"
)

func TestTheFloorIgnoresAStallOfAMinority(t *testing.T) {
	const fast, slow, stall = time.Millisecond, 8 * time.Millisecond, time.Second
	got := latencyOf(majorityLatency([][]time.Duration{{stall, fast}, {fast, stall}, {fast, slow}}))
	if got.Count != 2 || got.P50.Round(fast) != fast || got.Max.Round(fast) != slow {
		t.Errorf("got %+v, want latencies of %v and %v", got, fast, slow)
	}
}

func TestTheFloorCountsEveryMessageAndLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	var f floor
	defer f.close()
	if err := f.open(dir, 1); err != nil {
		t.Fatal(err)
	}
	if err := f.measure(t.Context(), Load{Rate: 100_000, Size: floorFileSize / 64, For: time.Millisecond}); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 || f.rounds[0].Count != 100 {
		t.Errorf("%d of 100 messages were counted, and these files are left: %v (%v)", f.rounds[0].Count, left, err)
	}
}
