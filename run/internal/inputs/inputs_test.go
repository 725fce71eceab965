package inputs

import (
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
)

func TestWhichInputsAreAwaited(t *testing.T) {
	const id = "producer-1-1"
	sent := history.Event{Ev: history.Attempt, ID: id}
	acked := history.Event{Ev: history.Ack, ID: id}
	effect := history.AppNote(appnote.Effect{Input: id})
	dead := history.AppNote(appnote.DeadLetter{Input: id})
	revived := history.AppNote(appnote.DeadLetter{Input: id, Left: true})
	for name, test := range map[string]struct {
		lines []history.Event
		want  int
	}{
		"not accepted":             {[]history.Event{sent}, 0},
		"accepted twice":           {[]history.Event{sent, acked, acked}, 1},
		"done":                     {[]history.Event{sent, acked, effect}, 0},
		"its effect is seen first": {[]history.Event{effect, sent, acked}, 0},
		"a dead letter":            {[]history.Event{sent, acked, dead}, 0},
		"no longer a dead letter":  {[]history.Event{sent, acked, dead, revived}, 1},
	} {
		record := New()
		for _, line := range test.lines {
			record.Observe(1, &line)
		}
		if got := len(record.Awaited()); got != test.want {
			t.Errorf("%s: %d inputs are awaited, want %d", name, got, test.want)
		}
	}
}
