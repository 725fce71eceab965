package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"pestle/campaign/exhaustive"
	"pestle/internal/format"
	"pestle/reports"
	"pestle/sim/explore"
)

// isScheduleDir reports whether pestle explore has saved a schedule in a directory.
func isScheduleDir(dir string) bool { return hasFile(dir, exhaustive.FileName) }

// checkScheduleDir refuses an --out in which a schedule's page could replace other work.
func checkScheduleDir(out string) error {
	held, err := os.ReadDir(out)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("--out: %w", err)
	case len(held) > 0 && !isScheduleDir(out):
		return fmt.Errorf("--out %s: the directory holds other files; name a new or empty one", out)
	}
	return nil
}

// replaySavedSchedule is pestle replay for the directory of a schedule.
func replaySavedSchedule(cmd *cobra.Command, dir string, f replayFlags) error {
	for _, name := range []string{"times", "until", "log", "message", "at", "exec", "current"} {
		if cmd.Flags().Changed(name) {
			return fmt.Errorf("--%s does not apply to a schedule of pestle explore; --verbose prints all of its steps", name)
		}
	}
	saved, err := exhaustive.Load(dir)
	if err != nil {
		return harness(err)
	}
	return replaySchedule(cmd, saved.Schedule, saved.Hash, f.out, f.outputFlags)
}

// replaySchedule runs one schedule. wantHash is that of an earlier execution, or "".
func replaySchedule(cmd *cobra.Command, s explore.Schedule, wantHash, out string, f outputFlags) error {
	if err := checkScheduleDir(out); err != nil {
		return err
	}
	e, err := explore.Replay(s)
	if errors.Is(err, explore.ErrImpossible) {
		return err
	} else if err != nil {
		return harness(err)
	}
	if wantHash != "" && wantHash != e.Hash {
		fmt.Fprintln(cmd.ErrOrStderr(), "note: this build runs the schedule differently than the one that saved it; to confirm a fix, search the scene again")
	}
	if err := printExecution(cmd, e, out, f); err != nil || e.Violation == nil {
		return err
	}
	return &exitError{Code: exitViolation}
}

// reportSavedSchedule is pestle report for the directory of a schedule.
func reportSavedSchedule(cmd *cobra.Command, dir string, f outputFlags) error {
	saved, err := exhaustive.Load(dir)
	if err != nil {
		return harness(err)
	}
	return printExecution(cmd, saved, dir, f)
}

func printExecution(cmd *cobra.Command, e *explore.Execution, out string, f outputFlags) error {
	dir, err := presentExecution(cmd, e, out, f.verbose)
	if err == nil && f.json {
		err = json.NewEncoder(cmd.OutOrStdout()).Encode(struct {
			*explore.Execution
			Dir string `json:"dir"`
		}{e, dir})
	}
	return harnessIfFailed(err)
}

// presentExecution prints an execution, saves it and returns its directory. The default name has the
// hash, so that a replay with another build does not replace a saved failure.
func presentExecution(cmd *cobra.Command, e *explore.Execution, dir string, verbose bool) (string, error) {
	if dir == "" {
		dir = filepath.Join("runs", fmt.Sprintf("explore-%s-%.8s", e.Schedule.Scene, e.Hash))
	}
	fmt.Fprintf(cmd.OutOrStdout(), "%s\nreplay: %s\n", exhaustive.Describe(e, verbose), exhaustive.ReplayCommand(e))
	if err := exhaustive.Save(dir, e); err != nil {
		return "", err
	}
	fmt.Fprintf(cmd.OutOrStdout(), "report: %s\n", format.Path(filepath.Join(dir, reports.ReportName)))
	return dir, nil
}
