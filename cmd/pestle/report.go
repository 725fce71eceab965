package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/campaign/stored"
	"pestle/internal/worlds"
	"pestle/reports"
)

// originalReportName is the file in which `pestle report` keeps the page that a run wrote.
const originalReportName = "report.original.html"

func reportCommand() *cobra.Command {
	var f outputFlags
	cmd := &cobra.Command{
		Use:   "report RUN",
		Short: "Print a saved run's result and write its page again",
		Long: `Report prints the verdict that a run recorded, with what the brokers logged, and
writes report.html again with this release of Pestle. Use it for a run of an earlier
release. The run's own page is kept as ` + originalReportName + `.

The page of a simulated run is not replaced, because only pestle replay can rebuild
its timeline. Report does not check the history again; pestle check does.

Exit codes: 0 the report was written, whatever the verdict, 2 the run directory is
damaged or cannot be written, 64 usage error.`,
		Example: `  # These need the directory of a run:
  pestle report runs/nats-1
  pestle report runs/nats-1 --verbose   # list every group of log entries
  pestle report runs/nats-1 --json | jq .broker_logs`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if isScheduleDir(args[0]) {
				return reportSavedSchedule(cmd, args[0], f)
			}
			saved, err := openSaved(args[0])
			if err != nil {
				return err
			}
			if err := rewritePage(saved); err != nil {
				return harness(err)
			}
			o := f.summaryOptions(cmd)
			o.Warnings = saved.Warnings
			return printResult(cmd, saved.Result, f.json, o)
		},
	}
	f.register(cmd)
	return cmd
}

// openSaved opens the finished run that the user named.
func openSaved(dir string) (campaign.Saved, error) {
	if err := checkRunDir(dir); err != nil {
		return campaign.Saved{}, err
	}
	if !stored.IsRunDir(dir) {
		return campaign.Saved{}, fmt.Errorf("%s is not the directory of a run; name a directory that pestle run printed, such as runs/first-light-7", dir)
	}
	saved, err := campaign.OpenSaved(dir)
	if err != nil {
		return saved, harness(err)
	}
	return saved, nil
}

// rewritePage replaces a run's page, and keeps the first one.
func rewritePage(saved campaign.Saved) error {
	page, err := os.ReadFile(filepath.Join(saved.Dir, reports.ReportName))
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return err
	case worlds.IsSimulated(saved.Run.World):
		return nil
	case !hasFile(saved.Dir, originalReportName):
		if err := os.WriteFile(filepath.Join(saved.Dir, originalReportName), page, 0o644); err != nil {
			return fmt.Errorf("keep the original report: %w", err)
		}
	}
	return saved.WriteHTML(saved.Dir)
}
