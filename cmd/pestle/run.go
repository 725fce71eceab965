package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/campaign/result"
	"pestle/campaign/shrink"
	"pestle/internal/format"
	"pestle/internal/platform"
	"pestle/internal/worlds"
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
	plant string
	outputFlags

	shrink  time.Duration
	subject subjectLabel
}

func runCommand() *cobra.Command {
	var f runFlags
	cmd := &cobra.Command{
		Use:   "run SCENARIO",
		Short: "Run a scenario and check the result",
		Long: `Run expands the scenario and the seed into a plan, starts the target and the
workload, injects the faults and checks the recorded history. It writes the
results, including report.html, into a run directory.

The summary says what happened, why, what was not tested, and what to run next.
--verbose adds the faults, every property and counter, and the brokers' logs.

If the run fails and the simulator supports its plan, Pestle searches in
simulation for the smallest run that fails for the same reason, and shows its
timeline. After a failure with real processes or containers, it says whether the
simulator shows that failure too. With several seeds it does this for the first
seed that fails.

Exit codes: 0 all required properties pass, 1 violation, 2 harness error,
3 inconclusive, 64 usage error. With several seeds the exit code is 1 if any run
had a violation, otherwise 2 if any had a harness error, otherwise 3 or 0.`,
		Example: `  pestle run first-light   # a built-in scenario; pestle scenarios lists them
  pestle run first-light --seed 1..2
  pestle run first-light --set target.durability=memory --shrink 0   # exit 1
  pestle run first-light --json --out runs/first | tail -n 1
  pestle run app.yaml      # needs that file, which pestle init writes`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return runSeeds(cmd, args[0], f) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.world, "world", "", "where to run: sim, process, docker or vm (default: the first one that the scenario lists)")
	flags.StringVar(&f.seed, "seed", "1", "seed of the plan, or a range A..B to run in sequence")
	flags.Uint64Var(&f.noise, "noise", 0, "scheduler seed, which decides latencies and the order of simultaneous events (sim and vm only)")
	flags.StringArrayVar(&f.set, "set", nil, "override a scenario key, as path=value; may be repeated")
	flags.DurationVar(&f.shrink, "shrink", time.Minute, "CPU time to spend on finding the smallest failing run; 0 disables the search")
	flags.StringVar(&f.plant, "plant", "", "require a binary built with the planted bug `name` (see pestle selftest)")
	flags.StringVar(&f.out, "out", "", "run directory (default runs/<scenario>-<seed>-<time>)")
	flags.Var(&f.subject, "subject", subjectUsage)
	f.register(cmd)
	return cmd
}

// runSeeds runs the named scenario once for each seed that the flags select.
func runSeeds(cmd *cobra.Command, name string, f runFlags) error {
	first, last, err := seedRange(f.seed)
	if err != nil {
		return err
	}
	if f.out != "" && first != last {
		return errors.New("--out names the directory of one run, so it cannot be used with several seeds")
	}
	if f.plant != "" {
		f.set = append(f.set, "target.plant="+f.plant)
	}
	scenario, err := scenarios.Load(name, f.set)
	if err != nil {
		return err
	}
	if scenario, err = onImageRelease(cmd, scenario); err != nil {
		return err
	}
	var notes strings.Builder
	world, err := selectWorldAndPrintNotes(&notes, f.world, scenario)
	if err != nil {
		return err
	}
	out, runs := summaryOut(cmd, f.json), newSeries()
	var failovers []reports.Failover
	var planned reports.FaultSummary
	for seed := first; ; seed++ {
		plan, err := scenarios.Expand(scenario.In(world), seed)
		if err != nil {
			return err
		}
		show := newRunDisplay(cmd.ErrOrStderr(), f.verbose)
		options := campaign.Options{
			World: world, Noise: f.noise, Dir: f.out, Command: reproduce(name, seed, f), Subject: string(f.subject),
			Lineage: campaign.Lineage{Settings: append([]string{}, f.set...)}, Gaps: scenario.Gaps(),
		}
		if seed == first {
			if err := preflightRun(cmd, &notes, plan, options, f.json); err != nil {
				return err
			}
			if err := printCoverageGaps(&notes, plan, world); err != nil {
				return err
			}
			show.notes(notes.String())
		} else {
			fmt.Fprintln(out)
		}
		result, err := executePlan(cmd.Context(), show, plan, options)
		if err != nil {
			return err
		}
		if result.Outcome == reports.Failed && f.shrink > 0 && cmd.Context().Err() == nil {
			shrinkFailure(cmd.Context(), show, plan, &result, f.shrink)
			f.shrink = 0
		}
		o := f.summaryOptions(cmd)
		o.Hint = coverageHint(plan, world)
		if result.Outcome == reports.Passed && first == last {
			o.Next = campaignAfterPass(name, plan, f)
		}
		if err := printResult(cmd, result, f.json, o); err != nil {
			return err
		}
		runs.add(result, o)
		failovers = append(failovers, result.Run.Failovers...)
		planned.Add(result.Run.Faults.Kinds, result.Run.Faults.Reasons)
		if seed == last {
			break
		}
		if cmd.Context().Err() != nil {
			// Seeds skipped by the interrupt must not count as a pass.
			fmt.Fprintf(cmd.ErrOrStderr(), "interrupted: seeds %d to %d were not run\n", seed+1, last)
			return outcomeError(campaign.Worse(runs.worst, reports.Inconclusive))
		}
	}
	if first != last {
		fmt.Fprintf(out, "\nseeds %d to %d: %s\n%s", first, last, runs, planned.Text())
		if times := reports.FailoverWords(failovers); times != "" {
			fmt.Fprintf(out, "first ack after %s\n", times)
		}
		fmt.Fprint(out, runs.conclusion)
	}
	return outcomeError(runs.worst)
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
		return 0, 0, fmt.Errorf("--seed %s: must be a number, or a range such as 1..20", text)
	}
	return first, last, nil
}

// chooseWorld returns where to run a scenario. It defaults to the first world that the scenario
// lists. If the requested world cannot run the scenario, the error gives the line and the reason.
func chooseWorld(asked string, s scenarios.Scenario) (string, error) {
	if asked == "" {
		return s.Worlds[0], nil
	}
	for _, world := range s.Worlds {
		if world == asked || world == worlds.Inner(asked) {
			return asked, nil
		}
	}
	err := fmt.Errorf("--world %s: the scenario runs only in %s", asked, strings.Join(s.Worlds, ", "))
	if reason := s.RunsIn(asked); worlds.Exists(asked) && reason != nil {
		return "", fmt.Errorf("%w\n%w", err, reason)
	}
	return "", err
}

// reproduce returns the command line that repeats a run.
func reproduce(scenario string, seed uint64, f runFlags) string {
	line := "pestle run " + format.QuotedPath(scenario)
	if f.world != "" {
		line += " --world " + f.world
	}
	line += fmt.Sprintf(" --seed %d", seed)
	if f.noise != 0 {
		line += fmt.Sprintf(" --noise %d", f.noise)
	}
	for _, s := range scenarios.SealSettings(f.set) {
		line += " --set " + format.Quoted(s)
	}
	return line
}

// campaignAfterPass returns the command that gathers the evidence for a gate.
func campaignAfterPass(scenario string, plan scenarios.Plan, f runFlags) string {
	c := campaignFlags{from: 1, seeds: result.DefaultSeeds, world: f.world, set: f.set, subject: f.subject}
	if plan.Files != nil {
		c.sweeps, c.seeds = true, allTrials
	}
	return c.resumeCommand([]string{scenario})
}

// newRunDir returns the directory of a run for which the user has named none.
func newRunDir(plan scenarios.Plan) string {
	return filepath.Join("runs", fmt.Sprintf("%s-%d-%s", plan.Scenario, plan.Seed, time.Now().UTC().Format("20060102-150405.000")))
}

// executePlan runs one plan and shows its progress. If o.Dir is empty, it generates a name
// for the run directory. If o.Command is empty, the replay of that directory reproduces the run.
func executePlan(ctx context.Context, show *display, plan scenarios.Plan, o campaign.Options) (campaign.Result, error) {
	dir := cmp.Or(o.Dir, newRunDir(plan))
	o.Command = cmp.Or(o.Command, page.ReplayCommand(dir))
	var err error
	if o.Program, err = os.Executable(); err != nil {
		return campaign.Result{}, harness(fmt.Errorf("find Pestle's own binary: %w", err))
	}
	if o.Dir, err = filepath.Abs(dir); err != nil {
		return campaign.Result{}, harness(fmt.Errorf("resolve %s: %w", dir, err))
	}
	show.status(fmt.Sprintf("running %s, seed %d, %s", plan.Title(), plan.Seed, reports.DescribeWorld(o.World)))
	show.dir = dir
	o.Progress, o.Line = show.progress, show.status
	if worlds.IsSimulated(o.World) {
		platform.TuneGCForSimulation()
	}
	result, err := campaign.Run(ctx, plan, o)
	show.Done()
	usageErrors := []error{campaign.ErrInUse, campaign.ErrWorld, campaign.ErrProgram, scenarios.ErrUnsupported, scenarios.ErrMissingSecret}
	if slices.ContainsFunc(usageErrors, func(kind error) bool { return errors.Is(err, kind) }) {
		return result, err
	}
	if err != nil {
		return result, harness(err)
	}
	if len(show.found) > 0 && result.Outcome != reports.Failed {
		show.Line("note: the rest of the run did not confirm what was found above")
	}
	result.Dir = dir // print the path as the user gave it, not the absolute path
	return result, nil
}

// smallestName is the subdirectory of a failed run that holds the shrunk run.
const smallestName = "smallest"

// shrinkFailure searches in simulation for the smallest run that fails for the same reason
// as result. It does nothing if the simulator cannot run the plan, which is the case for
// every system except Pestle's broker. It never changes the run's outcome.
func shrinkFailure(ctx context.Context, show *display, plan scenarios.Plan, result *campaign.Result, cpu time.Duration) {
	canSimulate := plan.RunsIn(campaign.WorldSim) == nil
	if !canSimulate && !shrink.LeadsToSimulator(plan, result.Run.World) {
		return
	}
	if canSimulate {
		show.Line("the run failed; looking for a smaller one in the simulator (up to %s of CPU time; Ctrl-C ends the search)", cpu)
	}
	small, err := shrink.Run(ctx, shrink.RunOptions{
		Run: result.Dir, Out: filepath.Join(result.Dir, smallestName), World: campaign.WorldSim, CPU: cpu, Progress: show.search,
	})
	show.Done()
	var missed shrink.NotSimulatedError
	switch {
	case errors.As(err, &missed):
		result.Run.Simulation = &missed.Simulation
	case errors.Is(err, shrink.ErrNoFailure):
		show.Line("this plan does not fail in simulation: the cause is rare or is not simulated")
	case err != nil:
		show.Line("no smaller run was found: %v", err)
	default:
		result.Run.Smallest = &small.Smallest
		result.Run.Simulation = small.Report.Simulation
	}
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
