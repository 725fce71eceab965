package main

import (
	"fmt"
	"io"
	"strings"

	"pestle/scenarios"
)

// writeNotes prints what a user should know of a scenario before it runs, such as that it
// uses the default faults.
func writeNotes(out io.Writer, s scenarios.Scenario) error {
	for _, note := range s.Notes() {
		if _, err := fmt.Fprintf(out, "note: %s\n", strings.ReplaceAll(note, "\n", "\n      ")); err != nil {
			return harness(err)
		}
	}
	return nil
}

// announce chooses the world in which a scenario is about to run, and prints the scenario's
// notes. If the world cannot carry the scenario out, the error names the line and the reason.
func announce(out io.Writer, asked string, s scenarios.Scenario) (world string, err error) {
	if world, err = chooseWorld(asked, s.Worlds); err == nil {
		return world, writeNotes(out, s)
	}
	known := asked == scenarios.WorldSim || asked == scenarios.WorldProcess || asked == scenarios.WorldDocker
	if reason := s.RunsIn(asked); known && reason != nil {
		return "", fmt.Errorf("%w\n%w", err, reason)
	}
	return "", err
}
