package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"pestle/campaign"
	"pestle/campaign/shrink"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/scenarios"
)

// runFlags holds the flags of `pestle run`.
type runFlags struct {
	world string
	seed  string
	noise uint64
	set   []string
	out   string
	json  bool
	plant string

	shrink time.Duration
}

func runCommand() *cobra.Command {
	var f runFlags
	cmd := &cobra.Command{
		Use:   "run SCENARIO",
		Short: "Run a scenario: start the target, load it, inject faults, judge, report",
		Long: `Run expands the scenario and the seed into a plan, carries it out, judges the
recorded history and writes everything into a run directory. Open report.html
there.

The summary says how many of the planned faults took effect, and why the others
did not.

If the run fails and the simulator can run its plan, Pestle searches in simulation
for the smallest run that fails for the same reason, and the report begins with
its timeline. With several seeds it does this for the first one that fails.

Exit codes: 0 all required properties pass, 1 violation, 2 the harness itself
failed, 3 inconclusive, 64 wrong usage. Over several seeds the worst counts:
1, then 2, then 3.`,
		Example: `  pestle run scenarios/first-light.yaml
  pestle run scenarios/first-light.yaml --seed 1..20
  pestle run scenarios/first-light.yaml --set target.durability=memory   # must fail
  pestle run scenarios/first-light.yaml --json --out /tmp/run | tail -n 1`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			first, last, err := seedRange(f.seed)
			if err != nil {
				return err
			}
			if f.out != "" && first != last {
				return errors.New("--out names the directory of one run; with several seeds leave it out")
			}
			if f.plant != "" {
				f.set = append(f.set, "target.plant="+f.plant)
			}
			scenario, err := scenarios.Load(args[0], f.set)
			if err != nil {
				return err
			}
			world, err := selectWorldAndPrintNotes(cmd.ErrOrStderr(), f.world, scenario)
			if err != nil {
				return err
			}
			worst := reports.Passed
			var failovers []reports.Failover
			var planned reports.FaultSummary
			for seed := first; ; seed++ {
				plan, err := scenarios.Expand(scenario, seed)
				if err != nil {
					return err
				}
				if seed == first {
					if err := printCoverageGaps(cmd.ErrOrStderr(), plan, world); err != nil {
						return err
					}
				}
				result, err := runPlan(cmd, plan, campaign.Options{
					World: world, Noise: f.noise, Dir: f.out, Command: reproduce(args[0], seed, f),
					Lineage: campaign.Lineage{Settings: append([]string{}, f.set...)},
				}, f.json, f.shrink)
				if err != nil {
					return err
				}
				if result.Outcome == reports.Failed {
					f.shrink = 0
				}
				worst = campaign.Worse(worst, result.Outcome)
				failovers = append(failovers, result.Run.Failovers...)
				planned.Add(result.Run.Faults.Kinds, result.Run.Faults.Reasons)
				if seed == last {
					if first != last {
						fmt.Fprintf(summaryOut(cmd, f.json), "\nseeds %d to %d: %s", first, last, planned.Text())
					}
					if words := reports.FailoverWords(failovers); words != "" && first != last {
						fmt.Fprintf(summaryOut(cmd, f.json), "seeds %d to %d: first ack after %s\n", first, last, words)
					}
					return outcomeError(worst)
				}
				if cmd.Context().Err() != nil {
					// Seeds skipped by the interrupt must not count as a pass.
					fmt.Fprintf(cmd.ErrOrStderr(), "interrupted: seeds %d to %d were not run\n", seed+1, last)
					return outcomeError(campaign.Worse(worst, reports.Inconclusive))
				}
			}
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.world, "world", "", "where to run: sim, process or docker (default: the scenario's first)")
	flags.StringVar(&f.seed, "seed", "1", "seed of the plan, or a range A..B, run in sequence")
	flags.Uint64Var(&f.noise, "noise", 0, "sim: seed of what the plan leaves open, such as latencies and ties")
	flags.StringArrayVar(&f.set, "set", nil, "override a key of the scenario, as path=value; may be repeated")
	flags.DurationVar(&f.shrink, "shrink", time.Minute, "CPU time for finding the smallest run that fails for the same reason; 0: none")
	flags.StringVar(&f.plant, "plant", "", "`name` of the bug that this program must have been built with, short for --set target.plant=name; see selftest")
	flags.StringVar(&f.out, "out", "", "run directory (default runs/<scenario>-<seed>-<time>)")
	flags.BoolVar(&f.json, "json", false, "print the verdict as the last line on standard output, as one JSON object")
	return cmd
}

// seedRange parses a single seed ("7") or an inclusive range ("1..20").
func seedRange(text string) (first, last uint64, err error) {
	from, to, isRange := strings.Cut(text, "..")
	if !isRange {
		to = from
	}
	first, err = strconv.ParseUint(from, 10, 64)
	if err == nil {
		last, err = strconv.ParseUint(to, 10, 64)
	}
	if err != nil || first > last {
		return 0, 0, fmt.Errorf("--seed %s: want a number, or a range such as 1..20", text)
	}
	return first, last, nil
}

// chooseWorld returns the requested world, or the scenario's first world if none was
// requested. It fails if the scenario does not support the requested world.
func chooseWorld(asked string, offered []string) (string, error) {
	if asked == "" {
		return offered[0], nil
	}
	for _, world := range offered {
		if world == asked {
			return asked, nil
		}
	}
	return "", fmt.Errorf("--world %s: the scenario runs in %s", asked, strings.Join(offered, ", "))
}

// reproduce returns the command line that repeats a run.
func reproduce(scenario string, seed uint64, f runFlags) string {
	line := "pestle run " + page.QuotedPath(scenario)
	if f.world != "" {
		line += " --world " + f.world
	}
	line += fmt.Sprintf(" --seed %d", seed)
	if f.noise != 0 {
		line += fmt.Sprintf(" --noise %d", f.noise)
	}
	for _, s := range f.set {
		line += " --set " + page.Quoted(s)
	}
	return line
}

// runPlan runs one plan and prints the result. If the run fails, it spends up to search of
// CPU time on shrinking it. If o.Dir is empty, it generates a name for the run directory.
func runPlan(cmd *cobra.Command, plan scenarios.Plan, o campaign.Options, asJSON bool, search time.Duration) (campaign.Result, error) {
	dir := o.Dir
	if dir == "" {
		dir = filepath.Join("runs", fmt.Sprintf("%s-%d-%s", plan.Scenario, plan.Seed, time.Now().UTC().Format("20060102-150405.000")))
	}
	var err error
	if o.Program, err = os.Executable(); err != nil {
		return campaign.Result{}, harness(fmt.Errorf("find Pestle's own binary: %w", err))
	}
	if o.Dir, err = filepath.Abs(dir); err != nil {
		return campaign.Result{}, harness(fmt.Errorf("resolve %s: %w", dir, err))
	}
	show := newDisplay(cmd.ErrOrStderr())
	show.line("%s, seed %d, plan %s, world %s", plan.Scenario, plan.Seed, plan.ShortHash(), o.World)
	o.Progress = show.progress
	o.Line = func(text string) { show.line("%s", text) }
	if o.World == campaign.WorldSim {
		tuneSimulationGC()
	}
	result, err := campaign.Run(cmd.Context(), plan, o)
	show.done()
	if errors.Is(err, campaign.ErrInUse) || errors.Is(err, campaign.ErrWorld) || errors.Is(err, campaign.ErrProgram) || errors.Is(err, scenarios.ErrUnsupported) {
		return result, err
	}
	if err != nil {
		return result, harness(err)
	}
	result.Dir = dir // print the path as the user gave it, not the absolute path
	if result.Outcome == reports.Failed && search > 0 && cmd.Context().Err() == nil {
		shrinkFailure(cmd.Context(), show, plan, &result, search)
	}
	return result, printResult(cmd, result, asJSON)
}

// smallestName is the subdirectory of a failed run that holds the shrunk run.
const smallestName = "smallest"

// shrinkFailure searches in simulation for the smallest run that fails for the same reason
// as result. It does nothing if the simulator cannot run the plan, which is the case for
// every system except Pestle's broker. It never changes the run's outcome.
func shrinkFailure(ctx context.Context, show *display, plan scenarios.Plan, result *campaign.Result, cpu time.Duration) {
	if plan.RunsIn(campaign.WorldSim) != nil {
		return
	}
	show.line("%s", page.Printable(result.File.Reason))
	show.line("looking in simulation for the smallest run that fails like this, for %s of CPU time at most; Ctrl-C ends the search", cpu)
	small, err := shrink.Run(ctx, shrink.RunOptions{
		Run: result.Dir, Out: filepath.Join(result.Dir, smallestName), World: campaign.WorldSim, CPU: cpu, Progress: show.search,
	})
	show.done()
	switch {
	case errors.Is(err, shrink.ErrNoFailure):
		show.line("this plan does not fail in simulation: its cause is not simulated, or is rare. To see how often it fails here, run: %s --times 10", page.ReplayCommand(result.Dir))
	case err != nil:
		show.line("no smaller run was found: %v", err)
	default:
		result.Run.Smallest = &small.Smallest
		if small.Smallest.Other != "" {
			show.line("in simulation the same plan fails of something else, %s", small.Smallest.Other)
		} else if result.Run.World != campaign.WorldSim {
			show.line("the same failure comes up in simulation, where it can be repeated")
		}
	}
}

// printResult prints the run's summary and, if asJSON is set, the verdict as one JSON line.
func printResult(cmd *cobra.Command, result campaign.Result, asJSON bool) error {
	out, summary := cmd.OutOrStdout(), summaryOut(cmd, asJSON)
	if err := reports.Summary(summary, result.Dir, result.Run, result.Verdict, isTerminal(summary)); err != nil {
		return harness(err)
	}
	if !asJSON {
		return nil
	}
	line, err := result.File.Line()
	if err != nil {
		return harness(err)
	}
	_, err = fmt.Fprintf(out, "%s\n", line)
	return err
}

// summaryOut returns the writer for human-readable output: standard error if standard
// output is reserved for JSON, and standard output otherwise.
func summaryOut(cmd *cobra.Command, asJSON bool) io.Writer {
	if asJSON {
		return cmd.ErrOrStderr()
	}
	return cmd.OutOrStdout()
}

// harness wraps err so that the process exits with the code for a harness failure instead
// of a usage error.
func harness(err error) error { return &exitError{Code: exitHarness, Err: err} }

// outcomeError returns an error that carries the outcome's exit code, or nil for a pass.
func outcomeError(o reports.Outcome) error {
	if code := o.ExitCode(); code != exitPass {
		return &exitError{Code: code}
	}
	return nil
}

func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
