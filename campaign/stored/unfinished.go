package stored

import (
	"cmp"
	"errors"
	"slices"

	"pestle/campaign/result"
	"pestle/internal/format"
	"pestle/reports"
)

// This file reads a campaign that has written no summary.

// ErrUnfinished means that a campaign is still running, or was killed and has not been resumed.
var ErrUnfinished = errors.New("has not finished")

// ReadUnfinished summarizes the results so far of a campaign for which Read returns ErrUnfinished.
// Its seeds are those that were started. A run that has a directory and no record is an attempt that
// was killed, unless the campaign still runs. It writes nothing.
func ReadUnfinished(dir string) (result.Campaign, error) {
	id, lines, err := AllRecords(dir)
	if err != nil {
		return result.Campaign{}, err
	}
	results := LedgerOf(lines)
	started := slices.Clone(lines)
	attempts := results.Attempts
	running := IsRunning(dir)
	for _, at := range OpenRuns(dir, *id, lines) {
		if slices.ContainsFunc(lines, func(r result.Record) bool { return RunOf(r) == at }) {
			continue
		}
		r := result.Record{Scenario: at.Scenario, Seed: at.Seed, Outcome: reports.Inconclusive, CutOff: result.CutByKill}
		started = append(started, r)
		if !running {
			attempts = append(attempts, r.Attempt())
		}
	}
	c := result.Summarize(id.With(results.Records).about(dir, started), results.Records)
	c.Attempts = attempts
	return c, nil
}

// about returns what an identity and the started runs say about the campaign in dir.
func (a Identity) about(dir string, started []result.Record) result.About {
	about := result.About{
		Command:  "the command that started the campaign, with --out " + format.Quoted(dir),
		Ended:    result.EndedInterrupted,
		Settings: a.Settings,
		Reproduce: func(scenario int, seed uint64) string {
			s := a.Scenarios[scenario]
			return result.RunCommand(s.File, s.World, seed, a.Settings) + s.Release
		},
	}
	if command := ReadStatus(dir).Command; command != "" {
		about.Command = withOut(command, dir)
	}
	if len(started) > 0 {
		bySeed := func(a, b result.Record) int { return cmp.Compare(a.Seed, b.Seed) }
		about.From = slices.MinFunc(started, bySeed).Seed
		about.Seeds = slices.MaxFunc(started, bySeed).Seed - about.From + 1
	}
	for _, s := range a.Scenarios {
		asked := result.Asked{Name: s.Name, File: s.File, World: s.World, Subject: s.Subject}
		if s.Subject != nil {
			asked.Target = s.Subject.System
		}
		about.Scenarios = append(about.Scenarios, asked)
	}
	return about
}
