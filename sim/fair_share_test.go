package sim

import (
	"testing"

	"pestle/history"
)

func TestAConsumerStarvesOnlyOnceTheBrokerKnowsItsCredit(t *testing.T) {
	for burstAt, want := range map[int64]bool{2 * millisecond: false, 200 * millisecond: true} {
		x := share{heard: map[string]int64{}}
		x.follow(&history.Event{Ev: history.Note, What: history.NoteConnected, Target: "broker-1"}, second)
		for range starveMessages {
			x.passOver(burstAt)
		}
		if got := x.passOver(burstAt + starveTime); got != want {
			t.Errorf("with a burst for the others %d ms after it connected, starves = %v", burstAt/millisecond, got)
		}
	}
}
