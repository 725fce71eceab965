package result

import (
	"testing"

	"pestle/internal/rate"
)

func TestReasonNamesEachPropertyOnce(t *testing.T) {
	got := runsByProperty(&Campaign{
		Findings: []Finding{
			{Property: "no-data-loss", Rate: rate.Rate{K: 19}},
			{Property: "drain", Rate: rate.Rate{K: 1}},
			{Property: "no-data-loss", Rate: rate.Rate{K: 2}},
		},
		Scenarios: []Scenario{{Properties: []Property{{Slug: "no-data-loss", Failed: 20}, {Slug: "drain", Failed: 1}}}},
	})
	if want := "no-data-loss in 20 runs, drain in 1 run"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
