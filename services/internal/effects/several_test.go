package effects

import (
	"testing"
	"time"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/workload"
)

func ledgerOfRowAndEvent(note func(appnote.Note)) *Ledger {
	plan := planWith(history.EffectsAtLeastOnce)
	plan.Application.Effects = []services.Effect{{Name: "row", List: []string{"list"}}, {Name: "event", Output: "out"}}
	return newTestLedger(plan, note)
}

func TestAnInputIsAwaitedUntilItHasEachEffect(t *testing.T) {
	const id = "producer-1-1"
	l := ledgerOfRowAndEvent(func(appnote.Note) {})
	l.Listed("row", time.Time{}, []byte(id), false)
	if !l.Awaits(id) {
		t.Error("an input without its event is not awaited")
	}
	if l.First() != "" {
		t.Error("an input without its event counts as healthy")
	}
	l.Delivered("event", workload.Delivery{Body: []byte(id), Position: "1"}, true)
	if l.Awaits(id) {
		t.Error("an input with both effects is awaited")
	}
}

func TestAListingDoesNotRemoveAnotherEffect(t *testing.T) {
	var tr transcript
	l := ledgerOfRowAndEvent(tr.note)
	l.Delivered("event", workload.Delivery{Body: []byte("producer-1-1"), Position: "1"}, true)
	l.Listed("row", time.Time{}, nil, true)
	tr.want(t, "app-effect producer-1-1 1")
}
