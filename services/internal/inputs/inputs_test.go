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

func TestAnInputIsDoneWhenItHasAllItsEffects(t *testing.T) {
	const id = "producer-1-1"
	sent := history.Event{Ev: history.Attempt, ID: id}
	row := history.AppNote(appnote.Effect{Name: "row", Input: id})
	mail := history.AppNote(appnote.Effect{Name: "mail", Input: id})
	for name, test := range map[string]struct {
		lines []history.Event
		want  int
	}{
		"one effect":           {[]history.Event{sent, row}, 0},
		"one effect twice":     {[]history.Event{sent, row, row}, 0},
		"both":                 {[]history.Event{sent, row, row, mail}, 1},
		"one before its send":  {[]history.Event{mail, sent, row}, 1},
		"a repeat after those": {[]history.Event{sent, row, mail, row}, 2},
	} {
		record := New("row", "mail")
		for _, line := range test.lines {
			record.Observe(1, &line)
		}
		if got := record.Get(id).Effects; got != test.want {
			t.Errorf("%s: the input counts %d effects, want %d", name, got, test.want)
		}
	}
}
