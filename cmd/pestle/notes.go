package main

import (
	"fmt"
	"io"
	"strings"

	"pestle/reports"
	"pestle/scenarios"
)

// writeNotes prints the scenario's notes for the user, for example that it uses the default
// faults.
func writeNotes(out io.Writer, s scenarios.Scenario) error {
	for _, note := range s.Notes() {
		if err := writeNote(out, note); err != nil {
			return err
		}
	}
	return nil
}

// writeNote prints a note of one or more lines. It wraps the first line, which is prose.
// The others may be YAML or commands to copy.
func writeNote(out io.Writer, note string) error {
	const prefix, indent = "note: ", "\n      "
	lines := strings.Split(note, "\n")
	lines[0] = reports.Wrap(lines[0], len(prefix))
	if _, err := fmt.Fprintln(out, prefix+strings.Join(lines, indent)); err != nil {
		return harness(err)
	}
	return nil
}

// selectWorldAndPrintNotes returns the world in which the scenario will run, and prints the
// scenario's notes.
func selectWorldAndPrintNotes(out io.Writer, asked string, s scenarios.Scenario) (world string, err error) {
	if world, err = chooseWorld(asked, s); err != nil {
		return "", err
	}
	if err := s.RunsIn(world); err != nil { // the scenario lists only the world that runs inside this one
		return "", err
	}
	return world, writeNotes(out, s.In(world))
}
