package effects

import (
	"slices"
	"testing"
	"time"

	"pestle/internal/appnote"
	"pestle/services"
)

func TestACallWithoutAnIDIsNoEffect(t *testing.T) {
	var plan services.Plan
	plan.Application = &services.Application{Calls: "POST pay.example"}
	var inputs []string
	l := newTestLedger(plan, func(n appnote.Note) { inputs = append(inputs, n.(appnote.Effect).Input) })
	l.Listed("", time.Time{}, []byte("POST pay.example/login\nPOST pay.example/charges producer-1-1\nPOST pay.example/charges producer-1-1\n"), true)
	if want := []string{"producer-1-1", "producer-1-1"}; !slices.Equal(inputs, want) {
		t.Errorf("the effects are of %q, want %q", inputs, want)
	}
}
