package scenarios

import (
	"fmt"

	"pestle/internal/worlds"
)

// emulationNotes warns if the scenario runs in an emulated machine, and its system is slow there.
func (s Scenario) emulationNotes() []string {
	kind, _ := s.Target.Describe()
	if kind.EmulatedCost == "" || !worlds.Has(s.selectedWorld(), worlds.Emulated) {
		return nil
	}
	return []string{fmt.Sprintf("%s is slow with --world %s: %s. Most of that is the start, which every further broker and every restart repeats. "+
		"Search with --world process, and use this world only for a short scenario.", kind.Name, s.selectedWorld(), kind.EmulatedCost)}
}
