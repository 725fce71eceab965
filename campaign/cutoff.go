package campaign

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"pestle/campaign/stored"
	"pestle/history/stream"
	"pestle/internal/rundir"
	"pestle/reports"
)

// ConcludeCutOff checks the run in o.Dir, which did not reach its end, as far as its history goes.
// It writes the verdict and the reports if the run has none, or if they lack a violation that the
// history proves. The error matches fs.ErrNotExist if the run has not written its plan.
func ConcludeCutOff(o Options) (Result, error) {
	planned, err := os.Stat(rundir.Plan(o.Dir))
	if err != nil {
		return Result{}, fmt.Errorf("check a run that was cut off: %w", err)
	}
	plan, err := stored.ReadPlan(o.Dir)
	if err != nil {
		return Result{}, err
	}
	run, _, err := loadRun(o.Dir, plan)
	if err != nil {
		return Result{}, err
	}
	if isIncomplete(o.Dir) {
		return Result{}, errors.New(incompleteHistory)
	}
	recorded, err := stored.ReadVerdict(o.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		tested := SubjectOf(plan, o.World)
		tested.Label = o.Subject
		run.World = o.World
		run.Command = commandOnRelease(o.Command, plan.Target)
		run.Settings = o.Lineage.Settings
		run.Subject = &tested
		run.Environment = environment(tested.Version)
		run.Started = planned.ModTime().UTC().Format(time.RFC3339)
	}
	saved, err := stream.OpenRun(o.Dir)
	if err != nil {
		return Result{}, err
	}
	found, err := checkHistory(o.Dir, run, plan, Config(plan, run.World), saved)
	if err != nil {
		return Result{}, err
	}
	found.Run.FaultLog, _ = stored.ReadFaults(o.Dir) // a harness that was killed has not written it
	provesMore := found.Outcome == reports.Failed && recorded.Status != reports.Failed
	if recorded.Status != "" && !provesMore {
		return found.Result, nil
	}
	run.Faults = found.Run.Faults
	run.FaultLog = found.Run.FaultLog
	return conclude(o, run, plan, found.Verdict, nil)
}
