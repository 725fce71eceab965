package compose

import (
	"context"
	"slices"
	"strings"
	"time"

	"pestle/compose/internal/relocate"
	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/internal/runclock"
	"pestle/run/driver"
	"pestle/run/inject"
)

// This file puts the copy of a project on a clock that skips idle time. The tracer of the harness
// leads that clock, and the tracer of each other container follows it. The network agents and the
// disks stay in real time. The clock cannot see the engine, so each wait for the engine holds it.

// clockDir has the clock's socket. Every service mounts it anyway, and it has no credentials.
const clockDir = relocate.Dir

// traceCommand starts each command line of a tracer.
var traceCommand = []string{programPath, "workload", "trace"}

// leading returns a command under the tracer that leads the clock.
func leading(command []string) []string {
	return slices.Concat(traceCommand, []string{"--clock", "lead", "--clock-dir", clockDir, "--clock-only", "--"}, command)
}

// following returns the command of a process that is no instance, under a tracer that follows the clock.
func following(process string, command []string) []string {
	return follow(slices.Concat(traceCommand, []string{"--instance", process, "--clock-only", "--"}, command))
}

// follow makes a tracer follow the clock.
func follow(traced []string) []string {
	return slices.Insert(traced, len(traceCommand), "--clock", "follow", "--clock-dir", clockDir)
}

// traced implements stack.Site.Trace.
func (r *launcher) traced(t stack.Tracee) (command []string) {
	if t.Process.HandlesInputs() {
		command = driver.Layout{Plan: r.Plan}.Traced(t.Process, driver.Site{Program: programPath, Dir: runPath}, t.Command)
	}
	switch {
	case !r.task.OnClock:
	case command == nil:
		command = following(t.Name, t.Command)
	default:
		command = follow(command)
	}
	if command != nil && len(t.Borrowed) > 0 {
		command = slices.Insert(command, len(traceCommand), "--borrowed", strings.Join(t.Borrowed, ","))
	}
	if command != nil && t.HasInit {
		command = slices.Insert(command, len(traceCommand), "--under-init")
	}
	return command
}

// clockRefusal means that a service may not work under the tracer that only the clock needs.
type clockRefusal struct {
	why string // a clause
}

func (r clockRefusal) Error() string { return r.why }

// noteExit records whether a service has succeeded, or has run for long enough to have started.
func (s *service) noteExit(e driver.Exit) {
	const startsWithin = 10 * time.Second
	if e.Code == 0 || time.Since(s.pod.process.startTime()) > startsWithin {
		s.lasted.Store(true)
	}
}

// failedAtOnce reports whether an exit has ended a service's first start, and no fault has caused it.
func (s *service) failedAtOnce(e driver.Exit) bool {
	return e.Life == 1 && e.Signal == 0 && !s.lasted.Load() && !s.stopping.Load()
}

// blameTracer is called for a service that has failed. It ends the run if the service may work in
// real time, where it has no tracer, and reports whether it has.
func (h *projectHost) blameTracer(s *service) bool {
	optional := s.pod.Role == "" && !s.Job
	if !h.task.OnClock || s.pod.Process.HandlesInputs() || optional && s.lasted.Load() {
		return false
	}
	refusal := &clockRefusal{"the service " + s.Service + " did not start under Pestle's tracer"}
	if h.refused.CompareAndSwap(nil, refusal) {
		h.fail(*refusal)
		h.report(driver.Exit{Process: s.Process, Err: *refusal})
	}
	return true
}

// refusal returns a clockRefusal if the run must be repeated in real time, and otherwise nil.
func (h *projectHost) refusal() error {
	if program := runclock.Read().Privileged; program != "" {
		return clockRefusal{program + " needs privileges that a traced program cannot gain"}
	}
	if refused := h.refused.Load(); refused != nil {
		return *refused
	}
	return nil
}

// heldInjector makes time pass normally while an injector talks to the engine or to an agent.
type heldInjector struct{ inject.Injector }

func (h heldInjector) Inject(ctx context.Context, f faults.Fault, seed uint64) (inject.Effect, error) {
	defer runclock.Hold()()
	return h.Injector.Inject(ctx, f, seed)
}

func (h heldInjector) Sample(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	defer runclock.Hold()()
	return h.Injector.Sample(ctx, f)
}

func (h heldInjector) Heal(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	defer runclock.Hold()()
	return h.Injector.Heal(ctx, f)
}
