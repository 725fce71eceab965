package result

import (
	"testing"

	"pestle/internal/rate"
)

func TestReasonNamesEachPropertyOnce(t *testing.T) {
	got := runsByProperty([]Finding{
		{Property: "no-data-loss", Rate: rate.Rate{K: 19}},
		{Property: "drain", Rate: rate.Rate{K: 1}},
		{Property: "no-data-loss", Rate: rate.Rate{K: 2}},
	})
	if want := "no-data-loss in 21 runs, drain in 1 run"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
