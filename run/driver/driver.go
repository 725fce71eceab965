// Package driver executes a run with real processes. It steps the state machine of package
// run and executes its effects. It also tails the history streams, polls the status of the
// system under test, and writes the harness's own history.
//
// A Host starts the processes and injects the faults. The driver checks no properties: it
// passes events to the caller's sink in merged order. Package app owns the service under test.
//
//	outcome, err := driver.Run(ctx, driver.Options{Plan: plan, Dir: dir, Host: host, Sink: check.Observe})
//
// Idle processes write ticks, so that the merge of the streams never has to wait for them.
//
// The target is not blamed for an overloaded machine. The driver measures once a second how long
// each broker waited for a CPU (run/driver/starvation.go), and the checker extends deadlines by
// that time. A broker that spins or hangs is not starved, and each client measures itself. A broker on the FUSE disk also waits for
// the process that serves that disk, which is Pestle itself or the holder of the disks. Each of
// its file operations therefore counts that process's average wait for a CPU.
//
// A violation takes precedence. A violation that the history proves is reported even if the
// harness fails later. The exception is a client program that breaks its protocol, because the
// history then cannot be trusted.
package driver

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/gap"
	"pestle/internal/runclock"
	"pestle/internal/rundir"
	"pestle/internal/runnote"
	"pestle/internal/secret"
	"pestle/internal/setup"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/run/client"
	"pestle/run/internal/brokers/generatordriver"
	"pestle/run/internal/filewatch"
	"pestle/run/quiet"
	"pestle/scenarios"
	"pestle/services/app"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

const (
	cycle        = 4 * time.Millisecond   // interval at which the main loop reads the streams and steps the machine
	longestCycle = time.Second            // a longer loop iteration means that the host machine was stalled
	requestEvery = 20 * time.Millisecond  // interval between checks for workload requests to pause fault injection
	reportEvery  = 100 * time.Millisecond // interval between calls of Options.Progress
	findWithin   = 5 * time.Second        // timeout for reaching an external broker
	createEvery  = 20 * time.Millisecond  // pause between attempts to create a topic
)

// Options configures Run.
type Options struct {
	Plan     scenarios.Plan
	Dir      string                     // absolute path of the run directory, which contains plan.json
	Host     Host                       // runs the processes; Run closes it
	Sink     func(*history.Event) error // receives every event in merged order; an error ends the run
	Progress func(Progress)             // called several times a second; may be nil

	// Overdue reports whether the events so far prove that a restarted broker has missed its
	// deadline to be ready. The run then limits its wait for that broker. It may be nil.
	Overdue func(broker string) bool
	// Broken reports whether the events so far prove that the cluster is broken; see run.Broken.
	// It may be nil, and is used only together with Overdue.
	Broken func() bool
	// Owes reports whether a message is late after an episode; see run.Owed. It may be nil, and is used only
	// together with Overdue.
	Owes func() bool
	// Unserved reports whether a client has missed its deadline in an outage; see run.Unserved. It may be nil,
	// and is used only with Overdue.
	Unserved func() bool
	// Down reports whether the events so far prove that the brokers have not come back; see run.Down.
	// It may be nil, and is used only together with Overdue.
	Down func() bool
	// Certain returns the properties that are violated whatever follows, for Progress.Found of a run
	// without standard faults. It may be nil, and is used only together with Overdue.
	Certain func() []checker.Property
	// WouldMiss reports whether a topic that has only these IDs has lost a message. It may be nil.
	WouldMiss func(topic string, ids map[string]bool) bool
	// Verdict returns the verdict on the events so far, for Progress.Found. It may be nil.
	Verdict func() checker.Verdict

	// Restart makes Sink and the functions above start again, for the plan with its twin. It may be nil.
	Restart func(scenarios.Plan)

	// Secrets is hidden in all that the run writes and returns. If it is nil, the run learns the
	// secrets of the plan, the environment and the files of the user's programs.
	Secrets *secret.Hider

	// Unskipped is a clause that says why a plan that skips time runs without such a clock.
	Unskipped string

	// SideTopics lists the kinds of side topics to run; see scenarios.Plan.SideTopicsIn. The
	// brokers' client ports must be reachable from this process.
	SideTopics []string

	// Cycle is the interval at which the main loop reads the histories; 0 means 4 ms. Set it where
	// polling is expensive. It also spaces the status polls, but delays no deadline and no report
	// of the Host.
	Cycle time.Duration
}

// Progress is a snapshot of a run's phase, counters and elapsed time.
type Progress struct {
	run.Progress
	Elapsed, Total time.Duration // Total is the sum of the plan's phases, or 0 with standard faults; a run that waits for its brokers can exceed it
	PlanTime       time.Duration // how far the chaos phase has come on the clock of the plan's fault times
	Planned        int           // number of faults in the plan
	Starved        time.Duration // time for which brokers have waited for a CPU, summed over the brokers
	Busy           string        // the evidence that the machine is busy, or ""; see DescribeStarvation
	Skipped        time.Duration // idle time that has been skipped; Elapsed is real time, and does not have it
	Failed         string        // a property that is certain to be violated, or ""
	Found          *Finding      // the latest finding, or nil
	Suspected      *Finding      // with standard faults, the latest suspicion that may still clear, or nil; it has no Property
}

// Outcome holds the results of a run that are not in its history.
type Outcome struct {
	TargetVersion string
	Faults        []faults.Entry
	WarmedUp      bool
	Interrupted   bool // the context was canceled before the run finished

	// Gaps holds the parts of the plan that the run could not carry out. A run with any cannot pass.
	Gaps []gap.Gap
	// LeftOut holds the reason of each of Gaps, as a clause. The image of a vm run of an earlier
	// release reports only this field.
	LeftOut []string

	// Notes holds what the run tested less than it seems to. They do not keep it from passing.
	Notes []gap.Gap

	// Setup holds the settings that were in force, or is nil if none were read.
	Setup *target.Setup

	// Remedies holds what the brokers' containers have shown of the user's project: each setting that puts its
	// messages at risk, as sentences with a remedy.
	Remedies []string

	// Privileged names a program that could not gain its privileges because time is skipped, or is "".
	Privileged string
}

// AddGaps adds to Gaps, and derives LeftOut.
func (o *Outcome) AddGaps(gaps ...gap.Gap) {
	o.Gaps = append(o.Gaps, gaps...)
	o.LeftOut = gap.Reasons(o.Gaps)
}

// runner holds the state of one call of Run.
type runner struct {
	Options
	administration
	firstStart    firstStart
	twin          twinning
	memory        memoryWatch
	settingsAsked atomic.Bool
	settings      []target.InForce // nil until they have been read back
	system        systems.System
	runtime       app.Runtime  // where the user's programs run
	scripted      *scriptedRun // nil unless a file describes the system
	nodes         []systems.Node
	incarnations  map[string]int // number of times that each process was started, by name

	probing  map[string]context.CancelFunc // cancels the readiness probes of each running broker
	stopping map[string]bool               // processes that were sent SIGTERM since their latest start
	late     lateness
	starved  map[string]time.Duration // for how long each broker has waited for a CPU
	cpu      cpuUse
	graceful []int // the system's additional exit codes of a graceful stop

	machine   *run.Machine
	fx        run.Effects
	pending   []run.Event
	callbacks chan func() // callbacks from background goroutines, to be run on the main loop
	ctx       context.Context

	neighboursOnce sync.Once
	neighbours     systems.Neighbours      // background clients that use their own topics; nil until they have been set up
	endPhase       context.CancelFunc      // ends the background work of the current phase or quiet window; nil before the first
	side           *generatordriver.Runner // nil if the run has no side topics
	app            *app.App                // nil if the run has no application under test
	storeOnce      sync.Once               // creates the store of workload.values
	values         valueWriters
	many           manyTopics
	replaced       []systems.Node
	sighted        []string         // sorted names of the channels that a broker has reported; "" is the topic
	logMarks       map[string]int64 // size of each broker's log file when the topic or a channel was first seen to exist

	inbox           *inbox
	leader          leaderWatch
	inspections     inspections
	files           filePoints
	history         *historyWriter
	desk            *quiet.Desk
	asked           []quiet.Request
	lastRequestPoll time.Time            // when the workload's requests to pause fault injection were last checked
	activeFaults    map[int]faults.Fault // active faults, by Ref
	surveyWithin    time.Duration        // what the latest status poll suggests as the timeout of the next
	awake           time.Duration        // the real time at which the main loop last looked for a stall
	nextReport      time.Duration        // the real time at which Progress is due
	nextPoll        time.Time            // earliest start of the next status poll
	began           time.Duration        // in real time
	releaseClock    func()
	written         *filewatch.Watcher // has a value after a history or a log was written; nil unless time is skipped
	found           *Finding           // the latest, or nil
	suspected       *Finding           // the latest suspicion, or nil
	version         string
	failed          error
	booted          bool // the boot phase is over
	verifying       bool // the last phase has begun, in which all processes are stopped
	over            bool
}

// Run executes the plan and closes the host before it returns. An error, such as
// systems.ErrMissing, is a failure of the harness or its environment. The history holds the
// events up to that failure.
func Run(ctx context.Context, o Options) (out Outcome, err error) {
	o.Plan, err = o.Plan.Revealed()
	if err != nil {
		return Outcome{}, errors.Join(err, o.Host.Close())
	}
	if o.Secrets == nil {
		o.Secrets = o.Plan.Hider(o.Plan.SecretsOfFiles()...)
	}
	out, err = runRevealed(ctx, o)
	return secret.HideIn(o.Secrets, out), o.Secrets.Error(err)
}

func runRevealed(ctx context.Context, o Options) (Outcome, error) {
	inside, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	l := &runner{Options: o, incarnations: map[string]int{}, starved: map[string]time.Duration{}, callbacks: make(chan func(), 64), ctx: inside, activeFaults: map[int]faults.Fault{}, began: runclock.Real()}
	// A peer outside the run shows itself by the first effect, and then never sees a wrong time.
	l.releaseClock = runclock.Hold()
	runclock.AllowLateTimers()
	defer l.releaseClock()
	defer func() { l.scripted.stop() }()
	if err := l.prepare(ctx); err != nil {
		interrupted := ctx.Err() != nil && errors.Is(err, ctx.Err())
		if interrupted {
			err = nil
		}
		out := Outcome{Interrupted: interrupted, Privileged: runclock.Read().Privileged}
		if interrupted && l.firstStart.awaited != "" {
			out.AddGaps(gap.Skip("the run was still waiting for " + l.firstStart.awaited))
		}
		return out, errors.Join(err, l.Host.Close(), l.files.close(), l.closeDesk())
	}
	defer l.recordLogGrowth()()
	if runclock.Active() {
		l.written = filewatch.Watch(filepath.Join(l.Dir, rundir.HistoryDir), l.logDir())
		defer l.written.Close()
	}
	l.watchHousekeeping()
	l.enqueue(run.Event{})
	for !l.over && l.failed == nil && ctx.Err() == nil {
		l.runCycle()
		l.awaitCycle(ctx)
	}
	cancel()
	out := Outcome{
		TargetVersion: l.version, Faults: l.machine.Faults(), WarmedUp: l.machine.WarmedUp(),
		Interrupted: !l.over && l.failed == nil, Privileged: runclock.Read().Privileged,
	}
	out.AddGaps(slices.Concat(l.machine.Gaps(), l.files.gaps())...)
	if !l.over {
		l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteCutShort}))
	}
	err := errors.Join(l.failed, l.shutDown())
	out.Notes = append(l.powerLossNotes(), l.memory.notes()...)
	out.Remedies = l.memory.remedies()
	out.Setup = l.setup()
	return out, err
}

// prepare sets up the directories, the host, the state machine and the history streams. It
// starts no processes.
func (l *runner) prepare(ctx context.Context) error {
	layout := Layout{Plan: l.Plan, Dir: l.Dir, Processes: scenarios.Cast(l.Plan), Secrets: l.Secrets}
	if err := layout.makeDirs(); err != nil {
		return err
	}
	if err := CheckPrograms(l.Plan); err != nil {
		return err
	}
	system, err := catalog.Open(l.Plan.Target)
	if err != nil {
		return err
	}
	l.use(system)
	l.runtime = app.RuntimeOf(l.Plan.Service(), l.Host, l.Secrets)
	if l.desk, err = quiet.Open(filepath.Join(l.Dir, quiet.Dir)); err != nil {
		return err
	}
	if err := l.Host.Prepare(ctx, layout); err != nil {
		return err
	}
	l.nodes = layout.nodes(l.Host.Address)
	if err := l.startScripted(ctx); err != nil {
		return err
	}
	l.shareCluster()
	if err := l.awaitRunning(ctx); err != nil {
		return err
	}
	for i := range l.Plan.Target.Running {
		if err := l.checkExternal(ctx, l.nodes[i]); err != nil {
			return err
		}
		l.watchLeadership(l.nodes[i])
	}
	if err := l.prepareTwin(ctx); err != nil {
		return err
	}
	if err := l.listenToTracers(); err != nil {
		return err
	}
	l.prepareSideTopics()
	l.prepareManyTopics(ctx)
	config := run.Config{Plan: l.Plan, Seed: l.Plan.Seed, Cannot: l.cannot, Blind: true, Administers: true, RealTime: true}
	if host, ok := l.Host.(DirectoryUndoer); ok {
		config.UndoesDirectories = host.UndoesDirectories
	}
	if host, ok := l.Host.(slowHost); ok {
		config.SlowStarts = host.StartsSlowly()
	}
	if host, ok := l.Host.(orderedHost); ok {
		config.StartsAfter = host.StartsAfter()
	}
	_, config.KeepsFinished = l.system.(systems.Keeper)
	l.machine = run.New(config)
	l.inbox = newInbox(l.Dir, scenarios.Streams(l.Plan), l.sink)
	l.history, err = newHistoryWriter(rundir.History(l.Dir, scenarios.Harness))
	if err != nil {
		return err
	}
	l.history.file.Secrets = l.Secrets
	if err := l.openApplication(ctx); err != nil {
		return errors.Join(err, l.history.file.Close())
	}
	return l.declareRetention()
}

// use sets the system under test.
func (l *runner) use(system systems.System) {
	l.system, l.probing, l.stopping = system, map[string]context.CancelFunc{}, map[string]bool{}
	if stopper, ok := system.(systems.GracefulStopper); ok {
		l.graceful = stopper.GracefulExitCodes()
	}
}

// checkExternal checks that an external broker (scenario key target.running) is ready and
// has a supported version.
func (l *runner) checkExternal(ctx context.Context, n systems.Node) error {
	ctx, cancel := wait.WithTimeout(ctx, findWithin)
	defer cancel()
	ready, _ := l.awaitReady(ctx, n)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	asking, stop := wait.WithTimeout(l.ctx, findWithin)
	defer stop()
	version := l.system.Version(asking, n)
	if err := systems.CheckVersion(l.system, version); err != nil {
		return fmt.Errorf("%s at %s (target.running.%d): %w", n.Name, n.TCP, n.Number-1, err)
	}
	if !ready {
		why, failed := strings.CutPrefix(version, "unknown: ") // if the broker did not respond, version holds the error
		if !failed {
			why = "it responds, but does not serve"
		}
		if len(l.nodes) > 1 {
			why += l.surveyFormation(l.ctx, l.nodes).describe()
		}
		if l.Plan.Target.Image != "" {
			return l.setupError(n.Name + " is not ready: " + why + l.startupLog(n.Name))
		}
		return setup.Error(setup.Target, fmt.Errorf("%s at %s is not ready: %s", n.Name, n.TCP, why),
			fmt.Sprintf("Check that it runs and lets Pestle in, or correct target.running.%d.", n.Number-1))
	}
	if planned := l.Plan.Target.Version; planned != "" && !strings.HasPrefix(version, planned) { // it was configured for that release
		return l.setupError(fmt.Sprintf("the image gave its release as %s, but %s reports %s", planned, n.Name, version))
	}
	reported := l.Plan.Target
	reported.Version = version
	l.allowExitCodesOf(reported)
	return nil
}

// runCycle runs one iteration of the main loop: it collects new events, steps the machine
// and executes the effects.
func (l *runner) runCycle() {
	l.app.Poll()
	l.collectReports()
	l.check(l.checkScripted())
	l.check(l.inbox.read(l.observe))
	l.pollQuietRequests()
	l.askChecker(time.Now())
	l.noteStall(runclock.Real())
	if len(l.pending) == 0 && stream.Now() >= l.machine.NextDeadline() {
		l.enqueue(run.Event{})
	}
	l.stepMachine()
	l.cueManyTopics()
	l.handleCalls()
	l.check(l.history.applyWatermarks())
	if l.over || l.awake >= l.nextReport {
		l.nextReport = l.awake + reportEvery
		l.reportProgress()
	}
}

// stepMachine passes the pending events to the state machine, and executes its effects.
func (l *runner) stepMachine() {
	for len(l.pending) > 0 && !l.over && l.failed == nil {
		l.noteStall(runclock.Real())
		ev := l.pending[0]
		l.pending = l.pending[1:]
		l.trackSideBrokers(ev)
		l.fx.Reset()
		l.machine.SetClock(int64(skipped()), l.app.Skips())
		l.machine.Step(stream.Now(), ev, &l.fx)
		for i := 0; i < len(l.fx.List) && l.failed == nil; i++ {
			l.execute(&l.fx.List[i])
		}
	}
}

// noteStall tells the state machine if the main loop has stood still, because the machine was
// stalled or an effect blocked. That comes before any other event, whose step would count the
// time against every timeout.
func (l *runner) noteStall(now time.Duration) {
	if took := now - l.awake; took > longestCycle && l.awake != 0 {
		l.pending = slices.Insert(l.pending, 0, run.Event{Kind: run.Stood, For: int64(took)})
	}
	l.awake = now
}

func (l *runner) reportProgress() {
	if l.Progress == nil {
		return
	}
	p := Progress{Progress: l.machine.Progress(), Elapsed: runclock.RealSince(l.began), Planned: len(l.Plan.Faults), Skipped: skipped()}
	p.PlanTime = time.Duration(l.machine.PlanTime())
	p.Starved, p.Busy = l.sumStarvation(p.Elapsed)
	if !l.Plan.Demands().ChoosesFaults {
		phases := l.Plan.Phases
		p.Total = time.Duration(phases.WarmUpWithin + l.Plan.ExpectedChaos() + phases.DrainWithin)
	}
	p.Failed = l.found.firstProperty()
	p.Found = l.found
	p.Suspected = l.suspected
	l.Progress(p)
}

// collectReports handles all pending exits, fault reports and background callbacks without
// blocking.
func (l *runner) collectReports() {
	for {
		select {
		case e := <-l.Host.Exits():
			l.handleExit(e)
		case a := <-l.Host.Actuations():
			l.handleActuation(a)
		case callback := <-l.callbacks:
			callback()
		default:
			return
		}
	}
}

// handleExit handles the exit of a process, after the reports of the faults that may have caused it.
func (l *runner) handleExit(e Exit) {
	for {
		select {
		case a := <-l.Host.Actuations():
			l.handleActuation(a)
		default:
			l.exited(e)
			return
		}
	}
}

// enqueue queues an event for the state machine.
func (l *runner) enqueue(ev run.Event) { l.pending = append(l.pending, ev) }

// post schedules do to run on the main loop. Background goroutines use it to deliver their
// results.
func (l *runner) post(do func()) {
	select {
	case l.callbacks <- do:
	case <-l.ctx.Done():
	}
}

func (l *runner) observe(e history.Event) {
	l.machine.Observe(stream.Now(), e)
	l.inspectIfStuck(e)
	l.cpu.observe(e)
	if e.What == history.NoteStarved {
		l.starved[e.Target] += time.Duration(runnote.Read[runnote.Starved](&e).For)
	}
	if e.Ev == history.Fail || e.Ev == history.Unknown {
		l.firstStart.refusal = e.Text
	}
	l.app.Observe(e)
}

// check records the first harness error, which ends the run.
func (l *runner) check(err error) {
	if l.failed == nil {
		l.failed = err
	}
}

// pollQuietRequests passes the workload's new requests for a fault-free period to the state
// machine.
func (l *runner) pollQuietRequests() {
	if time.Since(l.lastRequestPoll) < requestEvery {
		return
	}
	l.lastRequestPoll = time.Now()
	requests, err := l.desk.Requests()
	l.check(err)
	for _, r := range requests {
		l.asked = append(l.asked, r)
		l.enqueue(run.Event{Kind: run.Asked, For: int64(r.Seconds) * int64(time.Second)})
	}
}

// grant answers all pending requests for a fault-free period, promising that no fault
// starts before the given time.
func (l *runner) grant(until int64) {
	for _, r := range l.asked {
		l.check(l.desk.Answer(r, quiet.Answer{Quiet: true, Until: until}))
	}
	l.asked = nil
}

func (l *runner) closeDesk() error {
	if l.desk == nil {
		return nil
	}
	return l.desk.Close()
}

// shutDown stops all remaining processes and closes the history streams. It continues after
// errors so that nothing is left behind. Once the clients have exited, it completes their
// histories from their state files.
func (l *runner) shutDown() error {
	l.app.StopReading()
	errs := []error{l.healCommands(), l.Host.Close(), l.files.close(), l.leaveExistingTopic(), l.app.Close()}
	for _, name := range scenarios.Streams(l.Plan) {
		if l.incarnations[name] > 0 {
			errs = append(errs, client.Reconcile(l.Plan, l.Dir, name))
			l.inbox.open(name) // reopen the stream to read the lines that Reconcile added
		}
	}
	errs = append(errs, l.history.end(history.Event{Ev: history.Phase, What: history.PhaseEnd}))
	return errors.Join(append(errs, l.inbox.finish(l.observe), l.closeDesk())...)
}
