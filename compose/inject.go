package compose

import (
	"context"
	"errors"
	"fmt"

	"pestle/faults"
	"pestle/history/stream"
	"pestle/run/driver"
	"pestle/scenarios"
)

// injector holds the functions that inject, heal and sample one kind of fault.
type injector struct {
	inject step // injects the fault
	heal   step // heals the fault; nil for faults that are never healed
	sample step // returns the fault's effects so far; nil for faults that are never healed
	// can returns the reason why the fault cannot be injected, or "".
	can func(h *Host, f faults.Fault) string
}

// step is a function that injects, heals or samples a fault.
type step func(h *Host, ctx context.Context, f faults.Fault) (outcome, error)

// outcome is the result of a step.
type outcome struct {
	on       []driver.Link // processes and links on which the fault took effect
	evidence string        // human-readable evidence that the step was performed
}

// injectorOf returns the injector for a kind of fault and reports whether the Docker world
// has one.
func injectorOf(k faults.Kind) (injector, bool) {
	switch k {
	case faults.Partition, faults.Cut, faults.Silence, faults.Clog, faults.Jam, faults.Latency, faults.Loss,
		faults.Reorder, faults.Duplicate, faults.Corrupt, faults.Refuse, faults.HalfOpen:
		return injector{inject: (*Host).injectNetwork, heal: (*Host).healNetwork, sample: (*Host).sampleNetwork, can: (*Host).canInjectNetwork}, true
	case faults.Reset:
		return injector{inject: (*Host).injectNetwork, can: (*Host).canInjectNetwork}, true
	case faults.CPUSlow:
		return injector{inject: (*Host).slowDown, heal: (*Host).speedUp, sample: (*Host).throttled, can: (*Host).canSlowDown}, true
	case faults.OutOfMemory:
		return injector{inject: (*Host).exhaust, can: (*Host).canExhaust}, true
	case faults.PowerLoss:
		return injector{inject: (*Host).cutPower, can: (*Host).canCutPower}, true
	}
	if usesControlPort(k) {
		return injector{inject: (*Host).injectByControl, heal: (*Host).healByControl, sample: (*Host).sampleByControl, can: (*Host).onlyOwn}, true
	}
	return injector{}, false
}

// injectorOf returns the injector for a kind of fault, adapted to this run's target and to
// Options.Idle.
func (h *Host) injectorOf(k faults.Kind) (injector, bool) {
	d, ok := injectorOf(k)
	if spec, _ := faults.Find(k); spec.Class == faults.OfClock && !scenarios.Own(h.layout.Plan.Target) {
		d = injector{inject: (*Host).skewClock, heal: (*Host).healClock, sample: (*Host).sampleClock, can: (*Host).canSkewClock}
	}
	if h.options.Idle {
		d.inject = func(*Host, context.Context, faults.Fault) (outcome, error) { return outcome{}, nil }
		if d.heal != nil {
			d.heal = d.sample
		}
	}
	return d, ok
}

// Can returns the reason why f cannot be injected on this engine, or "" if it can.
func (h *Host) Can(f faults.Fault) string {
	d, ok := h.injectorOf(f.Kind)
	if !ok {
		return fmt.Sprintf("the Docker world has no %s", f.Kind)
	}
	return d.can(h, f)
}

// Impose injects a fault in the background.
func (h *Host) Impose(f faults.Fault) {
	if f.Kind == faults.PowerLoss {
		h.powerless[f.Target] = f.Ref
	}
	d, ok := h.injectorOf(f.Kind)
	if !ok {
		d.inject = func(*Host, context.Context, faults.Fault) (outcome, error) {
			return outcome{}, errors.New("the Docker world does not know it")
		}
	}
	h.background.Go(func() {
		h.runStep(f, driver.Imposed, d.inject)
		if d.sample != nil {
			h.watch(f, d.sample)
		}
	})
}

// Lift heals a fault in the background.
func (h *Host) Lift(f faults.Fault) {
	d, _ := h.injectorOf(f.Kind)
	if d.heal == nil {
		d.heal = func(*Host, context.Context, faults.Fault) (outcome, error) {
			return outcome{}, errors.New("it is over without being lifted")
		}
	}
	h.background.Go(func() {
		h.watches.End(h.ctx, f.Ref)
		h.runStep(f, driver.Lifted, d.heal)
	})
}

// runStep injects or heals a fault by calling do, and reports the result on the Actuations
// channel.
func (h *Host) runStep(f faults.Fault, edge driver.Edge, do step) {
	ctx, cancel := context.WithTimeout(h.ctx, callWithin)
	defer cancel()
	out, err := do(h, ctx, f)
	if err != nil {
		err = fmt.Errorf("fault %d, %s of %s: %w", f.Ref, f.Kind, f.Target, err)
	}
	if len(out.on) > 0 {
		h.report(driver.Actuation{Ref: f.Ref, On: out.on, At: stream.Now()})
	}
	h.report(driver.Actuation{Ref: f.Ref, Edge: edge, Evidence: out.evidence, Err: err})
}

func (h *Host) report(a driver.Actuation) {
	select {
	case h.actuations <- a:
	case <-h.ctx.Done():
	}
}

// watch samples a fault's effects until the fault is about to be healed.
func (h *Host) watch(f faults.Fault, look step) {
	h.watches.Watch(h.ctx, f.Ref, func() ([]driver.Link, error) {
		ctx, cancel := context.WithTimeout(h.ctx, callWithin)
		defer cancel()
		out, err := look(h, ctx, f)
		return out.on, err
	}, h.report)
}
