package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/state"
	"pestle/internal/testsize"
	"pestle/systems/target"
)

func TestStaticHarnessKnowsTheBrokersHighestLevel(t *testing.T) {
	if target.MaxLevel != state.MaxLevel {
		t.Errorf("target.MaxLevel is %d, and state.MaxLevel is %d", target.MaxLevel, state.MaxLevel)
	}
}

// Adding a broker first raises the feature level, among the scenario's kills and partitions.
func TestEachOlderLevelIsRaisedToTheHighest(t *testing.T) {
	testsize.Large(t)
	for level := 1; level < target.MaxLevel; level++ {
		p := plan(t, "../scenarios/grow-and-shrink.yaml", 1, fmt.Sprint("target.level=", level))
		raised := func(line string) bool {
			return strings.Contains(line, fmt.Sprint("cluster feature level raised level=", target.MaxLevel))
		}
		if !slices.ContainsFunc(logged(t, p), raised) {
			t.Errorf("a cluster of level %d does not reach level %d", level, target.MaxLevel)
		}
	}
}
