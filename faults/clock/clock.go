// Package clock gives a real process a clock into which faults can be injected. It distorts
// the machine's time with faults/clock/skew. The machine's own clock is never changed, and
// a new process starts with a correct clock.
//
//	c := clock.New(func(ref int) { log.Printf("fault %d took effect", ref) })
//	err := c.Impose(faults.Fault{Ref: 4, Kind: faults.ClockDrift, Drift: 500})
//	mono, wall := c.Read() // ns; mono never goes back
//	c.Lift(4)
//
// As in the simulation, a jump moves only the wall clock, and healing undoes it. Drift and
// freezes affect both clocks, and the accumulated error remains after healing.
package clock

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"pestle/faults"
	"pestle/faults/clock/skew"
)

// Clock is the monotonic and wall clock of one process. It is safe for concurrent use.
type Clock struct {
	mu     sync.Mutex
	began  time.Time
	skewed *skew.Clock
	active map[faults.Kind]faults.Fault
	felt   func(ref int)

	// baseline is the clock as it would run without the latest fault. It is set to nil once
	// a reading differs from it, which shows that the fault took effect.
	baseline  *skew.Clock
	last      int   // number (Ref) of the latest fault
	effective []int // numbers of the faults that have changed a reading
}

// New returns a correct clock whose monotonic time starts at 0. The callback is called with
// a fault's number when that fault first changes a reading.
func New(felt func(ref int)) *Clock {
	now := time.Now()
	return &Clock{began: now, skewed: skew.New(0, now.UnixNano()), active: map[faults.Kind]faults.Fault{}, felt: felt}
}

// now returns the real time since the clock was created, in ns.
func (c *Clock) now() int64 { return int64(time.Since(c.began)) }

// Read returns the monotonic reading in ns, and the wall clock in ns since the
// Unix epoch.
func (c *Clock) Read() (mono, wall int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.now()
	mono, wall = c.skewed.Mono(t), c.skewed.Wall(t)
	if c.baseline != nil && c.baseline.Wall(t) != wall {
		c.baseline, c.effective = nil, append(c.effective, c.last)
		c.felt(c.last)
	}
	return mono, wall
}

// Bites returns 1 if the fault has changed a reading of the clock, and 0 otherwise.
func (c *Clock) Bites(ref int) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.Contains(c.effective, ref) {
		return 1
	}
	return 0
}

// State describes how a clock deviates from the machine's time.
type State struct {
	Offset int64 `json:"offset"` // ns by which the wall clock is ahead of the machine's
	Drift  int64 `json:"drift"`  // rate error in ppm; positive means fast
	Frozen bool  `json:"frozen"`
}

// State returns the clock's current deviation from the machine's time.
func (c *Clock) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.now()
	_, frozen := c.active[faults.ClockFreeze]
	return State{
		Offset: c.skewed.Wall(t) - c.began.UnixNano() - t,
		Drift:  c.active[faults.ClockDrift].Drift,
		Frozen: frozen,
	}
}

// Does reports whether a Clock can inject faults of kind k.
func Does(k faults.Kind) bool {
	return k.Spec().Class == faults.OfClock
}

// ErrUnderWay means that another fault of the same kind is active and must be healed first.
var ErrUnderWay = errors.New("another fault of the same kind is still active")

// Impose injects f, which must be a clock fault. Injecting the same fault again does
// nothing. Impose returns ErrUnderWay if another fault of the same kind is active.
func (c *Clock) Impose(f faults.Fault) error {
	spec, known := faults.Find(f.Kind)
	if !known || !Does(f.Kind) {
		return fmt.Errorf("inject %q: not a clock fault", f.Kind)
	}
	for _, p := range spec.Params {
		if v := f.Value(p.Name); v < p.Min || v > p.Max {
			return fmt.Errorf("inject %s: %s is %d; it must be between %d and %d", f.Kind, p.Name, v, p.Min, p.Max)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if now, on := c.active[f.Kind]; on {
		if now.Ref == f.Ref {
			return nil
		}
		return fmt.Errorf("inject %s (fault %d): %w; heal fault %d first", f.Kind, f.Ref, ErrUnderWay, now.Ref)
	}
	c.active[f.Kind] = f
	right := *c.skewed
	c.baseline, c.last = &right, f.Ref
	switch t := c.now(); f.Kind {
	case faults.ClockJump:
		c.skewed.Jump(t, f.Offset)
	case faults.ClockDrift:
		c.skewed.Drift(t, f.Drift)
	case faults.ClockFreeze:
		c.skewed.Freeze(t)
	}
	return nil
}

// Lift heals a fault. It does nothing if the fault is not active.
func (c *Clock) Lift(ref int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for kind, f := range c.active {
		if f.Ref != ref {
			continue
		}
		delete(c.active, kind)
		c.baseline = nil
		switch t := c.now(); kind {
		case faults.ClockJump:
			c.skewed.Jump(t, -f.Offset)
		case faults.ClockDrift:
			c.skewed.Drift(t, 0)
		case faults.ClockFreeze:
			c.skewed.Thaw(t)
		}
	}
}

// Faults returns the active faults, ordered by kind as in faults.Kinds.
func (c *Clock) Faults() []faults.Fault {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := []faults.Fault{}
	for _, spec := range faults.Kinds() {
		if f, on := c.active[spec.Kind]; on {
			list = append(list, f)
		}
	}
	return list
}
