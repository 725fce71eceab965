package run

import (
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/scenarios"
	"pestle/services/inputs"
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
			m := &Machine{}
			m.plan.Workload.Application = &scenarios.Application{Effects: []scenarios.Effect{{Name: "row"}, {Name: "mail"}}}
			m.application.inputs = inputs.New(effectNames(m.plan)...)
			m.Inputs().Observe(1, &history.Event{Ev: history.Attempt, ID: "producer-1-1"})
			m.Inputs().Observe(1, &history.Event{Ev: history.Attempt, ID: "producer-1-2"})
			for _, effect := range test.found {
				line := history.AppNote(effect)
				m.Inputs().Observe(2, &line)
				m.countEffect(2, line.ID)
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
