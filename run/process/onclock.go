package process

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"pestle/faults/tracer"
	"pestle/internal/processgroup"
	"pestle/internal/runclock"
	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems"
)

// This file runs a plan on a clock that skips idle time. The harness is then a process of its own
// under the tracer that keeps the clock, so its clients and all that it starts share that clock.

// HarnessCommand is the subcommand of "pestle workload" that calls ServeOnClock.
const HarnessCommand = "harness"

// ErrNoClock means that a run on the clock has started nothing, and can be repeated in real time.
var ErrNoClock = errors.New("the harness could not be put on a clock")

// bulletin is a value of the gob stream from the harness.
type bulletin struct {
	Progress *driver.Progress // nil in the last bulletin
	Outcome  driver.Outcome
	Err      string
	Missing  bool // the error matches systems.ErrMissing
}

// harnessError is an error of the harness's process.
type harnessError struct {
	text    string
	missing bool
}

func (e harnessError) Error() string       { return e.text }
func (e harnessError) Is(other error) bool { return e.missing && other == systems.ErrMissing }

// RunOnClock executes the plan in the run directory dir, with the Pestle binary program as the
// harness. progress may be nil. If complete is false, the history ends abruptly.
func RunOnClock(ctx context.Context, program, dir string, progress func(driver.Progress)) (out driver.Outcome, complete bool, err error) {
	bulletins, output := io.Pipe()
	var complaints strings.Builder
	harness, err := processgroup.Start(context.WithoutCancel(ctx), processgroup.Command{
		Args:  []string{program, "workload", "trace", "--clock", string(tracer.LeadClock), "--clock-only", "--", program, "workload", HarnessCommand, dir},
		Scope: processgroup.OwnGroup, PipeStdin: true, Stdout: output, Stderr: &complaints,
	})
	if err != nil {
		return out, false, fmt.Errorf("%w: %w", ErrNoClock, err)
	}
	defer harness.Kill()
	defer context.AfterFunc(ctx, func() { harness.Stdin.Close() })()
	go func() { output.CloseWithError(harness.Wait()) }()
	last, received, err := readBulletins(bulletins, progress)
	_, _ = io.Copy(io.Discard, bulletins) // until the harness has exited
	switch {
	case err != nil && received == 0:
		return out, false, fmt.Errorf("%w: %w: %.400s", ErrNoClock, err, complaints.String())
	case err != nil:
		return out, false, fmt.Errorf("the harness's process has ended before its run: %w: %.4000s", err, complaints.String())
	case last.Err != "":
		return last.Outcome, true, harnessError{last.Err, last.Missing}
	}
	return last.Outcome, true, nil
}

func readBulletins(from io.Reader, progress func(driver.Progress)) (last bulletin, received int, err error) {
	for in := gob.NewDecoder(from); ; received++ {
		var b bulletin
		if err := in.Decode(&b); err != nil || b.Progress == nil {
			return b, received, err
		}
		if progress != nil && b.Progress.Phase != "" {
			progress(*b.Progress)
		}
	}
}

// ServeOnClock is the harness's process of RunOnClock. checked returns the options that connect a
// run with a checker. The end of the standard input interrupts the run.
func ServeOnClock(ctx context.Context, dir string, checked func(scenarios.Plan) driver.Options) error {
	plan, err := scenarios.ReadPlan(rundir.Plan(dir))
	if err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	ctx, interrupt := context.WithCancel(ctx)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		interrupt()
	}()
	out := gob.NewEncoder(os.Stdout)
	if err := out.Encode(bulletin{Progress: &driver.Progress{}}); err != nil {
		return err
	}
	o := checked(plan)
	o.Plan = plan
	o.Dir = dir
	o.Host = NewHost(program)
	finish := reportProgress(&o, out)
	var last bulletin
	last.Outcome, err = driver.Run(ctx, o)
	if err != nil {
		last.Err = err.Error()
		last.Missing = errors.Is(err, systems.ErrMissing)
	}
	finish()
	return out.Encode(last)
}

// reportProgress makes a run write its progress. A reader that is slow never holds up the run, whose
// clock would go on jumping. finish waits for the last write.
func reportProgress(o *driver.Options, out *gob.Encoder) (finish func()) {
	const interval = 50 * time.Millisecond
	latest := make(chan driver.Progress, 1)
	written := make(chan struct{})
	go func() {
		defer close(written)
		for p := range latest {
			_ = out.Encode(bulletin{Progress: &p}) // the last bulletin fails too
		}
	}()
	var sent time.Duration
	o.Progress = func(p driver.Progress) {
		if runclock.RealSince(sent) >= interval && len(latest) == 0 {
			sent = runclock.Real()
			latest <- p
		}
	}
	return func() {
		close(latest)
		<-written
	}
}
