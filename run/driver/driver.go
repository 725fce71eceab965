// Package driver lets a run happen with real processes: it steps the machine of
// package run, and carries out what that wants. It reads the history streams
// while they grow, asks the system under test how it is, and writes the harness's
// own history.
//
// It never starts or hurts a process itself: where they live is a Host. It never
// judges: events go to the caller's sink in merged order.
//
//	outcome, err := driver.Run(ctx, driver.Options{Plan: plan, Dir: dir, Host: host, Sink: check.Observe})
package driver

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/run"
	"pestle/run/client"
	"pestle/run/quiet"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
)

const (
	cycle           = 4 * time.Millisecond   // how often streams are read and the machine looked after
	longestCycle    = time.Second            // one that took longer was none: the machine stood still
	requestEvery    = 20 * time.Millisecond  // how often requests of quiet are looked for
	findWithin      = 5 * time.Second        // how long a broker is looked for that runs already
	createEvery     = 20 * time.Millisecond  // pause between two tries to make a topic
	surveyWithin    = 250 * time.Millisecond // how long a survey waits for the slowest broker
	surveyDoublings = 2                      // how often that is doubled at most
)

// Options say what to run and where.
type Options struct {
	Plan     scenarios.Plan
	Dir      string                     // run directory with plan.json in it, absolute
	Host     Host                       // where the processes live; Run closes it
	Sink     func(*history.Event) error // gets every event in merged order; an error ends the run
	Progress func(Progress)             // called every cycle; nil: not
}

// Progress is where a run is.
type Progress struct {
	run.Progress
	Elapsed, Total time.Duration // Total is what the plan's timetable foresees at most
	Planned        int           // faults of the plan
}

// Outcome is what there is to say of a run beyond its history.
type Outcome struct {
	TargetVersion string
	Faults        []faults.Entry
	WarmedUp      bool
	Interrupted   bool // the context ended first

	// LeftOut says why faults of the plan were not carried out, each reason once,
	// as clauses. A run that left any out proves too little to pass.
	LeftOut []string
}

// live is one run.
type live struct {
	Options
	system systems.System
	nodes  []systems.Node
	lives  map[string]int // by process: incarnations started

	probing  map[string]context.CancelFunc // by broker: ends the readiness probes of its incarnation
	stopping map[string]bool               // processes whose incarnation was sent SIGTERM
	graceful []int                         // the system's additional exit codes of a graceful stop

	machine *run.Machine
	fx      run.Effects
	news    []run.Event
	told    chan func() // what goes on beside has something to tell, which is done here
	ctx     context.Context

	moveIn     sync.Once
	neighbours systems.Neighbours // nil: none have settled
	replaced   []systems.Node
	sighted    []string         // the topic ("") and the channels that a broker has shown to exist, sorted
	logMarks   map[string]int64 // by broker: the size of its log when the first of them was shown

	inbox    *inbox
	diary    *diary
	desk     *quiet.Desk
	asked    []quiet.Request
	looked   time.Time            // at the desk
	hurting  map[int]faults.Fault // by Ref: carried out, and not over
	timeouts int                  // surveys in a row that had too little time
	began    time.Time
	version  string
	failed   error
	over     bool
}

// Run carries the plan out. An error is a failure of the harness or its
// surroundings, systems.ErrMissing among them; what happened until then is in the
// history. The host is closed when it returns.
func Run(ctx context.Context, o Options) (Outcome, error) {
	inside, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	l := &live{Options: o, lives: map[string]int{}, told: make(chan func(), 64), ctx: inside, hurting: map[int]faults.Fault{}, began: time.Now()}
	if err := l.prepare(ctx); err != nil {
		interrupted := ctx.Err() != nil && errors.Is(err, ctx.Err())
		if interrupted {
			err = nil
		}
		return Outcome{Interrupted: interrupted}, errors.Join(err, l.Host.Close(), l.closeDesk())
	}
	l.inform(run.Event{})
	for last := time.Now(); !l.over && l.failed == nil && ctx.Err() == nil; {
		l.turn()
		select {
		case <-ctx.Done():
		case <-time.After(cycle):
		}
		if took := time.Since(last); took > longestCycle {
			l.inform(run.Event{Kind: run.Stood, For: int64(took)})
		}
		last = time.Now()
	}
	cancel()
	out := Outcome{
		TargetVersion: l.version, Faults: l.machine.Faults(), WarmedUp: l.machine.WarmedUp(),
		Interrupted: !l.over && l.failed == nil, LeftOut: l.machine.LeftOut(),
	}
	return out, errors.Join(l.failed, l.shutDown())
}

// prepare makes everything but processes.
func (l *live) prepare(ctx context.Context) error {
	layout := Layout{Plan: l.Plan, Dir: l.Dir, Processes: scenarios.Cast(l.Plan)}
	if err := layout.makeDirs(); err != nil {
		return err
	}
	system, err := catalog.Open(l.Plan.Target)
	if err != nil {
		return err
	}
	if err := systems.CheckVersion(system, l.Plan.Target.Version); err != nil {
		return fmt.Errorf("target.version: %w", err)
	}
	l.use(system)
	if l.desk, err = quiet.Open(filepath.Join(l.Dir, quiet.Dir)); err != nil {
		return err
	}
	if err := l.Host.Prepare(ctx, layout); err != nil {
		return err
	}
	l.nodes = layout.nodes(l.Host.Address)
	for i := range l.Plan.Target.Running {
		if err := l.find(ctx, l.nodes[i]); err != nil {
			return err
		}
	}
	l.machine = run.New(run.Config{Plan: l.Plan, Seed: l.Plan.Seed, Cannot: l.cannot, Blind: true})
	l.inbox = newInbox(l.Dir, scenarios.Streams(l.Plan), l.Sink)
	l.diary, err = newDiary(filepath.Join(l.Dir, "history", scenarios.Harness+".ndjson"))
	return err
}

// use sets the system under test.
func (l *live) use(system systems.System) {
	l.system, l.probing, l.stopping = system, map[string]context.CancelFunc{}, map[string]bool{}
	if stopper, ok := system.(systems.GracefulStopper); ok {
		l.graceful = stopper.GracefulExitCodes()
	}
}

// find checks that a broker of target.running is ready, and of a release that can work.
func (l *live) find(ctx context.Context, n systems.Node) error {
	ctx, cancel := context.WithTimeout(ctx, findWithin)
	defer cancel()
	ready, _ := l.awaitReady(ctx, n)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	asking, stop := context.WithTimeout(l.ctx, findWithin)
	defer stop()
	version := l.system.Version(asking, n)
	if err := systems.CheckVersion(l.system, version); err != nil {
		return fmt.Errorf("%s at %s (target.running.%d): %w", n.Name, n.TCP, n.Number-1, err)
	}
	if !ready {
		why := strings.TrimPrefix(version, "unknown: ") // without an answer, the version is the error
		return fmt.Errorf("%s, which should run at %s, is not ready: %s; start it, or correct target.running.%d", n.Name, n.TCP, why, n.Number-1)
	}
	return nil
}

// turn takes what has happened since the last one.
func (l *live) turn() {
	l.hear()
	l.check(l.inbox.read(l.observe))
	l.requests()
	if len(l.news) == 0 && stream.Now() >= l.machine.NextDeadline() {
		l.inform(run.Event{})
	}
	for len(l.news) > 0 && !l.over && l.failed == nil {
		ev := l.news[0]
		l.news = l.news[1:]
		l.fx.Reset()
		l.machine.Step(stream.Now(), ev, &l.fx)
		for i := range l.fx.List {
			l.carryOut(&l.fx.List[i])
		}
	}
	l.check(l.diary.written())
	if l.Progress != nil {
		p := l.Plan.Phases
		l.Progress(Progress{
			Progress: l.machine.Progress(), Elapsed: time.Since(l.began), Planned: len(l.Plan.Faults),
			Total: time.Duration(p.WarmUpWithin + p.Chaos + p.DrainWithin),
		})
	}
}

// hear takes everything that the host and what goes on beside have to tell.
func (l *live) hear() {
	for {
		select {
		case e := <-l.Host.Exits():
			for told := true; told; { // what it had felt is told before
				select {
				case a := <-l.Host.Actuations():
					l.actuated(a)
				default:
					told = false
				}
			}
			l.exited(e)
		case a := <-l.Host.Actuations():
			l.actuated(a)
		case tell := <-l.told:
			tell()
		default:
			return
		}
	}
}

// inform has something for the machine.
func (l *live) inform(ev run.Event) { l.news = append(l.news, ev) }

// later does something here that goes on beside has found out.
func (l *live) later(do func()) {
	select {
	case l.told <- do:
	case <-l.ctx.Done():
	}
}

func (l *live) observe(e history.Event) { l.machine.Observe(stream.Now(), e) }

// check keeps the first failure of the harness, which ends the run.
func (l *live) check(err error) {
	if l.failed == nil {
		l.failed = err
	}
}

// requests takes what the workload asks for.
func (l *live) requests() {
	if time.Since(l.looked) < requestEvery {
		return
	}
	l.looked = time.Now()
	came, err := l.desk.Requests()
	l.check(err)
	for _, r := range came {
		l.asked = append(l.asked, r)
		l.inform(run.Event{Kind: run.Asked, For: int64(r.Seconds) * int64(time.Second)})
	}
}

// grant tells those who wait that there is quiet.
func (l *live) grant(until int64) {
	for _, r := range l.asked {
		l.check(l.desk.Answer(r, quiet.Answer{Quiet: true, Until: until}))
	}
	l.asked = nil
}

func (l *live) closeDesk() error {
	if l.desk == nil {
		return nil
	}
	return l.desk.Close()
}

// shutDown ends what still runs and closes the streams. It goes on whatever
// fails: nothing may stay behind. The histories of the workload are completed
// from its state files, now that all of it is gone.
func (l *live) shutDown() error {
	errs := []error{l.Host.Close()}
	for _, name := range scenarios.Streams(l.Plan) {
		if l.lives[name] > 0 {
			errs = append(errs, client.Reconcile(l.Plan, l.Dir, name))
			l.inbox.open(name) // what was added is still to be read
		}
	}
	errs = append(errs, l.diary.end(history.Event{Ev: history.Phase, What: history.PhaseEnd}))
	return errors.Join(append(errs, l.inbox.finish(l.observe), l.closeDesk())...)
}
