package result

import (
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pestle/internal/worlds"
)

// DefaultSeeds is the number of conclusive runs that the gate's default policy requires. That many seeds of
// "faults: hazards" take turns at all hazards.
const DefaultSeeds = 4

// Two flags in a campaign's command.
var (
	SeedsFlag  = regexp.MustCompile(` --seeds ([0-9]+) `)
	budgetFlag = regexp.MustCompile(` --budget [0-9][0-9a-zµ.]*`)
)

// WithSeeds returns the campaign's command for another number of seeds.
func (c Campaign) WithSeeds(seeds uint64) string {
	return strings.Replace(c.Command, SeedsFlag.FindString(c.Command), " --seeds "+strconv.FormatUint(seeds, 10)+" ", 1)
}

// isTooSmallForGate reports whether the campaign needs more seeds to pass a gate without a policy.
func (c Campaign) isTooSmallForGate() bool {
	return c.Planned() < DefaultSeeds && c.Shard == nil && !c.HasSweep() && SeedsFlag.MatchString(c.Command)
}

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
