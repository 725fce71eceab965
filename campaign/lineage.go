package campaign

import (
	"pestle/internal/format"
	"pestle/reports"
)

// Lineage records how a run's plan was derived from its scenario. A run made by replaying
// or shrinking another run inherits that run's Lineage.
type Lineage struct {
	// Settings are the --set arguments with which the scenario was loaded, as
	// path=value. They are empty if there were none, and nil if they are not known.
	Settings []string
	// Shrunk is true if shrinking changed the plan, so that no seed of the scenario
	// produces it.
	Shrunk bool
	// Replayed is true if the plan is that of an earlier run.
	Replayed bool
}

// LineageOf returns the lineage in a run's verdict.
func LineageOf(v reports.VerdictFile) Lineage { return Lineage{Settings: v.Settings, Shrunk: v.Shrunk} }

// ScenarioIn returns the scenario that a command printed by Pestle runs, or "" if it is not a
// `pestle run` command.
func ScenarioIn(command string) string {
	if words := format.Words(command); len(words) > 2 && words[1] == "run" {
		return words[2]
	}
	return ""
}
