package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/campaign/archive"
	"pestle/campaign/fleet"
	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/cli"
	"pestle/internal/format"
	"pestle/internal/platform"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/scenarios"
)

// campaignFlags holds the flags of `pestle campaign`.
type campaignFlags struct {
	seeds        uint64
	from         uint64
	parallel     int
	budget       time.Duration
	untilFinding bool
	world        string
	set          []string
	out          string
	json         bool
	shard        string
	subject      subjectLabel

	interruptedCode int
	verbose         bool
	kubernetes      kubernetesFlags

	// part is the parsed --shard flag. When it is set, the seed range has been narrowed to
	// that shard.
	part *result.Shard
	// parts holds the campaigns that `pestle merge` combines. When it is set, their results
	// are already in the output directory and no seed is run.
	parts *fleet.Parts
	// control marks a campaign that is expected to fail, so its failures are not minimized.
	control bool
	// sweeps says that every scenario has "faults: files".
	sweeps bool
}

const verboseCampaignUsage = "also print every scenario, property and finding, and the coverage"

func campaignCommand() *cobra.Command {
	var f campaignFlags
	cmd := &cobra.Command{
		Use:   "campaign SCENARIO… [--seeds N]",
		Short: "Run many seeds and group the failures",
		Long: `Campaign runs each scenario with N seeds and checks every run. Failures with the
same cause are grouped into one finding. For each finding, the campaign reports
how often it occurred and saves the first and the shortest failing run. For
Pestle's broker it also saves a minimal reproduction in the simulator, or says
that the simulator does not show the failure. Passing simulated runs are not
saved. To verify determinism, every failing simulated run and 5 % of the others
are run twice. With --world vm, every failing run is.

A scenario with faults: files, such as targets/redis-files, needs no --seeds. The
campaign learns the broker's file operations, and tries each fault at each of them,
the rarest first. --seeds N stops after N runs. See docs/guides/other-tools.md.

Before the first run, the campaign stops if a system or release is not installed,
and names the faults that need root. It prints its expected duration; a simulated
campaign measures that on its first runs.

To resume an interrupted or killed campaign, run the same command with the same
--out. It reuses the finished runs, and refuses to if the system's version, your
programs or --subject have changed. See docs/reference/subject.md. It repeats the
runs that had a harness error or were inconclusive for lack of CPU, and never a
failed one. A run that is cut off is checked as far as it got, and its violations
count.

In the process and docker worlds, the first run measures its CPU time and memory,
and as many others start as fit. Fewer run at once after a broker has waited for a
CPU. Runs that could share something, such as an application's store or an existing
cluster, go one at a time, and the campaign says so. --parallel fixes the number.
About every 25 s, the campaign prints what each of these runs is doing.

--shard 2/4 runs the second quarter of the seeds; combine the four shards with
pestle merge. docs/guides/sharding.md also has the flags for Kubernetes.

Exit codes, in order of precedence: 1 a run failed, 2 a harness error, such as a
system that is not installed, 3 a run was inconclusive or the campaign was
interrupted, 0 all runs passed. A usage error exits with 64.`,
		Example: `  pestle campaign first-light --seeds 2 --out campaigns/first
  pestle campaign hazards --world docker --seeds 4 --out nightly   # needs Docker

  # These need minutes or hours:
  pestle campaign swarm first-light --seeds 500 --from 10001 --budget 30m
  pestle campaign swarm --seeds 500 --set target.durability=memory --until-finding
  pestle campaign targets/redis-files   # after pestle systems install redis`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return runCampaign(cmd, args, f) },
	}
	flags := cmd.Flags()
	f.defineRuns(flags)
	f.kubernetes.define(flags)
	flags.IntVar(&f.parallel, "parallel", 0, "number of concurrent runs (default: in sim and vm, one per available CPU; in process and docker, as many as fit)")
	flags.IntVar(&f.interruptedCode, "interrupted-code", 0, "exit with this `code` when interrupted, so that a scheduler can distinguish an interruption from a verdict")
	flags.DurationVar(&f.budget, "budget", 0, "stop after this time, such as 30m; the runs in progress are checked as far as they got")
	flags.BoolVar(&f.untilFinding, "until-finding", false, "stop at the first failing run")
	flags.StringVar(&f.shard, "shard", "", "run only shard `i/n` of the seeds, such as 1/4; see pestle merge")
	flags.StringVar(&f.out, "out", "", "output directory of the campaign (default runs/campaign-<scenario>-<time>)")
	flags.BoolVar(&f.verbose, "verbose", false, verboseCampaignUsage)
	flags.BoolVar(&f.json, "json", false, "print campaign.json as the last line on standard output")
	return cmd
}

// defineRuns defines the flags that select the campaign's runs: the seeds, where to run
// them, and scenario overrides.
func (f *campaignFlags) defineRuns(flags *pflag.FlagSet) {
	flags.Uint64Var(&f.seeds, "seeds", 0, "number of seeds to run for each scenario, at most "+format.Number(fleet.MaxSeeds))
	flags.Uint64Var(&f.from, "from", 1, "first seed to run")
	flags.StringVar(&f.world, "world", "", "where to run: sim, process, docker or vm (default: the first one that each scenario lists)")
	flags.StringArrayVar(&f.set, "set", nil, "override a scenario key, as path=value; may be repeated")
	flags.Var(&f.subject, "subject", subjectUsage)
}

func runCampaign(cmd *cobra.Command, args []string, f campaignFlags) error {
	sources, err := f.sources(cmd.ErrOrStderr(), args)
	if err != nil {
		return err
	}
	if err := f.applySweeps(cmd.Flags(), sources); err != nil {
		return err
	}
	if err := f.check(); err != nil {
		return err
	}
	if err := f.kubernetes.check(cmd.Flags(), f.seeds); err != nil {
		return err
	}
	if err := f.applyShard(); err != nil {
		return err
	}
	if f.kubernetes.shards > 0 {
		return f.printManifest(cmd, sources)
	}
	if f.out == "" {
		f.out = filepath.Join("runs", fmt.Sprintf("campaign-%s-%s", sources[0].Name, time.Now().UTC().Format("20060102-150405.000")))
	}
	c, err := f.execute(cmd, args, sources)
	if err == nil {
		err = printCampaign(cmd, f, c)
	}
	if f.interruptedCode != 0 && cmd.Context().Err() != nil {
		return &exitError{Code: f.interruptedCode, Err: errInterrupted}
	}
	return err
}

var errInterrupted = errors.New("interrupted; run the same command again to resume")

// workerCommand returns the command line of a campaign's worker processes.
func workerCommand() ([]string, error) {
	binary, err := os.Executable()
	if err != nil {
		return nil, harness(fmt.Errorf("locate the pestle binary: %w", err))
	}
	return []string{binary, workerName}, nil
}

// describeWorlds says where a campaign's scenarios run, as in "in the simulator and in Docker".
func describeWorlds(sources []fleet.Source) string {
	var phrases []string
	for _, s := range sources {
		phrases = append(phrases, reports.DescribeWorld(s.World))
	}
	slices.Sort(phrases)
	return strings.Join(slices.Compact(phrases), " and ")
}

// execute runs the campaign or, for `pestle merge`, evaluates the results copied from the
// merged campaigns.
func (f campaignFlags) execute(cmd *cobra.Command, args []string, sources []fleet.Source) (result.Campaign, error) {
	worker, err := workerCommand()
	if err != nil {
		return result.Campaign{}, err
	}
	shrinkFor := shrinkCPU
	if f.control {
		shrinkFor = 0
	}
	show := newDisplay(cmd.ErrOrStderr())
	header := fmt.Sprintf("%s: %s %s, writing to %s", strings.Join(args, " "), result.Range{From: f.from, Seeds: f.seeds}, describeWorlds(sources), f.out)
	if f.sweeps {
		header = fmt.Sprintf("%s: learning the file operations, and trying a fault at each, writing to %s", strings.Join(args, " "), f.out)
	}
	printHeader := sync.OnceFunc(func() { show.Line("%s", header) })
	if f.parts != nil {
		printHeader()
	}
	workers := f.workers(sources)
	var unmeasured int64 // number of simulated runs whose duration is still to be announced
	c, err := fleet.Run(cmd.Context(), fleet.Options{
		Scenarios: sources, Settings: f.set, Subject: string(f.subject), From: f.from, Seeds: f.seeds,
		Parallel: workers, Adapt: f.parallel == 0, Budget: f.budget, UntilFinding: f.untilFinding, Shard: f.part, Merged: f.parts != nil, Parts: f.parts,
		Shrink: shrinkFor, Dir: f.out, Worker: worker, Command: f.resumeCommand(args),
		Reproduce: func(s fleet.Source, seed uint64) string {
			return reproduce(s.File, seed, runFlags{world: s.World, set: slices.DeleteFunc(slices.Clone(f.set), selectsTrials)})
		},
		Status: func(text string) {
			printHeader()
			show.Line("%s", text)
		},
		Starting: func(o fleet.Outlook) {
			printHeader()
			for _, note := range o.Notes {
				show.Line("note: %s", reports.Wrap(note, len("note: ")))
			}
			if f.sweeps {
				return
			}
			if o.Adapts {
				show.Line("%s, or less if several runs fit on this machine", expectedDuration(o.Runs, o.Duration, f.budget))
			} else if o.Duration > 0 {
				show.Line("%s", expectedDuration(o.Runs, o.Duration, f.budget))
			} else {
				unmeasured = o.Runs
			}
		},
		Learned: func(o fleet.SweepOutlook) { show.Line("%s", expectedSweep(o)) },
		Progress: func(p fleet.Progress) {
			// The speed of a simulation depends on the machine, so the first runs measure it.
			if unmeasured > p.Now && p.Now >= 2*int64(workers) {
				show.Line("%s", expectedDuration(unmeasured, p.PerRun*time.Duration(unmeasured), f.budget))
				unmeasured = 0
			}
			show.campaign(p)
		},
		Failed: func(v result.Violation, command string) {
			if v.Bug != "" {
				v.Cause += " (known bug " + v.Bug + "; --set avoid=all leaves out the known triggers that the scenario lists)"
			}
			show.Line("fail: %s: %s\n      %s", v.Property, v.Cause, command)
		},
	})
	show.Done()
	if errors.Is(err, stored.ErrInUse) || errors.Is(err, fleet.ErrScenarios) {
		return c, err
	}
	if err != nil {
		return c, harness(err)
	}
	if err := addToHistory(f.out); err != nil {
		show.Line("warning: could not add this campaign to history.db (pestle history will retry): %v", err)
	}
	return c, nil
}

// addToHistory imports the campaign in dir into the history database in dir's parent
// directory.
func addToHistory(dir string) error {
	a, err := archive.Open(filepath.Dir(filepath.Clean(dir)))
	if err != nil {
		return err
	}
	return errors.Join(a.Take(dir), a.Close())
}

func (f campaignFlags) check() error {
	switch {
	case f.seeds == 0:
		return errors.New("--seeds 0: must be at least 1")
	case f.seeds > fleet.MaxSeeds:
		return fmt.Errorf("--seeds %d: must be at most %d", f.seeds, uint64(fleet.MaxSeeds))
	case f.from+f.seeds < f.from:
		return fmt.Errorf("--from %d: too large; the last seed would exceed the largest 64-bit number", f.from)
	case f.parallel < 0:
		return fmt.Errorf("--parallel %d: must be at least 1", f.parallel)
	case f.budget < 0:
		return fmt.Errorf("--budget %v: must be a positive duration, such as 30m", f.budget)
	case f.interruptedCode < 0 || f.interruptedCode > 255:
		return fmt.Errorf("--interrupted-code %d: must be an exit code from 1 to 255", f.interruptedCode)
	}
	return nil
}

// applyShard parses --shard i/n and narrows the seed range to the i-th of n equal parts.
func (f *campaignFlags) applyShard() error {
	if f.shard == "" {
		return nil
	}
	part, parts, _ := strings.Cut(f.shard, "/")
	i, err := strconv.ParseUint(part, 10, 32)
	n, bad := strconv.ParseUint(parts, 10, 32)
	i = shardNumber(i, n)
	if err != nil || bad != nil || i < 1 || i > n || n > f.seeds {
		return fmt.Errorf("--shard %s: must be i/n, such as 1/4, with i at most n and n at most --seeds", f.shard)
	}
	f.part = &result.Shard{Index: i, Count: n, From: f.from, Seeds: f.seeds}
	own := f.part.Range()
	f.from, f.seeds = own.From, own.Seeds
	return nil
}

// shardNumber converts a CI job's index to a 1-based shard number. Index 0 maps to the last
// shard, so that CI systems may count from either 0 or 1.
func shardNumber(index, count uint64) uint64 {
	if index == 0 {
		return count
	}
	return index
}

// sources reads the scenarios, chooses where each runs, and prints any hints about them for
// the user.
func (f campaignFlags) sources(notes io.Writer, args []string) ([]fleet.Source, error) {
	var list []fleet.Source
	for _, arg := range args {
		file, text, err := scenarios.Read(arg)
		if err != nil {
			return nil, err
		}
		s, err := scenarios.Parse(file, text, f.set)
		if err != nil {
			return nil, err
		}
		world, err := selectWorldAndPrintNotes(notes, f.world, s)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		list = append(list, fleet.Source{Name: s.Name, File: file, Text: string(text), World: world, Loaded: s.Loaded()})
	}
	return list, nil
}

// workers returns the number of runs to execute in parallel.
func (f campaignFlags) workers(sources []fleet.Source) int {
	if f.parallel > 0 {
		return f.parallel
	}
	for _, s := range sources {
		if !worlds.Repeats(s.World) {
			return 1 // until their cost is known; see fleet.Options.Adapt
		}
	}
	return runtime.GOMAXPROCS(0) // unlike NumCPU, it respects a container's CPU limit
}

// resumeCommand returns the command line that resumes the campaign.
func (f campaignFlags) resumeCommand(args []string) string {
	line := "pestle campaign"
	for _, arg := range args {
		line += " " + format.QuotedPath(arg)
	}
	from, seeds, shard := f.from, f.seeds, ""
	if f.part != nil {
		from, seeds, shard = f.part.From, f.part.Seeds, " --shard "+f.part.String()
	}
	if !f.sweeps || seeds != allTrials {
		line += fmt.Sprintf(" --seeds %d", seeds)
	}
	if from != 1 {
		line += fmt.Sprintf(" --from %d", from)
	}
	line += shard
	if f.world != "" {
		line += " --world " + f.world
	}
	for _, s := range scenarios.SealSettings(f.set) {
		line += " --set " + format.Quoted(s)
	}
	if f.subject != "" {
		line += " --subject " + format.Quoted(string(f.subject))
	}
	if f.parallel > 0 {
		line += fmt.Sprintf(" --parallel %d", f.parallel)
	}
	if f.budget > 0 {
		line += " --budget " + f.budget.String()
	}
	if f.out != "" {
		line += " --out " + format.Quoted(f.out)
	}
	return line
}

// printCampaign prints the campaign's summary and, with --json, campaign.json. It returns
// the error that carries the campaign's exit code.
func printCampaign(cmd *cobra.Command, f campaignFlags, c result.Campaign) error {
	people := cmd.OutOrStdout()
	if f.json {
		people = cmd.ErrOrStderr()
	}
	summary := result.Summary
	if f.verbose {
		summary = result.VerboseSummary
	}
	if err := summary(people, f.out, c, cli.IsTerminal(people)); err != nil {
		return harness(err)
	}
	if f.json {
		line, err := c.Line()
		if err != nil {
			return harness(err)
		}
		if _, err := fmt.Fprintf(cmd.OutOrStdout(), "%s\n", line); err != nil {
			return harness(err)
		}
	}
	return outcomeError(c.Status)
}

// shrinkCPU is the CPU time budget for minimizing each distinct failure. Tests lower it.
var shrinkCPU = time.Minute

// workerName is the hidden subcommand that a campaign's worker processes run.
const workerName = "campaign-worker"

func campaignWorkerCommand() *cobra.Command {
	return &cobra.Command{
		Use:    workerName,
		Short:  "Run a campaign's jobs (started by pestle campaign)",
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			platform.TuneGCForSimulation()
			binary, err := os.Executable()
			if err == nil {
				err = fleet.Work(cmd.Context(), cmd.InOrStdin(), cmd.OutOrStdout(), binary)
			}
			if err != nil {
				return harness(err)
			}
			return nil
		},
	}
}
