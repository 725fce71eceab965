// Package vm runs the process world inside an emulated machine, where a run repeats exactly.
//
// QEMU emulates one CPU and derives all clocks from the number of executed instructions. The
// machine has no disk and no network device. Its inputs are a kernel, a boot archive with
// Pestle's binary, and those files of the host that it asks for. A run records all three as its
// Image, and a replay gets the recorded inputs.
//
//	first, err := vm.Run(ctx, vm.Options{Plan: plan, Dir: a, Program: program})
//	again, err := vm.Run(ctx, vm.Options{Plan: plan, Dir: b, Program: program, Replay: a})
//	comparison, err := vm.Compare(a, b, vm.Whole)
//
// # What the guest sees
//
// The guest sees the host's files at their usual paths, up to 1 GiB each. Its writes stay in its
// own 3 GiB of memory, and only the run directory reaches the host. It has no network, and its date
// starts on 1 January 2026. Of the host's environment, it gets at most LANG, VIRTUAL_ENV,
// PYENV_VERSION and the variables that end in PATH, HOME or ROOT.
//
// Any file that the guest's programs read can change the timing, so the same seed can give another
// run after one is added. A replay is never affected. Another version of QEMU may give another
// schedule.
//
// The history is checked only after the run, so a failure does not end it early.
package vm

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/run/vm/internal/guest"
	"pestle/run/vm/internal/hostfs"
	"pestle/run/vm/internal/message"
	"pestle/scenarios"
	"pestle/systems"
)

// GuestCommand is the hidden command of Pestle that must call RunGuest with its argument.
const GuestCommand = guest.Command

// RunGuest runs a process of the guest. Outside the emulated machine it only returns an error.
func RunGuest(ctx context.Context, stage string) error { return guest.Main(ctx, stage) }

// Options configures Run.
type Options struct {
	Plan     scenarios.Plan
	Noise    uint64                // seeds the guest's kernel, together with the plan's seed
	Dir      string                // the run directory, which must exist
	Program  string                // path of the Pestle binary
	Progress func(driver.Progress) // may be nil

	// Replay is the directory of an earlier run, whose image the guest gets. With the same plan
	// and noise, that run repeats. If it is "", the guest gets Program and the host's present files.
	Replay string

	// Exec is a shell command, or "". The run stops at its last tick before ExecAt, which is in
	// ns on the guest's monotonic clock, and runs the command there.
	Exec   string
	ExecAt int64
}

// Result describes a run.
type Result struct {
	driver.Outcome
	Complete    bool // the guest has sent the whole run directory
	Image       Image
	ImageHash   string
	HistoryHash string
	GuestTime   time.Duration // how long the machine ran, by its own clock
	CPUTime     time.Duration // CPU time that QEMU used

	StoppedAt  int64 // the guest's monotonic clock when Options.Exec started, or 0 if the run ended first
	ExecStatus int   // exit code of Options.Exec
}

// ExecLog returns the path of the file that has the output of Options.Exec.
func ExecLog(dir string) string { return rundir.Log(dir, message.ExecLog) }

// Run runs a plan and fills the run directory. If ctx is cancelled, the guest ends the run as
// the process world does. The error matches systems.ErrMissing if something is not installed.
func Run(ctx context.Context, o Options) (Result, error) {
	o.Plan = o.Plan.Sealed()
	plan := o.Plan.Canonical()
	revealed, err := o.Plan.Revealed()
	if err != nil {
		return Result{}, err
	}
	o.Plan.Secrets = revealed.Secrets
	if o.Replay != "" {
		if recorded, err := scenarios.ReadPlan(rundir.Plan(o.Replay)); err == nil && bytes.Equal(recorded.Sealed().Canonical(), plan) {
			if plan, err = os.ReadFile(rundir.Plan(o.Replay)); err != nil { // another build may have encoded it differently
				return Result{}, err
			}
		}
	}
	job, err := newJob(o.Plan, o.Noise)
	if err != nil {
		return Result{}, err
	}
	s, err := boot(ctx, o, job, plan)
	if s == nil {
		return Result{}, err
	}
	r := Result{Image: s.image, CPUTime: s.cpuTime, StoppedAt: s.stoppedAt}
	if end := s.end; end != nil {
		r.Outcome, r.Complete, r.GuestTime, r.ExecStatus = end.Outcome, true, time.Duration(end.Clock), end.ExecStatus
		err = errors.Join(err, guestError(*end, o.Dir))
	} else {
		r.Interrupted = ctx.Err() != nil
	}
	var unwritten, unread error
	r.ImageHash, unwritten = r.Image.write(o.Dir)
	r.HistoryHash, unread = HashHistory(o.Dir)
	return r, errors.Join(err, unwritten, unread)
}

// guestError returns the failure of the guest's harness, with the host's paths.
func guestError(end message.End, dir string) error {
	text := strings.ReplaceAll(end.Error, message.RunDir, dir)
	switch {
	case end.Missing:
		return missingError(text)
	case text != "":
		return errors.New(text)
	}
	return nil
}

// missingError is a systems.ErrMissing with a text of its own.
type missingError string

func (e missingError) Error() string { return string(e) }
func (missingError) Unwrap() error   { return systems.ErrMissing }

// boot prepares the inputs and runs the machine to its end. The session is nil if the machine
// did not start.
func boot(ctx context.Context, o Options, job message.Job, plan []byte) (*session, error) {
	in, err := prepare(ctx, o, job, plan)
	if err != nil {
		return nil, err
	}
	s, err := newSession(ctx, o)
	if err != nil {
		return nil, err
	}
	defer s.close()
	s.image = in.image
	if _, err := s.image.write(o.Dir); err != nil { // if the harness is killed, this file tells a replay the world
		return nil, err
	}
	s.cpuTime, err = in.machine.run(ctx, hostfs.NewServer(in.tree).Respond, s.respond)
	s.image.Files, s.image.Ticks = in.tree.Seen(), s.ticks
	return s, err
}

// SelfTest boots two machines that sleep thousands of times, and returns an error unless both
// woke at the same instants. It returns their image.
func SelfTest(ctx context.Context, program string) (Image, error) {
	dir, err := os.MkdirTemp("", "pestle-vm-")
	if err != nil {
		return Image{}, err
	}
	defer func() { _ = os.RemoveAll(dir) }() // best effort: it is a temporary directory
	var runs [2]*session
	for i := range runs {
		if runs[i], err = boot(ctx, Options{Dir: dir, Program: program}, message.Job{Dir: "/", SelfTest: true}, nil); err != nil {
			return Image{}, err
		}
		if runs[i].end == nil {
			return Image{}, context.Cause(ctx)
		}
	}
	if a, b := runs[0].end, runs[1].end; a.Digest != b.Digest || a.Clock != b.Clock {
		return runs[0].image, fmt.Errorf("two runs of the same guest differed, so runs do not repeat with QEMU %s; try another version", runs[0].image.QEMU.Version)
	}
	return runs[0].image, nil
}
