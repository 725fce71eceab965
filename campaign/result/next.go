package result

import (
	"path/filepath"
	"slices"

	"pestle/internal/worlds"
)

// Headline returns how the broker failed in the finding's first run, or "" if that is not known.
func (f Finding) Headline() string {
	if f.First.Explanation == nil {
		return ""
	}
	return f.First.Explanation.Headline
}

// Next returns the command that best helps to investigate a finding. dir is the campaign's directory.
func (c Campaign) Next(dir string, f Finding) string {
	if f.Story != nil && f.Story.Error == "" {
		return f.Story.Command
	}
	if x := f.First.Explanation; x != nil && f.First.Dir != "" && c.HasRealProcesses(f.First.Scenario) {
		return x.NextCommand(filepath.Join(dir, f.First.Dir))
	}
	return f.Shortest.Command
}

// HasRealProcesses reports whether a scenario ran neither in the simulator nor in an emulated machine.
func (c Campaign) HasRealProcesses(scenario string) bool {
	return slices.ContainsFunc(c.Scenarios, func(s Scenario) bool { return s.Name == scenario && !worlds.Repeats(s.World) })
}

// Resumable reports whether the campaign's command would run further seeds, or some seeds again.
func (c Campaign) Resumable() bool {
	return c.Ended == EndedInterrupted || c.Ended == EndedBudget || c.Runs.HarnessError > c.Determinism.Diverged
}
