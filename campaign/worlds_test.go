package campaign

import (
	"maps"
	"slices"
	"testing"

	"pestle/internal/worlds"
)

func TestStaticEveryWorldHasARunner(t *testing.T) {
	got, want := slices.Sorted(maps.Keys(runners)), slices.Sorted(slices.Values(worlds.Names()))
	if !slices.Equal(got, want) {
		t.Errorf("there are runners for %v, want %v", got, want)
	}
}
