package fleet

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"pestle/campaign"
	"pestle/campaign/result"
	"pestle/compose"
	"pestle/internal/platform"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/run/driver"
	"pestle/run/vm"
	"pestle/scenarios"
)

// Work is a worker's main loop. It reads jobs and writes responses until EOF. The program
// argument is the path of the pestle binary, which non-simulated runs use to start their
// child processes.
func Work(ctx context.Context, in io.Reader, out io.Writer, program string) error {
	platform.ExitWithParent()
	lines := bufio.NewReader(in)
	var s setup
	if err := readLine(lines, &s); err != nil {
		return fmt.Errorf("campaign worker: read the scenarios: %w; workers are started by pestle campaign", err)
	}
	ctx = compose.WithImage(ctx, s.Image)
	b := jobRunner{setup: s, program: program, out: out}
	if err := b.prepare(); err != nil {
		return send(out, response{Error: err.Error()})
	}
	if err := send(out, response{Ready: true}); err != nil {
		return err
	}
	for {
		var j job
		if err := readLine(lines, &j); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("campaign worker: read a job: %w", err)
		}
		a := response{}
		record, err := b.run(ctx, j)
		if err != nil {
			a.Error = err.Error()
		} else {
			a.Record = &record
		}
		if err := send(out, a); err != nil {
			return err
		}
	}
}

// jobRunner holds a worker's state: the setup and the parsed scenarios.
type jobRunner struct {
	setup
	program string
	parsed  []scenarios.Scenario
	out     io.Writer // takes the pulses of a run
}

func (b *jobRunner) prepare() error {
	for _, source := range b.Scenarios {
		s, err := source.parse(b.Settings)
		if err != nil {
			return err
		}
		b.parsed = append(b.parsed, s)
		if worlds.IsSimulated(source.World) {
			// A simulation uses one goroutine. A parallel garbage collector would take CPU
			// time from other workers.
			runtime.GOMAXPROCS(1)
		}
	}
	return nil
}

// run executes one job. A returned error aborts the campaign; a failure that affects only
// this run goes into the record.
func (b *jobRunner) run(ctx context.Context, j job) (result.Record, error) {
	if j.Scenario < 0 || j.Scenario >= len(b.parsed) {
		return result.Record{}, fmt.Errorf("campaign worker: the job's scenario index %d is out of range (length %d)", j.Scenario, len(b.parsed))
	}
	began := time.Now()
	plan, err := b.planOf(j)
	if err != nil {
		return result.Record{}, err
	}
	var r result.Record
	switch {
	case j.Keep != "" && worlds.IsSimulated(b.Scenarios[j.Scenario].World):
		r, err = b.keep(ctx, plan, j)
	case worlds.IsSimulated(b.Scenarios[j.Scenario].World):
		r, err = simulate(ctx, plan)
	default:
		r, err = b.runReal(ctx, plan, j)
	}
	r.Scenario, r.Seed, r.PlanHash = plan.Scenario, j.Seed, plan.Sealed().Hash()
	r.SetDrawn(plan)
	r.Worked = int64(time.Since(began))
	return r, err
}

func (b *jobRunner) planOf(j job) (scenarios.Plan, error) {
	if j.Trial == nil {
		return scenarios.Expand(b.parsed[j.Scenario], j.Seed)
	}
	plan, err := scenarios.Expand(b.parsed[j.Scenario], j.Trial.Seed)
	if err == nil {
		plan.Files.Only = j.Trial.Name
	}
	return plan, err
}

// keep reruns a simulation to write its run directory, and checks that the trace is
// unchanged.
func (b *jobRunner) keep(ctx context.Context, plan scenarios.Plan, j job) (result.Record, error) {
	carried, err := b.inDir(ctx, plan, j, campaign.WorldSim, nil)
	if err != nil {
		return result.Record{}, err
	}
	if got := carried.Run.TraceHash; got != j.Trace {
		return result.Record{
			Outcome: reports.HarnessError, Diverged: true, Dir: j.Keep,
			Error: fmt.Sprintf("the saved run has trace hash %s, but the original run had %s: the simulation is not deterministic", got, j.Trace),
		}, nil
	}
	return result.Record{Outcome: carried.Outcome, TraceHash: j.Trace, Dir: j.Keep}, nil
}

// optionsOf returns the options of a job that has a run directory.
func (s setup) optionsOf(j job, world string) campaign.Options {
	settings := append([]string{}, s.Settings...)
	if j.Trial != nil && j.Trial.Name != "" {
		settings = append(settings, "files.only="+j.Trial.Name)
	}
	return campaign.Options{
		World: world, Dir: filepath.Join(s.Dir, j.Keep), Command: j.Command, Subject: s.Subject,
		Lineage: campaign.Lineage{Settings: settings},
	}
}

// inDir runs a plan in the job's run directory.
func (b *jobRunner) inDir(ctx context.Context, plan scenarios.Plan, j job, world string, pulses *pulser) (campaign.Result, error) {
	o := b.optionsOf(j, world)
	o.Program = b.program
	if pulses != nil {
		o.Progress, o.Line = pulses.progress, pulses.status
	}
	return campaign.Run(ctx, plan, o)
}

// runReal runs a plan with real processes or containers.
func (b *jobRunner) runReal(ctx context.Context, plan scenarios.Plan, j job) (result.Record, error) {
	source, brokers := b.Scenarios[j.Scenario], plan.Target.Size()
	if worlds.Has(source.World, worlds.Emulated) { // a wait for the emulated CPU says nothing about this machine
		brokers = 0
	}
	pulses := sendPulses(b.out, source.inContainers(), brokers, newForecast(plan))
	defer pulses.stop()
	carried, err := b.inDir(ctx, plan, j, b.Scenarios[j.Scenario].World, pulses)
	if err != nil {
		return result.Record{}, err
	}
	if ctx.Err() != nil { // the campaign checks the directory
		return result.Record{}, fmt.Errorf("interrupted: %w", ctx.Err())
	}
	neverStarted := carried.Outcome == reports.Inconclusive && carried.Run.Origin == 0
	if neverStarted && !slices.ContainsFunc(carried.Run.Skipped, isBusyMachine) { // its verdict says why
		return result.Record{}, errors.New(carried.File.Reason)
	}
	r := recordOfReal(carried)
	r.Dir = j.Keep
	if carried.Run.VM != nil && r.Outcome == reports.Failed {
		r.Repeated = true
		r.Diverged, err = b.diverges(ctx, plan, carried, pulses.progress)
	}
	return r, err
}

// diverges replays a run of the vm world, and reports whether the history differs. The run's
// violation is real either way.
func (b *jobRunner) diverges(ctx context.Context, plan scenarios.Plan, first campaign.Result, progress func(driver.Progress)) (bool, error) {
	dir, err := os.MkdirTemp("", "pestle-repeat-")
	if err != nil {
		return false, fmt.Errorf("create a directory to repeat a failing run: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()                                                                             // best effort: it is a temporary directory
	again, _ := vm.Run(ctx, vm.Options{Plan: plan, Dir: dir, Program: b.program, Replay: first.Dir, Progress: progress}) // a replay that fails in another way has another history
	if ctx.Err() != nil {
		return false, fmt.Errorf("interrupted: %w", ctx.Err())
	}
	return again.HistoryHash != first.Run.VM.HistoryHash, nil
}
