package scenarios

import (
	"slices"
	"testing"

	"pestle/faults"
	"pestle/internal/gap"
)

func TestAPlanNamesWhatItsWorldCanMiss(t *testing.T) {
	const existing = "target: {kind: redis, running: [{address: '127.0.0.1:1', kill: [a], start: [b]}]}"
	for _, c := range []struct {
		text, world, name string
		named             bool
	}{
		{"target: {kind: redis}", WorldProcess, "crash-at-file-operation", false},
		{"target: {kind: redis}", WorldDocker, "crash-at-file-operation", true},
		{existing, WorldProcess, "crash-at-file-operation", true},
		{"target: {kind: redis}", WorldProcess, faults.HalfOpenConnections, false},
		{existing, WorldProcess, faults.HalfOpenConnections, true},
	} {
		gaps := hazardPlan(t, c.text, c.world, true).Gaps()
		if slices.ContainsFunc(gaps, func(g gap.Gap) bool { return g.Name == c.name }) != c.named {
			t.Errorf("%s in %s: %s is named: %t", c.text, c.world, c.name, !c.named)
		}
	}
}
