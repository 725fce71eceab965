package fleet

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"pestle/campaign"
	"pestle/campaign/result"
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
	stored, _ := reports.ReadVerdict(o.Dir) // it may have none
	r := result.Record{Outcome: reports.Inconclusive, Elapsed: stored.Elapsed}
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
	var metrics runMetrics
	_ = metrics.observeSaved(checked.Dir) // the checker has just read the same files
	r = recordOfReal(checked, &metrics)
	r.PlanHash = checked.Run.PlanHash
	for _, p := range checked.Verdict.Properties {
		if p.Status == checker.Pass {
			r.NotPassed[p.Slug] = checker.Inconclusive
		}
	}
	return r
}

// openRuns returns the runs that have a directory in the campaign's, and no final result.
func openRuns(dir string, id Identity, lines []result.Record) (open []run) {
	entries, _ := os.ReadDir(filepath.Join(dir, "runs")) // a campaign may have kept no run
	results := ledgerOf(lines)
	for _, e := range entries {
		for _, s := range id.Scenarios {
			number, named := strings.CutPrefix(e.Name(), s.Name+"-")
			seed, err := strconv.ParseUint(number, 10, 64)
			if named && err == nil && !worlds.IsSimulated(s.World) && !results.isFinal(run{s.Name, seed}) {
				open = append(open, run{s.Name, seed})
			}
		}
	}
	return open
}

// accountForKilled records the runs that were in progress when the campaign was killed, before
// anything replaces their directories.
func (f *fleet) accountForKilled(lines []result.Record) error {
	for _, at := range openRuns(f.Dir, f.results.id, lines) {
		j := f.newJob(f.scenarioIndex(at.scenario), at.seed)
		stored, err := reports.ReadVerdict(filepath.Join(f.Dir, j.Keep))
		// No two runs last for the same number of nanoseconds.
		recorded := err == nil && slices.ContainsFunc(lines, func(r result.Record) bool { return runOf(r) == at && r.Elapsed == stored.Elapsed })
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

// UnrecordedFailures returns a record of each run in a campaign's directory that `pestle check`
// fails although the campaign has no such result. Earlier releases dropped the runs that they cut
// off. It writes nothing.
func UnrecordedFailures(dir string) (failed []result.Record) {
	id, lines, err := AllRecords(dir)
	if err != nil {
		return nil
	}
	for _, at := range openRuns(dir, *id, lines) {
		kept := runDir(at.scenario, at.seed)
		checked, err := campaign.Check(filepath.Join(dir, kept))
		if err != nil || checked.Outcome != reports.Failed {
			continue
		}
		r := recordOfCutOff(checked)
		r.Scenario = at.scenario
		r.Seed = at.seed
		r.Dir = kept
		failed = append(failed, r)
	}
	return failed
}
