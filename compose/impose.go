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

// deed is one fault that this world carries out: how it begins, how it ends,
// how it is seen, and what is missing for it. All are of a table by kind.
type deed struct {
	begin step // carries it out
	end   step // ends it; nil for faults that nobody lifts
	look  step // finds what it has changed so far; nil for faults that nobody lifts
	// can says why it cannot be carried out, or "".
	can func(h *Host, f faults.Fault) string
}

// step is something that is done about a fault.
type step func(h *Host, ctx context.Context, f faults.Fault) (outcome, error)

// outcome is what came of it.
type outcome struct {
	on       []driver.Link // what the fault has changed something of
	evidence string        // what shows that it was done
}

// deedOf is the table of what this world carries out.
func deedOf(k faults.Kind) (deed, bool) {
	switch k {
	case faults.Partition, faults.Cut, faults.Silence, faults.Clog, faults.Jam, faults.Latency, faults.Loss,
		faults.Reorder, faults.Duplicate, faults.Corrupt, faults.Refuse, faults.HalfOpen:
		return deed{begin: (*Host).disturb, end: (*Host).calm, look: (*Host).count, can: (*Host).canDisturb}, true
	case faults.Reset:
		return deed{begin: (*Host).disturb, can: (*Host).canDisturb}, true
	case faults.CPUSlow:
		return deed{begin: (*Host).slowDown, end: (*Host).speedUp, look: (*Host).throttled, can: (*Host).canSlowDown}, true
	case faults.OutOfMemory:
		return deed{begin: (*Host).exhaust, can: (*Host).canExhaust}, true
	case faults.PowerLoss:
		return deed{begin: (*Host).cutPower, can: (*Host).canCutPower}, true
	}
	if spoils(k) {
		return deed{begin: (*Host).spoil, end: (*Host).mend, look: (*Host).bitten, can: (*Host).onlyOwn}, true
	}
	return deed{}, false
}

// deedOf returns what this host does about a fault.
func (h *Host) deedOf(k faults.Kind) (deed, bool) {
	d, ok := deedOf(k)
	if spec, _ := faults.Find(k); spec.Class == faults.OfClock && !scenarios.Own(h.layout.Plan.Target) {
		d = deed{begin: (*Host).misset, end: (*Host).setRight, look: (*Host).misread, can: (*Host).canMisset}
	}
	if h.options.Idle {
		d.begin = func(*Host, context.Context, faults.Fault) (outcome, error) { return outcome{}, nil }
		if d.end != nil {
			d.end = d.look
		}
	}
	return d, ok
}

// Can tells why this world cannot carry a fault out here, or "".
func (h *Host) Can(f faults.Fault) string {
	d, ok := h.deedOf(f.Kind)
	if !ok {
		return fmt.Sprintf("the Docker world has no %s", f.Kind)
	}
	return d.can(h, f)
}

// Impose begins a fault in the background.
func (h *Host) Impose(f faults.Fault) {
	if f.Kind == faults.PowerLoss {
		h.powerless[f.Target] = f.Ref
	}
	d, ok := h.deedOf(f.Kind)
	if !ok {
		d.begin = func(*Host, context.Context, faults.Fault) (outcome, error) {
			return outcome{}, errors.New("the Docker world does not know it")
		}
	}
	h.background.Go(func() {
		h.act(f, driver.Imposed, d.begin)
		if d.look != nil {
			h.watch(f, d.look)
		}
	})
}

// Lift ends a fault in the background.
func (h *Host) Lift(f faults.Fault) {
	d, _ := h.deedOf(f.Kind)
	if d.end == nil {
		d.end = func(*Host, context.Context, faults.Fault) (outcome, error) {
			return outcome{}, errors.New("it is over without being lifted")
		}
	}
	h.background.Go(func() {
		h.watches.End(h.ctx, f.Ref)
		h.act(f, driver.Lifted, d.end)
	})
}

// act does one step of a fault and tells what became of it.
func (h *Host) act(f faults.Fault, edge driver.Edge, do step) {
	ctx, cancel := context.WithTimeout(h.ctx, callWithin)
	defer cancel()
	out, err := do(h, ctx, f)
	if err != nil {
		err = fmt.Errorf("fault %d, %s of %s: %w", f.Ref, f.Kind, f.Target, err)
	}
	if len(out.on) > 0 {
		h.tell(driver.Actuation{Ref: f.Ref, On: out.on, At: stream.Now()})
	}
	h.tell(driver.Actuation{Ref: f.Ref, Edge: edge, Evidence: out.evidence, Err: err})
}

func (h *Host) tell(a driver.Actuation) {
	select {
	case h.actuations <- a:
	case <-h.ctx.Done():
	}
}

// watch looks what a fault changes until it is about to be lifted.
func (h *Host) watch(f faults.Fault, look step) {
	h.watches.Watch(h.ctx, f.Ref, func() ([]driver.Link, error) {
		ctx, cancel := context.WithTimeout(h.ctx, callWithin)
		defer cancel()
		out, err := look(h, ctx, f)
		return out.on, err
	}, h.tell)
}
