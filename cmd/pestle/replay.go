package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/campaign/shrink"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/format"
	"pestle/internal/rate"
	"pestle/internal/rundir"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/scenarios"
	"pestle/services"
	"pestle/sim"
)

// replayFlags holds the flags of `pestle replay`.
type replayFlags struct {
	world    string
	times    int
	until    string
	log      string
	message  string
	out      string
	at       string
	exec     string
	only     string
	current  bool
	all      bool
	realTime bool
	outputFlags
}

func replayCommand() *cobra.Command {
	var f replayFlags
	cmd := &cobra.Command{
		Use:   "replay RUN",
		Short: "Run the plan of a saved run again",
		Long: `Replay reads the plan from a run directory and runs it again in the same world.
It writes the results into a new run directory. RUN may also be the directory of a
schedule that pestle explore saved.

The build of Pestle that recorded a simulated run repeats it exactly. If the trace
hash differs, that is a harness error (exit code 2). With any other build, replay
notes that the build differs, and the exit code is that of the new verdict.

A run of the vm world is repeated with the files and the build of Pestle that it
recorded. Replay says "identical", or names the first event that differs and the
inputs that changed. A difference with the same inputs is a harness error. With
--at and --exec, replay stops at a time of the report and runs a shell command in
the guest's run directory; it then exits with 0, or with 2 if the command failed.

A run of the process or docker world never repeats exactly. Use --times to measure
how often it fails; the output gives the rate with its 95 % confidence interval.
Replay uses the broker's recorded release, or says how to install it; --current
uses the newest installed one. It looks for your programs in the checkout that
holds the run, at their recorded path, and in the current checkout.

With --world, the plan runs in another world. A failure of Pestle's broker in
Docker can then be traced in the simulator, and a simulated one can be confirmed
with real processes. The simulator uses the scheduler seed with which it has shown
the failure before; with --times, each further run uses the next one.

If a run with faults: standard failed, replay injects only the fault that caused
its violation, unless you pass --all-faults. In the vm world, that needs --current.
With --only, it injects the fault that you name, and RUN may still be in progress.
In the vm world, --only implies --current.

In a run with episodes, --only episode-N runs that episode with its preparation,
and ends soon after it. It requires only the properties that the run violated.

In a run with workload.topics, --only keeps the side topic that you name, and all
the faults.`,
		Example: `  pestle run first-light --out runs/first
  pestle replay runs/first
  pestle replay runs/first --message producer-1-42
  pestle replay runs/first --until 0.5s --log debug   # a partial run: exit 3
  pestle replay runs/first --world docker --times 10   # needs Docker

  # These need a run with episodes, with side topics, and in the vm world:
  pestle replay runs/hazards-3 --only episode-12
  pestle replay runs/nats-3 --only side-07
  pestle replay runs/nats-3 --at 12.5s --exec 'kill -QUIT $BROKER_1_PID; sleep 1; cat logs/broker-1.log'`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return replay(cmd, args[0], f) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.world, "world", "", "where to run: sim, process, docker or vm (default: where the saved run did)")
	flags.IntVar(&f.times, "times", 1, "number of times to run the plan")
	flags.StringVar(&f.until, "until", "", "stop at this virtual time (12.5s) or after this many events (5000) (sim only)")
	flags.StringVar(&f.log, "log", "", "set to debug to print every simulator event on standard output (sim only)")
	flags.StringVar(&f.message, "message", "", "trace this message ID through client, network, journal and delivery (sim only)")
	flags.StringVar(&f.at, "at", "", "the `time` at which to run --exec, such as 12.5s after the first event (vm only)")
	flags.StringVar(&f.exec, "exec", "", "the shell `command` to run in the guest at the time --at (vm only)")
	flags.BoolVar(&f.current, "current", false, "use the newest installed release of the broker; in vm, also this machine's present files and this build")
	flags.BoolVar(&f.all, "all-faults", false, "with faults: standard, inject all faults instead of only the one that failed")
	flags.StringVar(&f.only, "only", "", "keep only the episode, the standard fault or the side topic with this `name`, such as episode-12")
	flags.BoolVar(&f.realTime, "real-time", false, "with faults: standard, skip no idle time; the waits keep their lengths, which can be an hour")
	flags.StringVar(&f.out, "out", "", "run directory (default runs/<scenario>-<seed>-<time>)")
	f.register(cmd)
	return cmd
}

func replay(cmd *cobra.Command, run string, f replayFlags) error {
	if isScheduleDir(run) {
		if f.world != "" && !worlds.IsSimulated(f.world) {
			return fmt.Errorf("--world %s: %s is a saved schedule, which only the simulator can replay", f.world, run)
		}
		return replaySavedSchedule(cmd, run, f)
	}
	until, err := parseUntil(f.until)
	switch {
	case err != nil:
		return err
	case f.times < 1:
		return fmt.Errorf("--times %d: must be at least 1", f.times)
	case f.out != "" && f.times > 1:
		return fmt.Errorf("--out names the directory of one run, so it cannot be used with --times")
	case f.message != "" && f.times > 1:
		return fmt.Errorf("--message traces one run, so it cannot be used with --times")
	case f.log != "" && f.log != "debug":
		return fmt.Errorf("--log %s: the only log level is debug", f.log)
	}
	if err := checkRunDir(run); err != nil {
		return err
	}
	plan, err := stored.ReadPlan(run)
	if err != nil {
		return err
	}
	recorded, err := stored.ReadVerdict(run)
	if errors.Is(err, fs.ErrNotExist) {
		// There is no verdict, so the run is in progress or was killed. It cannot be a simulated
		// one: those are saved only once they have a verdict.
		recorded, err = unfinishedRun(run, plan), nil
	}
	if err != nil {
		return err
	}
	moved := f.world != "" && f.world != recorded.World
	if moved {
		if recorded, err = inWorld(cmd.Context(), f.world, &plan, run, recorded); err != nil {
			return err
		}
	}
	if !worlds.IsSimulated(recorded.World) && (f.until != "" || f.log != "" || f.message != "") {
		return fmt.Errorf("--until, --log and --message need a simulated run, but %s would be replayed in the %s world; for Pestle's broker, use --world sim", run, recorded.World)
	}
	o := campaign.Options{
		World: recorded.World, Noise: recorded.Noise, Dir: f.out, Command: page.ReplayCommand(run), Until: until,
	}
	if f.only != "" {
		o.Command += " --only " + format.Quoted(f.only)
	}
	if moved {
		o.Command = "" // only the new run's directory has its world and its scheduler seed
	}
	if recorded.Command != "" { // a run without a verdict has no record of its --set overrides
		o.Lineage = campaign.LineageOf(recorded)
	}
	o.Lineage.Replayed = true
	f.current = f.current || f.only != "" && recorded.VM != nil
	if err := cmp.Or(f.checkOnly(plan), f.checkEmulated(run, recorded)); err != nil {
		return err
	}
	episodes := len(plan.Episodes)
	replay := services.Replay{Only: f.only, RealTime: f.realTime && recorded.VM == nil}
	if recorded.VM != nil && !f.current {
		o.Replay = run
	} else if number, isEpisode := f.episode(plan); isEpisode {
		plan = shrink.OnlyEpisode(plan, number, recorded.Verdict())
		o.Lineage.Shrunk = true
	} else if f.only != "" && !plan.Demands().ChoosesFaults {
		plan = plan.WithOnlyTopics(f.only)
	} else if _, v, _ := reports.Subject(checker.Verdict{Properties: recorded.Properties}); !f.all {
		replay.Failed = v.Trial
	}
	plan = plan.WithService(plan.Service().ForReplay(replay))
	if o.Replay == "" && !worlds.IsSimulated(recorded.World) {
		if plan, err = planOnThisMachine(cmd.ErrOrStderr(), plan, run, recorded, f.current); err != nil {
			return err
		}
	}
	if _, err := plan.Revealed(); err != nil {
		return err
	}
	if err := preflightRun(cmd, cmd.ErrOrStderr(), plan, o, f.json); err != nil {
		return err
	}
	if f.exec != "" {
		return replayAndExec(cmd, plan, recorded, run, f)
	}
	o.Observe = eventPrinter(cmd.OutOrStdout(), f)
	runs, n := newSeries(), 0
	for ; n < f.times && cmd.Context().Err() == nil; n++ {
		if n > 0 {
			fmt.Fprintln(summaryOut(cmd, f.json))
		}
		show := newRunDisplay(cmd.ErrOrStderr(), f.verbose)
		if o.Observe != nil {
			show.Terminal = false // a line that is redrawn in place would garble the printed events
		}
		result, err := executePlan(cmd.Context(), show, plan, o)
		if err != nil {
			return err
		}
		options := f.summaryOptions(cmd)
		if line := notReproduced(recorded, result); line != "" {
			lines := append([]string{line}, f.adviceOnOmittedEpisodes(run, episodes)...)
			fmt.Fprintln(summaryOut(cmd, f.json), strings.Join(lines, "\n"))
			options.Hint = "The failure may be fixed, or may need other timing. A campaign of the scenario shows whether it still occurs."
			if moved {
				options.Hint = "The failure may need other timing in this world. Add --times 20 to try more runs."
			}
		}
		if result.Outcome == reports.Failed && result.Run.Shrunk && f.message != "" && !moved {
			options.Next = page.ReplayCommand(run) + " --log debug" // otherwise the summary would suggest the replay command that the user just ran
		}
		var mismatch error
		switch {
		case recorded.VM != nil:
			options.Notes, mismatch = compareEmulated(summaryOut(cmd, f.json), run, recorded, result, f.current)
		case f.only == "": // a part of the plan has another trace
			options.Notes, mismatch = compareTraces(recorded, result.Run)
		}
		if recorded.VM == nil {
			options.Notes = append(noteOtherBuild(recorded, result.Run), options.Notes...)
		}
		if err := printResult(cmd, result, f.json, options); err != nil {
			return err
		}
		if mismatch != nil {
			return mismatch
		}
		if result.Outcome == reports.Failed && !worlds.IsSimulated(recorded.World) {
			options.Next = "pestle check " + format.QuotedPath(result.Dir) + " --verbose"
		}
		runs.add(result, options)
		if moved && worlds.Repeats(o.World) {
			o.Noise++
		}
	}
	if f.times > 1 {
		checked := n - runs.counts[reports.HarnessError] // a harness error says nothing about the target
		fmt.Fprintf(cmd.ErrOrStderr(), "\nfailed: %s\n%s", rate.Of(int64(runs.counts[reports.Failed]), int64(checked)), runs.conclusion)
	}
	if n < f.times { // replays skipped by an interrupt must not count as a pass
		return outcomeError(campaign.Worse(runs.worst, reports.Inconclusive))
	}
	return outcomeError(runs.worst)
}

const episodePrefix = "episode-"

// episode returns the number in an --only of the form episode-N. The number is 0 if it is malformed.
func (f replayFlags) episode(plan scenarios.Plan) (number int, isEpisode bool) {
	digits, isEpisode := strings.CutPrefix(f.only, episodePrefix)
	number, _ = strconv.Atoi(digits)
	return number, isEpisode && !plan.Demands().ChoosesFaults
}

// checkOnly checks that a run can be replayed with the episode, the fault or the side topic that --only names.
func (f replayFlags) checkOnly(plan scenarios.Plan) error {
	number, isEpisode := f.episode(plan)
	hasEpisode := slices.ContainsFunc(plan.Faults, func(x faults.Fault) bool { return x.Episode == number && number > 0 })
	switch topics := plan.Workload.Topics; {
	case f.only == "":
	case f.all:
		return errors.New("--only cannot be used with --all-faults")
	case plan.Demands().ChoosesFaults, hasEpisode && isEpisode:
	case len(plan.Episodes) > 0 && (isEpisode || len(topics) == 0):
		return fmt.Errorf("--only %s: the run has no such episode; its report lists them, from episode-1 to episode-%d", format.Quoted(f.only), len(plan.Episodes))
	case len(topics) == 0:
		return errors.New("--only needs a run with episodes, with faults: standard, or with workload.topics")
	case len(plan.WithOnlyTopics(f.only).Workload.Topics) == 0:
		return fmt.Errorf("--only %s: the run has no such side topic; plan.json lists them, such as %s", format.Quoted(f.only), topics[0].Name)
	}
	return nil
}

// notReproduced returns the first line of the summary of a replay that ran to its end and
// violated none of the properties that the recorded run did. Otherwise it returns "".
func notReproduced(recorded reports.VerdictFile, replayed campaign.Result) string {
	if replayed.Outcome == reports.HarnessError || replayed.Run.Partial {
		return ""
	}
	var violated []string
	for _, was := range recorded.Properties {
		if was.Total == 0 {
			continue
		}
		if slices.ContainsFunc(replayed.Verdict.Properties, func(p checker.Property) bool { return p.Slug == was.Slug && p.Total > 0 }) {
			return ""
		}
		violated = append(violated, was.Slug)
	}
	if violated == nil {
		return ""
	}
	return "NOT REPRODUCED  The recorded run violated " + format.Printable(strings.Join(violated, ", ")) + ", but this replay did not."
}

// adviceOnOmittedEpisodes returns the lines that follow NOT REPRODUCED if --only has selected one of the
// run's episodes. Such a replay says nothing about a failure that needs two.
func (f replayFlags) adviceOnOmittedEpisodes(run string, episodes int) []string {
	if episodes < 2 || !strings.HasPrefix(f.only, episodePrefix) {
		return nil
	}
	return []string{
		"The failure may need other episodes too, or other timing. This command tries both:",
		"  pestle shrink " + format.QuotedPath(run),
	}
}

// eventPrinter returns a callback that prints the simulation events selected by --log or
// --message, or nil if neither flag is set.
func eventPrinter(out io.Writer, f replayFlags) func(history.Moment) {
	switch {
	case f.message != "":
		story := sim.NewStory(f.message)
		heading := "The events around " + format.Printable(f.message) + ", each with its number, its time in seconds and its process:\n"
		return func(m history.Moment) {
			if story.Observe(m) {
				fmt.Fprintf(out, "%s%s\n", heading, m)
				heading = ""
			}
		}
	case f.log != "":
		return func(m history.Moment) { fmt.Fprintln(out, m) }
	}
	return nil
}

// compareTraces compares the trace hash of a replay with that of the recorded simulated
// run. A mismatch is an error if the same build recorded the run. Otherwise it returns
// notes for the user.
func compareTraces(recorded reports.VerdictFile, replayed reports.Run) (notes []string, err error) {
	if recorded.TraceHash == "" {
		return nil, nil
	}
	complete := !recorded.Partial && !replayed.Partial
	was, now := recorded.Environment, replayed.Environment
	if was.Build != "" && was.Build == now.Build {
		if !complete {
			return nil, nil
		}
		if recorded.TraceHash == replayed.TraceHash {
			return []string{"The replay repeated every event of the recorded run (trace hash " + replayed.TraceHash + ")."}, nil
		}
		why := "the simulation is not deterministic"
		if recorded.PlanHash != replayed.PlanHash {
			why = rundir.PlanName + " was changed after the run"
		}
		return nil, harness(fmt.Errorf("the replay has the trace hash %s, but this same build recorded %s: %s",
			replayed.TraceHash, format.Printable(recorded.TraceHash), why))
	}
	trace := "the trace hash may differ"
	switch {
	case !complete:
	case recorded.TraceHash == replayed.TraceHash:
		trace = "the trace hash is the same"
	default:
		trace = fmt.Sprintf("the trace hash differs from the recorded %s (recorded status: %s)", recorded.TraceHash, recorded.Status)
	}
	return []string{format.UpperFirst(trace) + "."}, nil
}

// noteOtherBuild says that a run was replayed with today's code, if another build has recorded it.
func noteOtherBuild(recorded reports.VerdictFile, replayed reports.Run) []string {
	was, now := recorded.Environment, replayed.Environment
	isUnknown := was.Pestle == "" // the run has no verdict
	if isUnknown || was.Build != "" && was.Build == now.Build {
		return nil
	}
	return []string{fmt.Sprintf("The run was recorded by another build of Pestle, so it was replayed from its plan. Recorded by %s; this is %s.",
		buildName(was), buildName(now))}
}

func buildName(e reports.Environment) string {
	if e.Build == "" {
		return e.Pestle + " without a build id"
	}
	return fmt.Sprintf("%s, build %.12s", e.Pestle, e.Build)
}

// parseUntil parses the --until flag: a virtual time or a number of events.
func parseUntil(text string) (sim.Limit, error) {
	if text == "" {
		return sim.Limit{}, nil
	}
	if steps, err := strconv.ParseUint(text, 10, 64); err == nil && steps > 0 {
		return sim.Limit{Steps: steps}, nil
	}
	if d, err := time.ParseDuration(strings.TrimSpace(text)); err == nil && d > 0 {
		return sim.Limit{Time: int64(d)}, nil
	}
	return sim.Limit{}, fmt.Errorf("--until %s: must be a virtual time such as 12.5s, or a number of events such as 5000", text)
}
