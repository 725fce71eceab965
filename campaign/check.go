package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/internal/rundir"
	"pestle/internal/runnote"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/scenarios"
)

// Check runs the checker on a saved run and writes nothing. path is a run directory, or one
// NDJSON file with a merged history. A single file is checked against the guarantees common
// to all targets that preserve publish order.
//
// Facts known only to the live run, such as a process crash or an interrupt, are read from
// the directory's verdict.json, if it exists.
//
// Inspect also returns the problems found in the input files.
func Check(path string) (Result, error) {
	found, err := Inspect(path)
	return found.Result, err
}

// Inspection is the result of Check together with the problems found in the input files.
type Inspection struct {
	Result

	// Warnings describe input lines that were not checked. Each starts with the file and
	// line.
	Warnings []string
	// Invalid names the file and line of an impossible event, such as the ack of a message
	// that was never sent. The outcome is then reports.HarnessError.
	Invalid error
}

// Inspect is Check with the details of an Inspection. Every error is about the input:
// it is missing, unreadable or malformed.
func Inspect(path string) (Inspection, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return Inspection{}, fmt.Errorf("check: %w", err)
	case !info.IsDir():
		return checkFile(path)
	case !stored.IsRunDir(path):
		return Inspection{}, fmt.Errorf("check: the directory %s has no %s; name the directory of one run, or a history file", path, rundir.PlanName)
	}
	return checkRun(path)
}

// checkRun checks the history in a run directory.
func checkRun(path string) (Inspection, error) {
	plan, err := stored.ReadPlan(path)
	if err != nil {
		return Inspection{}, fmt.Errorf("check %s: %w", path, err)
	}
	run, untested, err := loadRun(path, plan)
	if err != nil {
		return Inspection{}, err
	}
	if untested != "" {
		verdict := checker.New(Config(plan, run.World)).Verdict()
		verdict.Status, verdict.Reason = checker.Inconclusive, untested
		run.Faults = reports.NewFaultSummary(plan.Faults, nil, nil)
		return Inspection{Result: newResult(path, run, verdict, reports.NewTally(plan))}, nil
	}
	if err := requireAllStreams(path, plan, run); err != nil {
		return Inspection{}, err
	}
	saved, err := stream.OpenRun(path)
	if err != nil {
		return Inspection{}, err
	}
	return checkHistory(path, run, plan, Config(plan, run.World), saved)
}

// requireAllStreams returns an error if a finished run lacks the history file of any
// process. Checking an incomplete history would blame the target for the missing events.
func requireAllStreams(dir string, plan scenarios.Plan, run reports.Run) error {
	early := len(run.Skipped) > 0 && endedEarly(dir)
	if !run.Partial && !early && run.HarnessError == "" {
		for _, name := range scenarios.Streams(plan) {
			path := rundir.History(dir, name)
			if _, err := os.Stat(path); err != nil {
				return fmt.Errorf("check %s: the run finished, but the history file of one of its processes is missing: %w", dir, err)
			}
		}
	}
	return nil
}

// endedEarly reports whether the harness ended a run before its last phase, in which case some
// processes may never have started.
func endedEarly(dir string) bool {
	saved, err := stream.OpenFile(rundir.History(dir, scenarios.Harness))
	if err != nil {
		return false
	}
	verified := false
	err = saved.Walk(func(e *history.Event) error {
		verified = verified || e.Ev == history.Phase && e.What == history.PhaseVerify
		return nil
	})
	return err == nil && !verified
}

// loadRun reads a run's metadata from verdict.json. If the run never started because the
// system under test was not installed, there is no history, and the result named untested
// holds the reason.
func loadRun(dir string, plan scenarios.Plan) (run reports.Run, untested string, err error) {
	run = reports.Run{
		ID: filepath.Base(dir), Scenario: plan.Scenario, Seed: plan.Seed, PlanHash: plan.Hash(),
		Command: page.ReplayCommand(dir), Omissions: plan.Omissions,
	}
	old, err := stored.ReadVerdict(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		// The harness was killed before the run finished. The run was not simulated,
		// because a simulation writes its history only at the end.
		run.World, run.Partial = WorldProcess, true
		return run, "", nil
	case err != nil:
		return run, "", err
	}
	if err := stored.CheckPlanHash(dir, plan, old); err != nil {
		return run, "", fmt.Errorf("check %s: %w", dir, err)
	}
	if old.Environment.Build == buildID() { // another build may have drawn another plan from the seed
		run.Command = old.Command
	}
	run.Started, run.Elapsed = old.Started, old.Elapsed
	run.ExactRepeat = old.ExactRepeat
	run.Remedies, run.Setup = old.Remedies, old.Setup
	run.Settings, run.Shrunk, run.Subject = old.Settings, old.Shrunk, old.Subject
	run.World, run.Noise, run.TraceHash = old.World, old.Noise, old.TraceHash
	run.Environment, run.Partial, run.HarnessError = old.Environment, old.Partial, old.HarnessError
	run.Timeline, run.Client = old.Timeline, old.Client
	run.Skipped = gap.Of(old.NotTested, gap.Unavailable, gap.NotReached)
	if run.VM = old.VM; run.VM != nil {
		run.VM.Origin = old.Origin
	}
	// Origin is the time of the first event, so 0 means that the run never started.
	// Simulated runs are the exception: they always start, and their clock begins at 0.
	if old.Status == reports.Inconclusive && old.Origin == 0 && !worlds.IsSimulated(old.World) {
		untested = old.Reason
	}
	run.Simulation, err = readSimulation(dir)
	return run, untested, err
}

// checkFile checks a single history file that has no run directory.
func checkFile(path string) (Inspection, error) {
	saved, err := stream.OpenFile(path)
	if err != nil {
		return Inspection{}, err
	}
	config, err := inferConfig(saved.Walk)
	if err != nil {
		return Inspection{}, err
	}
	run := reports.Run{ID: filepath.Base(path), World: "history", Command: "pestle check " + format.QuotedPath(path)}
	return checkHistory("", run, scenarios.Plan{}, config, saved)
}

// inferConfig derives a checker configuration from a history alone. It uses the channels,
// consumers and producers named in the history, and assumes at-least-once delivery and
// publish order per partition.
func inferConfig(walk func(func(*history.Event) error) error) (checker.Config, error) {
	g := configInference{firstStart: map[string]int64{}, away: map[string]int64{}, readers: map[[3]string]string{}, unordered: map[string]bool{}, config: checker.Config{
		AtomicBatches: true, BatchesByTime: true, UniquePositions: true, HiddenFaults: true,
		Order: checker.OrderPartition, Recovery: 5_000_000_000, Memory: moreMemory(scenarios.Plan{}), Storage: moreStorage(scenarios.Plan{}), // defaults, since there is no plan
	}}
	err := walk(func(e *history.Event) error {
		g.observe(e)
		g.observeReading(e)
		return nil
	})
	if g.transactions && !g.config.BatchesByTime { // a transaction is atomic even if it spans partitions
		g.config.AtomicBatches = true
	}
	for _, name := range slices.Clone(g.silent) {
		topic, channel := g.topic, channelOf(name)
		for _, m := range g.mentioned {
			if m.Channel == channel {
				topic = m.Topic
			}
		}
		g.stream(topic, channel, name, g.firstStart[name])
	}
	for _, m := range g.mentioned {
		g.stream(m.Topic, m.Channel, "", m.Since)
	}
	for i := range g.config.Streams {
		g.config.Streams[i].Sequential = len(g.readers) > 0 && !g.queue && !g.unordered[g.config.Streams[i].Channel]
		for _, name := range g.config.Streams[i].Consumers {
			g.config.Streams[i].Away = max(g.config.Streams[i].Away, g.away[name])
		}
	}
	return g.config, err
}

// configInference accumulates a checker configuration from the events of a history.
type configInference struct {
	config     checker.Config
	topic      string           // first topic that a message was sent to
	firstStart map[string]int64 // time of each consumer's first start
	silent     []string         // consumers that have started but whose channel is not yet known
	away       map[string]int64 // longest deliberate pause of each consumer, in ns

	transactions bool // some send was a transaction

	readers   map[[3]string]string // latest consumer by topic, channel and partition
	unordered map[string]bool      // channels that report their assignments, or share a partition between consumers
	queue     bool                 // the target defers or redelivers single messages, or the history does not say

	mentioned []checker.Stream // topics and channels that are named in the history's note events
}

func (g *configInference) observe(e *history.Event) {
	c := &g.config
	role, _ := faults.RoleOf(e.Src)
	switch {
	case e.Ev == history.Attempt:
		c.MaxTries = max(c.MaxTries, e.Try)
		c.BatchesByTime = c.BatchesByTime && e.Batch == 0
		c.Producers = with(c.Producers, e.Src)
		if g.topic == "" {
			g.topic = e.Topic
		}
	case e.IsAbort(), e.What == history.NoteCommitting, e.What == history.NoteTransactionRead:
		g.transactions = true
	case e.Ev == history.Note && history.IsSideNote(e.What): // a side topic's channels are not the main workload's
	case e.Ev == history.Fault && e.Edge == history.EdgeEffective:
		c.FaultKinds = with(c.FaultKinds, e.What)
	case e.What == history.NoteStarted && role == faults.Consumer:
		if _, known := g.firstStart[e.Src]; !known {
			g.firstStart[e.Src] = g.creationTime(e.T)
			g.silent = append(g.silent, e.Src)
		}
	case e.What == history.NoteCreated && e.Channel != "":
		g.stream(e.Topic, e.Channel, e.Consumer, g.creationTime(e.T))
	case e.Ev == history.Consume:
		g.stream(e.Topic, e.Channel, cmp.Or(e.Consumer, e.Src), g.creationTime(e.T))
		if strings.Contains(e.Pos, "/") {
			c.Unpromised, c.AtomicBatches = unpromisedByLogs, false // a batch may span partitions
		}
	case e.What == history.NoteAssigned:
		g.stream(e.Topic, e.Channel, e.Src, g.creationTime(e.T))
	case e.What == history.NoteDeaf:
		g.away[e.Src] = max(g.away[e.Src], runnote.Read[runnote.Deaf](e).For)
	case e.What == history.NoteCredit && runnote.Read[runnote.Credit](e).Ready == 0:
		g.away[e.Src] = max(g.away[e.Src], runnote.Read[runnote.Credit](e).For)
	case e.Ev == history.Note && e.Topic != "" && e.Channel != "":
		if !slices.ContainsFunc(g.mentioned, func(s checker.Stream) bool { return s.Topic == e.Topic && s.Channel == e.Channel }) {
			g.mentioned = append(g.mentioned, checker.Stream{Topic: e.Topic, Channel: e.Channel, Since: g.creationTime(e.T)})
		}
	}
}

// observeReading collects the evidence against checker.Stream.Sequential.
func (g *configInference) observeReading(e *history.Event) {
	switch partition, _, isLog := strings.Cut(e.Pos, "/"); {
	case e.Ev == history.Attempt && e.Defer > 0, e.Ev == history.Consume && e.Attempts != 1:
		g.queue = true
	case e.What == history.NoteAssigned:
		g.unordered[e.Channel] = true
	case e.Ev == history.Consume && isLog:
		key := [3]string{e.Topic, e.Channel, partition}
		if cmp.Or(g.readers[key], e.Src) != e.Src {
			g.unordered[e.Channel] = true
		}
		g.readers[key] = e.Src
	}
}

// unpromisedByLogs lists the properties that no log-based broker (such as Kafka)
// guarantees, each with the reason.
var unpromisedByLogs = map[string]string{
	checker.AckFinality:      "a log-based target such as Kafka may redeliver processed messages whose offset was not committed",
	checker.AttemptsTruthful: "a log-based target such as Kafka does not count delivery attempts",
}

// creationTime returns the assumed creation time of a channel or consumer first seen at t.
// It returns 0 (always existed) if no message has been sent yet.
func (g *configInference) creationTime(t int64) int64 {
	if g.topic == "" {
		return 0
	}
	return t
}

// stream records a channel and one of its consumers, first seen at time t. A channel is
// created when a consumer starts reading it.
func (g *configInference) stream(topic, channel, consumer string, t int64) {
	c := &g.config
	i := slices.IndexFunc(c.Streams, func(s checker.Stream) bool { return s.Topic == topic && s.Channel == channel })
	if i < 0 {
		i = len(c.Streams)
		first := !slices.ContainsFunc(c.Streams, func(s checker.Stream) bool { return s.Topic == topic })
		if started, known := g.firstStart[consumer]; first || known && started == 0 {
			t = 0 // a topic's first channel receives the messages already stored in the topic
		}
		c.Streams = append(c.Streams, checker.Stream{Topic: topic, Channel: channel, Since: t, Ephemeral: strings.HasSuffix(channel, scenarios.Ephemeral)})
	}
	if consumer != "" {
		c.Streams[i].Consumers = with(c.Streams[i].Consumers, consumer)
		g.silent = slices.DeleteFunc(g.silent, func(name string) bool { return name == consumer })
	}
}

// channelOf extracts the channel from a consumer name of the form consumer-<channel>-<n>.
func channelOf(consumer string) string {
	name := strings.TrimPrefix(consumer, string(faults.Consumer)+"-")
	if dash := strings.LastIndexByte(name, '-'); dash > 0 {
		return name[:dash]
	}
	return name
}

func with(list []string, name string) []string {
	if slices.Contains(list, name) {
		return list
	}
	return append(list, name)
}

// checkHistory runs the checker over a saved history. dir is empty for a standalone history
// file. Only read failures are returned as errors; an impossible event is reported in the
// Inspection.
func checkHistory(dir string, run reports.Run, plan scenarios.Plan, config checker.Config, saved *stream.Saved) (Inspection, error) {
	check, tally := checker.New(config), reports.NewTally(plan)
	var found Inspection
	var invalid error
	empty := true
	err := saved.Walk(func(e *history.Event) error {
		empty = false
		tally.Observe(e)
		if invalid == nil {
			if err := check.Observe(e); err != nil {
				what := strings.Join(strings.Fields(string(e.Ev)+" "+e.What+" "+e.ID), " ")
				invalid = fmt.Errorf("%s: invalid event %.120q: %w", saved.Place(), what, cmp.Or(errors.Unwrap(err), err))
			}
		}
		return nil
	})
	if err != nil {
		return Inspection{}, err
	}
	verdict := besideStoredFailure(dir, withDiskGaps(run, trustedVerdict(run, check.Verdict())))
	run.Faults, found.Warnings = savedFaultSummary(dir, plan, tally, check)
	for _, place := range saved.Torn() {
		warning := fmt.Sprintf("%s: the last line is cut off and was not checked", place)
		found.Warnings = append(found.Warnings, warning)
		// A torn last line in a run directory hides nothing, because Pestle's processes
		// record an event before acting on it. A standalone history file (dir == "") has no
		// such guarantee.
		if dir == "" && verdict.Status != checker.Fail {
			verdict.Status, verdict.Reason = checker.Inconclusive, warning+"; complete or delete it"
		}
	}
	switch {
	case empty && dir == "" && len(found.Warnings) == 0:
		verdict.Reason = "the file is empty: it has no events"
	case invalid == nil:
	case run.HarnessError != "": // the live run already reported a harness error
	case verdict.Status == checker.Fail:
		found.Warnings = append(found.Warnings, invalid.Error()+"; only the lines before it were checked")
	default:
		found.Invalid, run.HarnessError = invalid, invalid.Error()
	}
	run.Measure(tally, verdict)
	found.Warnings = append(found.Warnings, addEvidence(dir, &run, plan, tally, verdict)...)
	run.KnownBugs = matchKnownBugs(dir, run, plan, verdict)
	diagnose(dir, &run, plan, verdict)
	found.Result = newResult(dir, run, verdict, tally)
	return found, nil
}

func newResult(dir string, run reports.Run, verdict checker.Verdict, tally *reports.Tally) Result {
	return Result{
		Dir: dir, Run: run, Verdict: verdict, Outcome: run.Outcome(verdict),
		File: reports.NewVerdictFile(run, verdict, tally),
	}
}

// Worse returns the more severe of two outcomes. From most to least severe, they are:
// failed, harness error, inconclusive, passed.
func Worse(a, b reports.Outcome) reports.Outcome {
	for _, o := range []reports.Outcome{reports.Failed, reports.HarnessError, reports.Inconclusive} {
		if a == o || b == o {
			return o
		}
	}
	return reports.Passed
}
