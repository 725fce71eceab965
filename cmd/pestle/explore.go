package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/campaign/exhaustive"
	"pestle/internal/cli"
	"pestle/internal/format"
	"pestle/internal/platform"
	"pestle/reports"
	"pestle/sim/explore"
)

const (
	exploreWorkerName = "explore-worker"
	maxExploreWorkers = 1024
)

// exploreFlags holds the flags of `pestle explore`.
type exploreFlags struct {
	bound    int
	kinds    []string
	shard    string
	parallel int
	budget   time.Duration
	list     bool
	replay   string
	out      string
	outputFlags
}

func exploreCommand() *cobra.Command {
	var f exploreFlags
	cmd := &cobra.Command{
		Use:   "explore [SCENE...]",
		Short: "Run every schedule of a small scene on Pestle's broker",
		Long: `Explore runs small scenes, such as an election, on the real core of Pestle's broker.
It covers every schedule that has up to --bound deviations from the default one. A
deviation delays or drops an event, or crashes a node at it. Each execution is
checked with the simulator's invariants and the reference model.

Without a SCENE it searches all of them. Bound 1 takes seconds of CPU time for a
scene, and each further one several hundred times more. The search stops at the first
failure, which has the fewest deviations, and saves it with a page that draws it.
See docs/internals/simulator.md.

Exit codes: 0 the search is complete and found nothing, 1 violation, 2 harness
error, 3 --budget or an interrupt ended the search early, 64 usage error.`,
		Example: `  pestle explore --list
  pestle explore --replay publish/2-drop-2 --verbose

  # These need minutes:
  pestle explore                                  # every scene, with one deviation
  pestle explore publish --bound 2 --shard 1/4
  pestle explore election --bound 2 --kinds drop,crash --budget 1m`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, scenes []string) error {
			switch replays := cmd.Flags().Changed("replay"); {
			case (f.list || replays) && len(scenes) > 0:
				return fmt.Errorf("--list and --replay take no scene; remove %s", format.Quoted(scenes[0]))
			case f.list:
				return listScenes(cmd, f.json)
			case replays:
				schedule, err := explore.ParseSchedule(f.replay)
				if err != nil {
					return fmt.Errorf("--replay: %w", err)
				}
				return replaySchedule(cmd, schedule, "", f.out, f.outputFlags)
			}
			return f.search(cmd, scenes)
		},
	}
	flags := cmd.Flags()
	flags.IntVar(&f.bound, "bound", 1, fmt.Sprintf("most deviations in a schedule, from 0 to %d", exhaustive.MaxBound))
	flags.StringSliceVar(&f.kinds, "kinds", nil, "`names` of the kinds of deviation to try (default: all)")
	flags.StringVar(&f.shard, "shard", "", "search only shard `i/n` of the longest schedules, such as 1/4")
	flags.IntVar(&f.parallel, "parallel", 0, "number of worker processes (default: one for each CPU)")
	flags.DurationVar(&f.budget, "budget", 0, "stop after this time (default: no limit)")
	flags.BoolVar(&f.list, "list", false, "list the scenes and the kinds of deviation")
	flags.StringVar(&f.replay, "replay", "", "run and draw this one `schedule` instead of searching")
	flags.StringVar(&f.out, "out", "", "`directory` for a failed or replayed schedule (default: runs/explore-<scene>-<hash>)")
	flags.BoolVar(&f.json, "json", false, "print the result as one JSON object on the last line of standard output")
	flags.BoolVarP(&f.verbose, "verbose", "v", false, "also print the frames and disk operations of a failed or replayed schedule")
	for _, searchOnly := range []string{"bound", "kinds", "shard", "parallel", "budget"} {
		cmd.MarkFlagsMutuallyExclusive("list", "replay", searchOnly)
	}
	return cmd
}

func exploreWorkerCommand() *cobra.Command {
	return &cobra.Command{
		Use:    exploreWorkerName,
		Short:  "Run the jobs of a search (started by pestle explore)",
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			platform.TuneGCForSimulation()
			return harnessIfFailed(explore.Work(cmd.InOrStdin(), cmd.OutOrStdout()))
		},
	}
}

func listScenes(cmd *cobra.Command, asJSON bool) error {
	out := cmd.OutOrStdout()
	if asJSON {
		return harnessIfFailed(json.NewEncoder(out).Encode(map[string]any{"scenes": explore.Scenes(), "kinds": explore.Kinds()}))
	}
	for _, s := range explore.Scenes() {
		fmt.Fprintf(out, "%-12s %s\n", s.Name, s.About)
	}
	fmt.Fprintf(out, "\nKinds of deviation: %s\n", strings.Join(explore.Kinds(), ", "))
	return nil
}

func (f exploreFlags) search(cmd *cobra.Command, scenes []string) error {
	o, err := f.options(scenes)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return harness(err)
	}
	ctx, progress, began := cmd.Context(), cli.NewProgress(cmd.ErrOrStderr()), time.Now()
	if f.budget > 0 {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, f.budget)
		defer cancel()
	}
	o.Worker, progress.Erase, progress.Shown = []string{self, exploreWorkerName}, true, began
	o.Progress = func(scene string, l exhaustive.Level) {
		if time.Since(progress.Shown) >= progress.Interval() {
			progress.Shown = time.Now()
			progress.Redraw(fmt.Sprintf("%s  %s, %s: %d%%, %s", format.Clock(int64(time.Since(began))), scene,
				format.Counted(int64(l.Deviations), "deviation"), 100*l.JobsDone/l.Jobs, format.Counted(l.Schedules, "schedule")))
		}
	}
	r, err := exhaustive.Run(ctx, o)
	if progress.Done(); err != nil {
		return harness(err)
	}
	fmt.Fprint(cmd.OutOrStdout(), r.Summary())
	dir := ""
	if r.Failure != nil {
		fmt.Fprintln(cmd.OutOrStdout())
		dir, err = presentExecution(cmd, r.Failure, f.out, f.verbose)
	}
	if err == nil && f.json {
		err = json.NewEncoder(cmd.OutOrStdout()).Encode(struct {
			exhaustive.Result
			Dir string `json:"dir,omitempty"`
		}{r, dir})
	}
	if err != nil {
		return harness(err)
	}
	return outcomeError(reports.Outcome(r.Status))
}

// options checks the flags and the names of the scenes.
func (f exploreFlags) options(scenes []string) (o exhaustive.Options, err error) {
	o = exhaustive.Options{Bound: f.bound, Kinds: f.kinds, Parallel: f.parallel}
	switch {
	case f.bound < 0 || f.bound > exhaustive.MaxBound:
		return o, fmt.Errorf("--bound %d: must be from 0 to %d", f.bound, exhaustive.MaxBound)
	case f.parallel < 0 || f.parallel > maxExploreWorkers:
		return o, fmt.Errorf("--parallel %d: must be from 1 to %d", f.parallel, maxExploreWorkers)
	case f.budget < 0:
		return o, fmt.Errorf("--budget %s: must not be negative", f.budget)
	case f.parallel == 0:
		o.Parallel = runtime.GOMAXPROCS(0)
	}
	for _, name := range scenes {
		if _, err := explore.FindScene(name); err != nil {
			return o, err
		}
	}
	o.Scenes = slices.DeleteFunc(explore.SceneNames(), func(name string) bool { return len(scenes) > 0 && !slices.Contains(scenes, name) })
	for _, kind := range f.kinds {
		if err := explore.CheckKind(kind); err != nil {
			return o, fmt.Errorf("--kinds: %w", err)
		}
	}
	if f.shard != "" {
		part, parts, _ := strings.Cut(f.shard, "/")
		i, indexErr := strconv.ParseUint(part, 10, 16)
		n, countErr := strconv.ParseUint(parts, 10, 16)
		if indexErr != nil || countErr != nil || n == 0 || i > n {
			return o, fmt.Errorf("--shard %s: must be i/n, such as 1/4, with i at most n and n from 1 to 65,535", f.shard)
		}
		o.Shard = exhaustive.Shard{Index: int(shardNumber(i, n)), Count: int(n)}
	}
	return o, checkScheduleDir(f.out)
}
