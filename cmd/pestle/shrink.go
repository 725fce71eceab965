package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/campaign/shrink"
	"pestle/internal/format"
)

// shrinkFlags holds the flags of `pestle shrink`.
type shrinkFlags struct {
	cpu    time.Duration
	within time.Duration
	out    string
	save   string
	times  int
	accept int
	json   bool
}

func shrinkCommand() *cobra.Command {
	var f shrinkFlags
	cmd := &cobra.Command{
		Use:   "shrink RUN",
		Short: "Find a minimal reproduction of a failed run",
		Long: `Shrink searches for a minimal reproduction of a failed run. The result is a new
run directory, with statistics in shrink.json and the timeline in sequence.txt.
The timeline is also added to the HTML reports of both runs. Ctrl-C ends any
search, and saves its best result.

With real processes or containers, shrink tries the suspected episode or fault
alone, and then with those before it. It runs candidates side by side if the
machine has room, and ends after --within. It also writes scenario.yaml, a short
scenario that fails while the defect exists, and measures how often that fails.
A lost message is the same failure if it follows the same kind of fault.

A failure of Pestle's broker is shrunk in the simulator if it shows there, unless
you pass --times. There shrink removes faults, clients and messages, and simplifies
the remaining numbers. The same run and the same build of Pestle give the same
result, unless the --cpu budget runs out first. In the vm world, each run takes
many seconds, so raise --cpu.

The result is called minimal only if removing any one of its faults or episodes
ends the failure. With real processes, it must also fail five times of five.

Exit codes: 0 the result was saved, 2 harness error, 3 the run does not fail (or no
longer fails) or the search ended before its first failing run, 64 usage error.`,
		Example: `  # These need the directory of a failed run:
  pestle shrink runs/first-light-7
  pestle shrink campaigns/nightly/runs/kafka-3 --within 30m   # for a run with real processes`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return shrinkRun(cmd, args[0], f) },
	}
	flags := cmd.Flags()
	flags.DurationVar(&f.cpu, "cpu", time.Minute, "CPU time budget for the search; with real processes, it applies only if you pass it without --within")
	flags.DurationVar(&f.within, "within", 9*time.Minute, "limit on the elapsed time of a search with real processes or containers")
	flags.StringVar(&f.out, "out", "", "run directory of the result (default runs/<run>-shrunk)")
	flags.StringVar(&f.save, "save", "", "save the plan as a regression test with this name in "+shrink.RegressionDir)
	flags.IntVar(&f.times, "times", 0, "maximum number of runs per candidate plan (default 20 in simulation, 2 in vm, otherwise 3)")
	flags.IntVar(&f.accept, "accept", 0, "number of failing runs needed to accept a candidate plan (default 1)")
	flags.BoolVar(&f.json, "json", false, "print shrink.json as the last line on standard output, as one JSON object")
	return cmd
}

func shrinkRun(cmd *cobra.Command, run string, f shrinkFlags) error {
	switch {
	case f.cpu <= 0:
		return fmt.Errorf("--cpu %s: must be greater than 0", f.cpu)
	case f.within <= 0:
		return fmt.Errorf("--within %s: must be greater than 0", f.within)
	case (f.times == 0) != (f.accept == 0):
		return errors.New("--times and --accept must be used together: a candidate plan is accepted when --accept of --times runs fail")
	case f.times < 0 || f.accept < 0 || f.accept > f.times:
		return fmt.Errorf("--times %d --accept %d: --accept must be between 1 and --times", f.times, f.accept)
	}
	if err := checkRunDir(run); err != nil {
		return err
	}
	if f.save != "" && !isInClone() {
		return fmt.Errorf("--save writes to %s, so run the command at the root of a clone of Pestle", shrink.RegressionDir)
	}
	if f.out == "" {
		whole, err := filepath.Abs(run) // so that "." yields the directory's real name
		if err != nil {
			return harness(fmt.Errorf("resolve %s: %w", run, err))
		}
		f.out = filepath.Join("runs", filepath.Base(whole)+"-shrunk")
	}
	program, err := os.Executable()
	if err != nil {
		return harness(fmt.Errorf("locate the pestle binary: %w", err))
	}
	if cmd.Flags().Changed("cpu") && !cmd.Flags().Changed("within") {
		f.within = 0
	}
	show := newDisplay(cmd.ErrOrStderr())
	small, err := shrink.Run(cmd.Context(), shrink.RunOptions{
		Run: run, Out: f.out, Program: program, CPU: f.cpu, Within: f.within, Progress: show.search,
		Starting: show.searchEstimate, Note: func(sentence string) { show.Line("%s", format.Printable(sentence)) },
		Accept: shrink.Acceptance{Runs: f.times, Hits: f.accept},
	})
	show.Done()
	switch {
	case errors.Is(err, shrink.ErrNoFailure), errors.Is(err, shrink.ErrInterrupted), errors.Is(err, shrink.ErrOutOfTime):
		return &exitError{Code: exitInconclusive, Err: err}
	case errors.Is(err, campaign.ErrInUse), errors.Is(err, errors.ErrUnsupported), errors.Is(err, os.ErrNotExist):
		return err
	case err != nil:
		return harness(err)
	}
	if f.save != "" {
		path, err := shrink.NewRegression(small.Result).Save(".", f.save)
		if err != nil {
			return err
		}
		fmt.Fprintf(cmd.ErrOrStderr(), "saved the regression test as %s\n", path)
	}
	return printShrunk(cmd, f.out, small, f.json)
}

// isInClone reports whether the working directory can take a regression test.
func isInClone() bool {
	_, err := os.Stat(filepath.Dir(shrink.RegressionDir))
	return err == nil
}

func shrinkWorkerCommand() *cobra.Command {
	return &cobra.Command{
		Use:    shrink.WorkerCommand,
		Short:  "Run one candidate plan (started by pestle shrink)",
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := shrink.Work(cmd.Context(), cmd.InOrStdin()); err != nil {
				return harness(err)
			}
			return nil
		},
	}
}

// printShrunk prints the result of shrinking and, if asJSON is set, the report as one JSON
// line.
func printShrunk(cmd *cobra.Command, dir string, small shrink.Shrunk, asJSON bool) error {
	people := cmd.OutOrStdout()
	if asJSON {
		people = cmd.ErrOrStderr()
	}
	if err := small.Tell(people, dir); err != nil {
		return harness(err)
	}
	if !asJSON {
		return nil
	}
	line, err := small.Report.Line()
	if err != nil {
		return harness(err)
	}
	if _, err := fmt.Fprintf(cmd.OutOrStdout(), "%s\n", line); err != nil {
		return harness(err)
	}
	return nil
}
