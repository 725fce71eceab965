package fleet

import (
	"slices"
	"testing"

	"pestle/scenarios"
)

func TestAMixRequiresTheSameFromEveryFirstSeed(t *testing.T) {
	s, err := scenarios.Parse("m.yaml", []byte("name: m\nmix: [{scenario: hunt-lean}, {scenario: hunt-dense}]"), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, from := range []uint64{1, 2} {
		if got, _, err := demandsOf(s, from); err != nil || !slices.Equal(got, []string{"drain", "invariants", "no-data-loss"}) {
			t.Errorf("from seed %d: got %q, %v", from, got, err)
		}
	}
}
