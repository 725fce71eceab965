package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/internal/document"
	"pestle/internal/format"
	"pestle/reports"
	"pestle/scenarios"
)

// unreadableInput is the status that `pestle check --json` prints when the input cannot be
// read.
const unreadableInput reports.Outcome = "invalid-input"

func checkCommand() *cobra.Command {
	var f outputFlags
	cmd := &cobra.Command{
		Use:   "check RUN|FILE",
		Short: "Check a saved run or a history file",
		Long: `Check reads plan.json and history/*.ndjson from a run directory and checks the
properties exactly as the original run did. It also accepts a single history file,
which any program can write (see docs/reference/file-formats.md). It writes no files.

A truncated last line causes a warning. A run directory can still pass with one,
but a history file cannot.

Exit codes: 0 pass, 1 violation, 3 inconclusive, 2 the run directory is damaged or
the run had a harness error, 64 the history file is missing or malformed.`,
		Example: `  pestle run first-light --out runs/first
  pestle check runs/first
  pestle check runs/first --json | tail -n 1
  pestle check my-history.ndjson   # needs a history that your program wrote`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return checkPath(cmd, args[0], f) },
	}
	f.register(cmd)
	return cmd
}

// checkLine is the output of `pestle check --json`: the verdict and any problems with the
// input files.
type checkLine struct {
	reports.VerdictFile
	InvalidInput bool     `json:"invalid_input,omitempty"`
	Warnings     []string `json:"warnings,omitempty"`
}

func checkPath(cmd *cobra.Command, path string, f outputFlags) error {
	found, err := campaign.Inspect(cmd.Context(), path)
	if err != nil && cmd.Context().Err() != nil {
		return &exitError{Code: reports.Inconclusive.ExitCode(), Err: errors.New("interrupted before the end of the history")}
	}
	line := checkLine{VerdictFile: found.File, Warnings: found.Warnings}
	problem := found.Invalid
	if err != nil {
		problem = err
		line.VerdictFile = reports.NewVerdictFile(reports.Run{}, checker.Verdict{}, reports.NewTally(scenarios.Plan{}))
		line.Status = unreadableInput
	}
	end := outcomeError(found.Outcome)
	if problem != nil {
		failure := badInput(path, problem)
		line.ExitCode, line.Reason, line.InvalidInput, end = failure.Code, failure.Error(), true, failure
		for _, warning := range found.Warnings {
			fmt.Fprintf(summaryOut(cmd, f.json), "warning    %s\n", format.Printable(warning))
		}
	} else {
		o := f.summaryOptions(cmd)
		o.Warnings = found.Warnings
		switch {
		case found.Dir == "" && !f.verbose:
			o.Next = "pestle check " + format.QuotedPath(path) + " --verbose"
		case found.Dir != "" && f.verbose && found.Outcome == reports.Inconclusive:
			o.Next = found.Run.Command // otherwise the summary would suggest `pestle check`, which the user just ran
		}
		if err := reports.WriteSummary(summaryOut(cmd, f.json), found.Dir, found.Run, found.Verdict, o); err != nil {
			return harness(err)
		}
	}
	if f.json {
		text, err := document.Line(line)
		if err == nil {
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s\n", text)
		}
		if err != nil {
			return harness(err)
		}
	}
	return end
}

// badInput returns the error for input that cannot be checked. A bad history file is a
// usage error, because the user supplied it. A damaged run directory is a harness error,
// because Pestle wrote it.
func badInput(path string, problem error) *exitError {
	text := format.Printable(problem.Error())
	if stored.IsRunDir(path) {
		return &exitError{Code: exitHarness, Err: errors.New("the run directory has a damaged or missing file: " + text)}
	}
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
		text += " (the history format is described in docs/reference/file-formats.md)"
	}
	return &exitError{Code: exitUsage, Err: errors.New(text)}
}
