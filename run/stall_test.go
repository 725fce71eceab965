package run

import (
	"testing"

	"pestle/internal/appnote"
)

// The driver measures a stall on its own clock, so the stall can be longer than a wait that it overlaps.
// A negative duration would make the whole history unreadable.
func TestAWaitWithinAStallIsRecordedAsZero(t *testing.T) {
	m := booted(t, planOf())
	world := serviceRun{m}
	began := world.Now()
	var fx Effects
	m.Step(2*second, Event{Kind: Stood, For: 2*second + millisecond}, &fx)
	world.Note(appnote.InvariantAwaited{For: world.Now() - began})
	if line := fx.List[len(fx.List)-1].Line; line.Defer != 0 {
		t.Errorf("the note %s has a duration of %d ns", line.What, line.Defer)
	}
}
