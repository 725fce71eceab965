package fleet

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"pestle/campaign"
	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/history/stream"
	"pestle/internal/worlds"
	"pestle/reports"
)

// This file accounts for the runs that did not reach their end.

// stopCause is the cause of a context that the campaign itself has cancelled.
type stopCause result.CutOff

func (c stopCause) Error() string { return "the campaign has stopped: " + string(c) }

// cutBy returns what has ended the runs of a context that is done.
func cutBy(ctx context.Context) result.CutOff {
	if cause, ok := errors.AsType[stopCause](context.Cause(ctx)); ok {
		return result.CutOff(cause)
	}
	return result.CutByInterrupt
}

// checkCutOff returns the record of a job that ended early. No process may still write to its
// directory. A simulation has none, and checks itself when it is stopped.
func (f *fleet) checkCutOff(j job, why result.CutOff) result.Record {
	source := f.Scenarios[j.Scenario]
	r := result.Record{Outcome: reports.Inconclusive}
	if !worlds.IsSimulated(source.World) {
		r = checkDirectory(f.setup.optionsOf(j, source.World))
	}
	r.Scenario = source.Name
	r.Seed = j.Seed
	r.Dir = j.Keep
	r.CutOff = why
	return r
}

func checkDirectory(o campaign.Options) result.Record {
	checked, err := campaign.ConcludeCutOff(o)
	if err == nil {
		return recordOfCutOff(checked)
	}
	verdict, _ := stored.ReadVerdict(o.Dir) // it may have none
	r := result.Record{Outcome: reports.Inconclusive, Elapsed: verdict.Elapsed}
	if begun := !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, stream.ErrNone); begun {
		r.Error = err.Error()
	}
	return r
}

// recordOfCutOff keeps only the violations of a run, because the rest of it proves nothing.
func recordOfCutOff(checked campaign.Result) result.Record {
	r := result.Record{Outcome: reports.Inconclusive, Elapsed: checked.Run.Elapsed}
	if checked.Outcome != reports.Failed {
		return r
	}
	r = recordOfReal(checked)
	r.PlanHash = checked.Run.PlanHash
	for _, p := range checked.Verdict.Properties {
		if p.Status == checker.Pass {
			r.NotPassed[p.Slug] = checker.Inconclusive
		}
	}
	return r
}

// accountForKilled records the runs that were in progress when the campaign was killed, before
// anything replaces their directories.
func (f *fleet) accountForKilled(lines []result.Record) error {
	for _, at := range stored.OpenRuns(f.Dir, f.results.id, lines) {
		j := f.newJob(f.scenarioIndex(at.Scenario), at.Seed)
		verdict, err := stored.ReadVerdict(filepath.Join(f.Dir, j.Keep))
		// No two runs last for the same number of nanoseconds.
		recorded := err == nil && slices.ContainsFunc(lines, func(r result.Record) bool { return stored.RunOf(r) == at && r.Elapsed == verdict.Elapsed })
		r := f.checkCutOff(j, result.CutByKill)
		if recorded && r.Outcome != reports.Failed {
			continue
		}
		if err := f.save(r); err != nil {
			return err
		}
	}
	return nil
}
