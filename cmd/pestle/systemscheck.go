package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/cmd/internal/systemcheck"
	"pestle/run/process"
	"pestle/scenarios"
	"pestle/systems/described"
	"pestle/systems/target"
)

// maxCheckChannels keeps the messages of a check within a consumer's in-flight limit.
const maxCheckChannels = 4

// systemCheckResult is the JSON output of "pestle systems check".
type systemCheckResult struct {
	File    string `json:"file"`
	System  string `json:"system"`
	Outcome string `json:"outcome"` // pass, fail, error or interrupted
	Error   string `json:"error,omitempty"`
	Logs    string `json:"logs,omitempty"` // directory of the logs, if they were kept
	systemcheck.Report
}

func systemsCheckCommand() *cobra.Command {
	var (
		asJSON, keep bool
		set          []string
		o            systemcheck.Options
	)
	cmd := &cobra.Command{
		Use:   "check FILE",
		Short: "Test a system file and its client, and say which answer is wrong",
		Long: `Start the system that FILE describes, and test its client with every request of the
client protocol and every capability that the file claims. The check also pauses, kills
and stops the nodes. For each wrong answer it prints what was expected and what to do.

Run it before you trust a verdict about a system that a scenario names in target.file.
It takes under a minute, needs no root, and ends every process that it starts. After a
wrong answer it keeps the logs in a temporary directory.

Exit codes: 0 every answer is right, 1 an answer is wrong or a node does not start,
2 a program is missing, 3 interrupted, 64 usage error or invalid file.`,
		Example: `  # These need a system file; pestle init --system-file writes one:
  pestle systems check system.yaml
  pestle systems check system.yaml --set target.nodes=3 --set target.settings.sync=never
  pestle systems check system.yaml --only pause,kill --json`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := validateCheckOptions(o); err != nil {
				return err
			}
			if o.Target, err = targetToCheck(args[0], set); err != nil {
				return err
			}
			return checkSystem(cmd, args[0], o, keep, asJSON)
		},
	}
	flags := cmd.Flags()
	flags.StringArrayVar(&set, "set", nil, "set target.nodes, target.flags or target.settings.NAME, as path=value; may be repeated")
	flags.StringSliceVar(&o.Only, "only", nil, "run only these steps after hello, start and messages, separated by commas")
	flags.IntVar(&o.Channels, "channels", 2, "number of channels that must each receive every message")
	flags.DurationVar(&o.Patience, "timeout", 15*time.Second, "how long to wait for each expected answer or delivery")
	flags.BoolVar(&keep, "keep", false, "keep the logs and data even if every answer is right")
	flags.BoolVar(&asJSON, "json", false, "print the result of each step as one JSON object")
	return cmd
}

func validateCheckOptions(o systemcheck.Options) error {
	for _, name := range o.Only {
		if names := systemcheck.StepNames(); !slices.Contains(names, name) {
			return fmt.Errorf("--only: there is no step %q; the steps are %s", name, strings.Join(names, ", "))
		}
	}
	if o.Channels < 1 || o.Channels > maxCheckChannels {
		return fmt.Errorf("--channels is %d; it must be from 1 to %d", o.Channels, maxCheckChannels)
	}
	if o.Patience <= 0 {
		return fmt.Errorf("--timeout is %v; it must be positive, such as 30s", o.Patience)
	}
	return nil
}

// targetToCheck loads a system file, and applies the --set overrides as a scenario would.
func targetToCheck(file string, set []string) (target.Target, error) {
	system, err := scenarios.LoadSystem(file)
	if err != nil {
		return target.Target{}, err
	}
	for _, setting := range set {
		if path, _, _ := strings.Cut(setting, "="); path != "target.nodes" && path != "target.flags" && !strings.HasPrefix(path, "target.settings") {
			return target.Target{}, fmt.Errorf("--set %q: a check accepts only target.nodes=N, target.flags=[…] and target.settings.NAME=VALUE", scenarios.SealSettings([]string{setting})[0])
		}
	}
	s, err := scenarios.ParseLoaded(file, []byte("{name: check, target: {file: system}, faults: []}"), set, scenarios.Loaded{System: system})
	if err != nil {
		return target.Target{}, err
	}
	plan, err := scenarios.Expand(s, 1)
	return plan.Target, err
}

func checkSystem(cmd *cobra.Command, file string, o systemcheck.Options, keep, asJSON bool) (err error) {
	if o.Program, err = os.Executable(); err != nil {
		return harness(fmt.Errorf("find the pestle binary: %w", err))
	}
	dir, err := os.MkdirTemp("", "pestle-check-")
	if err == nil {
		o.Dir, err = filepath.Abs(dir)
	}
	if err != nil {
		return harness(fmt.Errorf("create a directory for the check: %w", err))
	}
	out := cmd.OutOrStdout()
	if asJSON {
		out = cmd.ErrOrStderr()
	}
	show := newDisplay(out)
	o.Address = process.LocalEndpoints
	o.Begin = func(name, about string) {
		if show.Terminal {
			show.Redraw("… " + name + ": " + about)
		}
	}
	o.End = func(s systemcheck.Step) { show.Line("%s", formatCheckStep(s)) }
	report, err := systemcheck.Run(cmd.Context(), o)

	result := systemCheckResult{File: file, System: o.Target.Kind, Outcome: "pass", Report: report}
	var exit error
	switch {
	case cmd.Context().Err() != nil:
		result.Outcome, exit = "interrupted", &exitError{Code: exitInconclusive, Err: errors.New("the check was interrupted")}
	case err != nil:
		result.Outcome, result.Error, exit = "error", err.Error(), harness(fmt.Errorf("%s: %w", file, err))
		keep = keep || !errors.Is(err, described.ErrNoProgram)
	case report.Count(systemcheck.Wrong) > 0:
		result.Outcome, exit, keep = "fail", &exitError{Code: exitViolation}, true
	}
	if keep {
		result.Logs = filepath.Join(o.Dir, "logs")
	} else if err := os.RemoveAll(o.Dir); err != nil {
		show.Line("note: %v", err)
	}
	if asJSON {
		return errors.Join(exit, json.NewEncoder(cmd.OutOrStdout()).Encode(result))
	}
	printCheckSummary(out, result)
	return exit
}

// formatCheckStep formats a step as one line, followed by the details of a wrong answer.
func formatCheckStep(s systemcheck.Step) string {
	head := fmt.Sprintf("%-7s  %-15s  ", s.Status, s.Name)
	switch s.Status {
	case systemcheck.OK:
		return head + s.About
	case systemcheck.Skipped:
		return head + s.Reason
	}
	const indent = "\n         "
	return head + s.About + indent + "in:       " + s.Request + indent + "expected: " + s.Expected +
		indent + "got:      " + strings.ReplaceAll(s.Got, "\n", indent+"        ") + indent + "to do:    " + s.Advice
}

func printCheckSummary(out io.Writer, r systemCheckResult) {
	if r.Outcome == "pass" || r.Outcome == "fail" {
		fmt.Fprintf(out, "\n%s  %s: %d ok, %d wrong, %d with a warning, %d skipped\n", strings.ToUpper(r.Outcome), strings.TrimSpace(r.System+" "+r.Version),
			r.Count(systemcheck.OK), r.Count(systemcheck.Wrong), r.Count(systemcheck.Warning), r.Count(systemcheck.Skipped))
	}
	if r.Logs != "" {
		fmt.Fprintf(out, "The logs of the nodes and the client are in %s\n", r.Logs)
	}
}
