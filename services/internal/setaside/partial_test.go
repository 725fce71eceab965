package setaside

import (
	"strings"
	"testing"
)

func TestAnEffectOfAnUnfinishedInputIsNoQueueEntry(t *testing.T) {
	const healthy, partial = "producer-1-1", "producer-1-2"
	e := Evidence{Healthy: healthy, Partial: []string{partial}, Found: []Location{
		{Input: healthy, Where: "invoices", Queued: true},
		{Input: partial, Where: "invoices", Queued: true},
		{Input: partial, Where: "mails", Queued: true},
	}}
	var places []string
	for _, note := range e.Judge() {
		places = append(places, note.Where)
	}
	if got := strings.Join(places, " "); got != "mails" {
		t.Errorf("the input is located in %q, want only mails", got)
	}
}
