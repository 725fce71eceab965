package selftest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pestle/campaign/exhaustive"
	"pestle/campaign/selftest/bugs"
	"pestle/sim/explore"
)

// explore builds a worker with the bug, and searches all scenes with all kinds of deviation.
func (o Options) explore(ctx context.Context, bug bugs.Bug) (Result, error) {
	dir := filepath.Join(o.Dir, bug.Name)
	program := dir + ".program"
	defer func() { _ = os.Remove(program) }()
	if err := bug.BuildProgram(ctx, o.Source, "./campaign/selftest/internal/explorer", program); err != nil {
		return Result{}, err
	}
	workers := max(1, o.Parallel)
	limited, cancel := context.WithTimeout(ctx, o.CPU/time.Duration(workers))
	defer cancel()
	found, err := exhaustive.Run(limited, exhaustive.Options{Scenes: explore.SceneNames(), Bound: o.Bound, Parallel: workers, Worker: []string{program}})
	r := Result{Bug: bug.Name, Bound: o.Bound, Runs: found.Schedules, CPU: int64(found.CPU)}
	if err != nil {
		r.Broken, r.Error = 1, err.Error()
	}
	if found.Failure == nil {
		return r, ctx.Err()
	}
	// This binary has no planted bug, so the schedule may not exist in it.
	control, err := explore.Replay(found.Failure.Schedule)
	switch {
	case err != nil && !errors.Is(err, explore.ErrImpossible):
		return r, err
	case err == nil && control.Violation != nil:
		r.Broken, r.Error = 1, fmt.Sprintf("%s also fails without the bug", control.Schedule)
	default:
		schedule, v := found.Failure.Schedule, found.Failure.Violation
		r.Found, r.Schedule, r.Bound, r.Property, r.Cause = true, schedule.String(), len(schedule.Deviations), v.Property, v.Code
	}
	return r, exhaustive.Save(dir, found.Failure)
}

// ExploredWithin returns the recorded results of exhaustive searches that a search up to the given
// bound must match.
func (r Record) ExploredWithin(bound int) []Result {
	return slices.DeleteFunc(slices.Clone(r.Explored), func(x Result) bool { return x.Bound > bound })
}

// KeepExplored is like Keep, for the results of exhaustive searches.
func (r Record) KeepExplored(source string, results []Result) error {
	r.Explored = slices.Concat(results, r.Explored)
	slices.SortStableFunc(r.Explored, func(a, b Result) int { return strings.Compare(a.Bug, b.Bug) })
	r.Explored = slices.CompactFunc(r.Explored, func(a, b Result) bool { return a.Bug == b.Bug })
	return r.Keep(source, nil)
}
