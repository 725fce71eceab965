package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/campaign/rate"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/sim"
)

// replayFlags holds the flags of `pestle replay`.
type replayFlags struct {
	times   int
	until   string
	log     string
	message string
	out     string
	json    bool
}

func replayCommand() *cobra.Command {
	var f replayFlags
	cmd := &cobra.Command{
		Use:   "replay RUN",
		Short: "Carry out a saved run's plan again",
		Long: `Replay takes the plan of a run directory and carries it out again, in the same
world, into a new run directory.

The build that recorded a simulated run repeats it bit for bit; a different trace
hash is a failure of the harness (exit code 2). Another build replays it from its
plan, says that the build differs, and exits by the new verdict.

Real processes never
interleave twice alike: with --times the line at the end tells in how many of
the runs it failed, and between which rates the true one lies (95 %).`,
		Example: `  pestle replay runs/first-light-7
  pestle replay runs/first-light-7 --until 12.5s --log debug
  pestle replay runs/first-light-7 --message producer-1-42
  pestle replay runs/first-light-7 --times 10`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return replay(cmd, args[0], f) },
	}
	flags := cmd.Flags()
	flags.IntVar(&f.times, "times", 1, "how often to run it")
	flags.StringVar(&f.until, "until", "", "sim: stop at this virtual time (12.5s), or after this many events (5000)")
	flags.StringVar(&f.log, "log", "", "sim: debug prints every event and effect on standard output")
	flags.StringVar(&f.message, "message", "", "sim: print the life of this message through client, network, journal and delivery")
	flags.StringVar(&f.out, "out", "", "run directory (default runs/<scenario>-<seed>-<time>)")
	flags.BoolVar(&f.json, "json", false, "print the verdict as the last line on standard output, as one JSON object")
	return cmd
}

func replay(cmd *cobra.Command, run string, f replayFlags) error {
	until, err := parseUntil(f.until)
	switch {
	case err != nil:
		return err
	case f.times < 1:
		return fmt.Errorf("--times %d: want at least 1", f.times)
	case f.out != "" && f.times > 1:
		return fmt.Errorf("--out names the directory of one run; with --times leave it out")
	case f.message != "" && f.times > 1:
		return fmt.Errorf("--message prints one run; leave --times out")
	case f.log != "" && f.log != "debug":
		return fmt.Errorf("--log %s: want debug, or leave it out", f.log)
	}
	if err := checkRunDir(run); err != nil {
		return err
	}
	plan, err := scenarios.ReadPlan(filepath.Join(run, driver.PlanName))
	if err != nil {
		return err
	}
	recorded, err := reports.ReadVerdict(run)
	if errors.Is(err, fs.ErrNotExist) {
		// There is no verdict, so the harness was killed. The run cannot be a simulated
		// one: those are saved only once they have a verdict.
		recorded, err = reports.VerdictFile{World: campaign.WorldProcess}, nil
	}
	if err != nil {
		return err
	}
	if recorded.World != campaign.WorldSim && (f.until != "" || f.log != "" || f.message != "") {
		return fmt.Errorf("--until, --log and --message look into a simulated run; %s ran in the world %s", run, recorded.World)
	}
	o := campaign.Options{
		World: recorded.World, Noise: recorded.Noise, Dir: f.out, Command: page.ReplayCommand(run), Until: until,
	}
	if recorded.Command != "" { // without a verdict the settings are not known
		o.Lineage = campaign.LineageOf(run, recorded)
	}
	o.Observe = eventPrinter(cmd.OutOrStdout(), f)
	worst, n := reports.Passed, 0
	var failed, judged int64
	for n < f.times && cmd.Context().Err() == nil {
		result, err := runPlan(cmd, plan, o, f.json, 0)
		if err != nil {
			return err
		}
		n++
		if result.Outcome != reports.HarnessError { // a harness error says nothing about the target
			judged++
		}
		if result.Outcome == reports.Failed {
			failed++
		}
		if err := compareTraces(summaryOut(cmd, f.json), recorded, result.Run); err != nil {
			return err
		}
		worst = campaign.Worse(worst, result.Outcome)
	}
	if n < f.times { // replays skipped by an interrupt must not count as a pass
		worst = campaign.Worse(worst, reports.Inconclusive)
	}
	if f.times > 1 {
		fmt.Fprintf(cmd.ErrOrStderr(), "failed: %s\n", rate.Of(failed, judged))
	}
	return outcomeError(worst)
}

// eventPrinter returns a callback that prints the simulation events selected by --log or
// --message, or nil if neither flag is set.
func eventPrinter(out io.Writer, f replayFlags) func(sim.Moment) {
	switch {
	case f.message != "":
		story := sim.NewStory(f.message)
		return func(m sim.Moment) {
			if story.Observe(m) {
				fmt.Fprintln(out, m)
			}
		}
	case f.log != "":
		return func(m sim.Moment) { fmt.Fprintln(out, m) }
	}
	return nil
}

// compareTraces compares the trace hash of a replay with that of the recorded simulated
// run. A mismatch is an error if the same build recorded the run. For a different build it
// only prints a note to out.
func compareTraces(out io.Writer, recorded reports.VerdictFile, replayed reports.Run) error {
	if recorded.TraceHash == "" {
		return nil
	}
	complete := !recorded.Partial && !replayed.Partial
	was, now := recorded.Environment, replayed.Environment
	if was.Build != "" && was.Build == now.Build {
		if !complete || recorded.TraceHash == replayed.TraceHash {
			return nil
		}
		why := "the simulation is not deterministic"
		if recorded.PlanHash != replayed.PlanHash {
			why = driver.PlanName + " was changed after the run"
		}
		return harness(fmt.Errorf("the replay has the trace %s, but this same build recorded %s: %s",
			replayed.TraceHash, page.Printable(recorded.TraceHash), why))
	}
	trace := "its trace hash may differ"
	switch {
	case !complete:
	case recorded.TraceHash == replayed.TraceHash:
		trace = "its trace hash is the same"
	default:
		trace = fmt.Sprintf("its trace hash differs from the recorded %s (recorded status: %s)", recorded.TraceHash, recorded.Status)
	}
	note := fmt.Sprintf("note: another build of Pestle recorded this run (%s; this is %s). It was replayed from its plan, and %s.",
		buildName(was), buildName(now), trace)
	fmt.Fprintln(out, page.Printable(note))
	return nil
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
	return sim.Limit{}, fmt.Errorf("--until %s: want a virtual time such as 12.5s, or a number of events such as 5000", text)
}
