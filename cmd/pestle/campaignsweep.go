package main

import (
	"errors"
	"strings"

	"github.com/spf13/pflag"

	"pestle/campaign/fleet"
	"pestle/scenarios"
)

// allTrials is the number of seeds of a sweep without --seeds. Its seeds only number its runs, so this
// is a limit that no sweep reaches.
const allTrials = fleet.MaxSeeds

// selectsTrials reports whether an override is for files.only. The command of a run names its own trial.
func selectsTrials(override string) bool { return strings.HasPrefix(override, "files.only=") }

// applySweeps checks the flags for the seeds against the scenarios. Only sweeps need no --seeds.
// A sweep begins with its first trial whatever --from says, because its seeds only number its runs.
func (f *campaignFlags) applySweeps(flags *pflag.FlagSet, sources []fleet.Source) error {
	f.sweeps = true
	for _, source := range sources {
		s, err := scenarios.ParseLoaded(source.File, []byte(source.Text), f.set, source.Loaded)
		if err != nil {
			return err
		}
		f.sweeps = f.sweeps && s.SweepsFiles()
	}
	if f.sweeps {
		f.from = 1
	}
	switch {
	case flags.Changed("seeds"):
	case f.sweeps:
		f.seeds = allTrials
	default:
		return errors.New(`required flag(s) "seeds" not set`)
	}
	return nil
}
