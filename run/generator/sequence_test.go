package generator

import (
	"slices"
	"testing"

	"pestle/faults"
	"pestle/internal/testsize"
)

func TestAnInterruptionComesOnceAtItsPointOrAfterItsWait(t *testing.T) {
	for passedAt, want := range map[int64]int64{second: second, 2 * second: longestAmbush} {
		w := newPlayback(Config{})
		var got []int64
		note := func(_ *topic, then func()) {
			got = append(got, w.now)
			then()
		}
		inTurn(interrupt(note, note, "seek-started"), note)(w.generator.addTopic("t"), func() {})
		w.After(millisecond, func() { w.generator.Passed("ack") })
		w.After(passedAt, func() { w.generator.Passed("seek-started") })
		if w.run(3 * second); !slices.Equal(got, []int64{0, want, want}) {
			t.Errorf("with the point at %d, the actions ran at %v", passedAt, got)
		}
	}
}

func TestSequencesWaitForPointsThatExist(t *testing.T) {
	awaited := 0
	for seed := range testsize.Pick[uint64](4, 20) {
		w := newPlayback(Config{Seed: seed, Kinds: []string{"drawn-1", "drawn-2"}, MaxReady: MostReady, MaxRequest: largestRequest, MaxLevel: 3})
		w.run(30 * second)
		for name := range w.generator.points {
			awaited++
			if _, exists := faults.FindPoint(name); !exists {
				t.Errorf("a sequence waits for %q, which is no point", name)
			}
		}
	}
	if awaited == 0 {
		t.Error("no sequence waited for a point")
	}
}
