package effects

import (
	"slices"
	"testing"
	"time"

	"pestle/internal/appnote"
	"pestle/services"
)

func TestAnEffectIsFoundByTheReturnedID(t *testing.T) {
	var found []string
	application := &services.Application{Send: &services.Send{HTTP: &services.SendHTTP{Returns: "id"}}}
	l := newTestLedger(services.Plan{Application: application}, func(n appnote.Note) {
		e := n.(appnote.Effect)
		found = append(found, e.Input+e.Text)
	})
	l.Returned("producer-1-1", "7")
	l.Returned("producer-1-2", "pay_00000001")
	l.Returned("producer-1-3", "8")
	l.Returned("producer-1-4", "7")
	l.Listed("", time.Time{}, []byte("7\namount 8\nresult-pay_000000012 result-pay_00000001\npay_000000013\n99\n"), false)
	if want := []string{"producer-1-1", "producer-1-2"}; !slices.Equal(found, want) {
		t.Errorf("found %q, want %q", found, want)
	}
}
