package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/campaign/exhaustive"
	"pestle/campaign/selftest"
	"pestle/campaign/selftest/bugs"
	"pestle/compose/program"
	"pestle/internal/format"
)

// selftestFlags holds the flags of `pestle selftest`.
type selftestFlags struct {
	only      []string
	scenarios []string
	quick     bool
	ablate    bool
	unitTests bool
	record    bool
	json      bool
	cpu       time.Duration
	parallel  int
	explore   int
	out       string
}

func selftestCommand() *cobra.Command {
	var f selftestFlags
	cmd := &cobra.Command{
		Use:   "selftest",
		Short: "Measure how many planted bugs the harness finds",
		Long: `Selftest measures how well the harness detects bugs. For each planted bug it builds
a binary whose broker has that bug, and runs campaigns until one finds a
violation or the CPU time is used up. It needs Pestle's source tree and Go.

With --explore, it uses the exhaustive search of pestle explore instead of campaigns.

To resume an interrupted selftest, run the same command with the same --out.

Exit codes: 0 the results are as good as those in campaign/selftest/README.md;
1 a bug is no longer found, or a harmless change causes a false positive;
2 the selftest itself failed; 64 usage error.`,
		Example: `  # These need Go, a clone of Pestle as the current directory, and minutes:
  pestle selftest --quick
  pestle selftest --only ack-before-fsync,lease-forgotten --cpu 2m
  pestle selftest --only vote-forgotten --explore 1
  pestle selftest --out runs/selftest --unit-tests --record   # hours; updates campaign/selftest/README.md`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runSelftest(cmd, f) },
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.only, "only", nil, "`names` of the bugs to search for (default: all)")
	flags.StringSliceVar(&f.scenarios, "scenarios", []string{"everything", "swarm"}, "`names` of the scenarios to run")
	flags.BoolVar(&f.quick, "quick", false, "search for a small sample of the bugs, starting at the seeds that found them before")
	flags.BoolVar(&f.ablate, "ablate", false, "also search for a small sample of the bugs with parts of the harness disabled")
	flags.BoolVar(&f.unitTests, "unit-tests", false, "also run the broker's unit tests against each bug (about 30 s per bug)")
	flags.BoolVar(&f.record, "record", false, "save the results in the source tree and update campaign/selftest/README.md")
	flags.BoolVar(&f.json, "json", false, "print the results as the last line on standard output")
	flags.DurationVar(&f.cpu, "cpu", 10*time.Minute, "CPU time budget for each bug")
	flags.IntVar(&f.parallel, "parallel", runtime.GOMAXPROCS(0), "number of concurrent runs")
	flags.StringVar(&f.out, "out", "", "`directory` for the results (default: runs/selftest-<time>)")
	flags.IntVar(&f.explore, "explore", 0, "search all scenes exhaustively up to this `bound` instead of running campaigns")
	for _, campaignOnly := range []string{"scenarios", "ablate", "unit-tests"} {
		cmd.MarkFlagsMutuallyExclusive("explore", campaignOnly)
	}
	cmd.AddCommand(selftestBuildCommand())
	return cmd
}

func runSelftest(cmd *cobra.Command, f selftestFlags) error {
	if cmd.Flags().Changed("explore") && (f.explore < 1 || f.explore > exhaustive.MaxBound) {
		return fmt.Errorf("--explore %d: must be from 1 to %d", f.explore, exhaustive.MaxBound)
	}
	list, err := f.bugs()
	if err != nil {
		return err
	}
	source, err := program.Source()
	if err != nil {
		return harness(err)
	}
	kept, err := selftest.ReadRecord(source)
	if err != nil {
		return harness(err)
	}
	if f.out == "" {
		f.out = filepath.Join("runs", "selftest-"+time.Now().UTC().Format("20060102-150405"))
	}
	dir, err := filepath.Abs(f.out)
	if err != nil {
		return harness(err)
	}
	o := selftest.Options{
		Source: source, Dir: dir, Bugs: list, Scenarios: f.scenarios,
		CPU: f.cpu, Parallel: f.parallel, UnitTests: f.unitTests, Bound: f.explore,
		Line: func(text string) { fmt.Fprintln(cmd.ErrOrStderr(), text) },
	}
	if f.quick {
		o.Known = append([]selftest.Result{}, kept.Results...)
	}
	results, err := selftest.Run(cmd.Context(), o)
	if err == nil && f.ablate {
		kept.Ablations, err = ablate(cmd, o)
	}
	if err != nil {
		return harness(err)
	}
	expected := kept.Results
	if f.explore > 0 {
		expected = kept.ExploredWithin(f.explore)
	}
	worse, err := selftest.Worse(results, expected)
	if err == nil && f.record {
		err = f.keep(source, kept, results)
	}
	if err != nil {
		return harness(err)
	}
	for _, line := range worse {
		fmt.Fprintln(cmd.ErrOrStderr(), line)
	}
	if f.json {
		line, err := json.Marshal(results)
		if err != nil {
			return harness(err)
		}
		fmt.Fprintf(cmd.OutOrStdout(), "%s\n", line)
	}
	if len(worse) > 0 {
		return &exitError{Code: exitViolation}
	}
	return nil
}

// keep adds results to the record in the source tree.
func (f selftestFlags) keep(source string, kept selftest.Record, results []selftest.Result) error {
	if f.explore > 0 {
		return kept.KeepExplored(source, results)
	}
	e := campaign.Environment()
	kept.Date, kept.Command = time.Now().UTC().Format(time.DateOnly), f.repeatCommand()
	kept.Machine = fmt.Sprintf("%d CPUs, %s/%s, %s", e.CPUs, e.OS, e.Arch, e.Go)
	return kept.Keep(source, results)
}

// ablate runs the ablation study: it repeats the search for a sample of the planted bugs,
// each time with one part of the harness disabled.
func ablate(cmd *cobra.Command, o selftest.Options) ([]selftest.Ablation, error) {
	list, err := selftest.Ablations(o.Source)
	if err != nil {
		return nil, err
	}
	o.Bugs, err = selftestFlags{quick: true}.bugs()
	o.Bugs = slices.DeleteFunc(o.Bugs, func(b bugs.Bug) bool { return b.Effect != bugs.Harmful })
	o.Scenarios, o.Known, o.UnitTests = []string{selftest.Ablated}, nil, false
	dir := o.Dir
	for i := range list {
		if err != nil {
			return nil, err
		}
		fmt.Fprintln(cmd.ErrOrStderr(), list[i].Name)
		o.Dir, o.Settings = filepath.Join(dir, fmt.Sprintf("ablation-%d", i)), list[i].Settings
		list[i].Results, err = selftest.Run(cmd.Context(), o)
	}
	return list, err
}

// bugs returns the planted bugs that --only or --quick select, or all of them by default.
func (f selftestFlags) bugs() (list []bugs.Bug, err error) {
	if f.quick && len(f.only) > 0 {
		return nil, errors.New("--quick selects its own sample of bugs, so it cannot be combined with --only")
	}
	for _, name := range f.only {
		b, err := bugs.Find(name)
		if err != nil {
			return nil, err
		}
		list = append(list, b)
	}
	if len(list) > 0 {
		return list, nil
	}
	all, err := bugs.All()
	for _, b := range all {
		if b.Sample || !f.quick {
			list = append(list, b)
		}
	}
	return list, err
}

// repeatCommand returns the command line that repeats this measurement.
func (f selftestFlags) repeatCommand() string {
	return "pestle selftest --cpu " + f.cpu.String() + " --scenarios " + format.Quoted(strings.Join(f.scenarios, ","))
}

func selftestBuildCommand() *cobra.Command {
	out := ""
	cmd := &cobra.Command{
		Use:   "build BUG",
		Short: "Build a binary with a planted bug",
		Long: `Build compiles a pestle binary whose broker contains one planted bug. The binary
works in every world. campaign/selftest/bugs/list.yaml describes each bug.`,
		Example: `  # This needs Go, and a clone of Pestle as the current directory:
  pestle selftest build ack-before-fsync
  ./pestle-ack-before-fsync run everything`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			bug, err := bugs.Find(args[0])
			if err != nil {
				return err
			}
			source, err := program.Source()
			if err != nil {
				return harness(err)
			}
			if out == "" {
				out = "pestle-" + bug.Name
			}
			if err := bug.Build(cmd.Context(), source, out); err != nil {
				return harness(err)
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&out, "out", "o", "", "`file` to write the binary to (default: pestle-BUG)")
	return cmd
}
