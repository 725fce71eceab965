package trials

import (
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
)

func TestTheWarmUpWaitsForEachEffect(t *testing.T) {
	row := appnote.Effect{Name: "row", Input: "producer-1-1"}
	for name, test := range map[string]struct {
		found []appnote.Effect
		want  string // a part of the error; "" if the warm-up is over
	}{
		"none":                {nil, "the application had no effect within"},
		"one":                 {[]appnote.Effect{row}, "never had the effect mail within"},
		"one without an id":   {[]appnote.Effect{{Name: "row", Text: "header"}}, "never had the effect mail within"},
		"each of other input": {[]appnote.Effect{row, {Name: "mail", Input: "producer-1-2"}}, "but no input had all"},
		"both":                {[]appnote.Effect{row, {Name: "mail", Input: "producer-1-1"}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			application := &services.Application{Builtin: "copier", Effects: []services.Effect{{Name: "row"}, {Name: "mail"}}}
			m := NewTest(services.Plan{Application: application}, nil, stillRun{})
			m.Observe(&history.Event{Ev: history.Attempt, ID: "producer-1-1"})
			m.Observe(&history.Event{Ev: history.Attempt, ID: "producer-1-2"})
			for _, effect := range test.found {
				line := history.AppNote(effect)
				m.Observe(&line)
			}
			if got := m.awaitsFirstEffect(); got != (test.want != "") {
				t.Errorf("the warm-up goes on: %t", got)
			}
			if got := m.describeMissingEffects(); !strings.Contains(got, test.want) {
				t.Errorf("got the error %q, want %q", got, test.want)
			}
		})
	}
}

// stillRun is a run in which no time passes.
type stillRun struct{ Run }

func (stillRun) Now() int64 { return 1 }
func (stillRun) Wake()      {}
