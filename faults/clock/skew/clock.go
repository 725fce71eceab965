// Package skew models a node's clock as a function of virtual time. The clock can be
// offset, drift, jump and freeze.
//
// It provides monotonic and wall clock readings, and converts a monotonic deadline back to
// virtual time. It uses no randomness, and the caller decides when faults happen.
//
//	c := skew.New(bootedAt, epoch)
//	c.Drift(t, 200)            // 200 ppm fast from now on
//	c.Jump(t, -3*minute)       // the wall clock is set back
//	now := core.Time{Mono: c.Mono(t), Wall: c.Wall(t)}
//	wake, ok := c.When(deadline)
//
// The monotonic reading never decreases: drift changes its rate and a freeze stops it, but
// only the wall clock jumps. Both readings advance at the same rate.
//
//det:ring0
package skew

import (
	"fmt"
	"math/bits"
)

// MaxDrift is the largest allowed rate error in either direction, in parts per million.
const MaxDrift = 100_000

const million = 1_000_000

// Clock is one node's clock. Virtual times passed to its methods must not be earlier than
// the clock's last change.
type Clock struct {
	since  int64 // virtual time at which mono and wall were recorded
	mono   int64
	wall   int64
	rate   uint64 // clock ns per million ns of virtual time
	frozen bool
}

// New returns a clock without drift. At virtual time t its monotonic reading is 0 and its
// wall clock reads wall, in ns since the Unix epoch.
func New(t, wall int64) *Clock { return &Clock{since: t, wall: wall, rate: million} }

// elapsed returns how many ns the clock has advanced between its last change and t.
func (c *Clock) elapsed(t int64) int64 {
	if t < c.since {
		panic(fmt.Sprintf("clock: the skewed clock was read at %d ns, before its last change at %d ns", t, c.since))
	}
	if c.frozen {
		return 0
	}
	hi, lo := bits.Mul64(uint64(t-c.since), c.rate)
	n, _ := bits.Div64(hi, lo, million)
	return int64(n)
}

// Mono returns the monotonic reading at virtual time t, in ns.
func (c *Clock) Mono(t int64) int64 { return c.mono + c.elapsed(t) }

// Wall returns the wall clock reading at virtual time t, in ns since the Unix epoch.
func (c *Clock) Wall(t int64) int64 { return c.wall + c.elapsed(t) }

// When returns the first virtual time at which Mono reaches mono, assuming that the clock
// is not changed. It returns false if the clock is frozen before that reading.
func (c *Clock) When(mono int64) (t int64, ok bool) {
	if mono <= c.mono {
		return c.since, true
	}
	if c.frozen {
		return 0, false
	}
	hi, lo := bits.Mul64(uint64(mono-c.mono), million)
	n, rest := bits.Div64(hi, lo, c.rate)
	if rest > 0 {
		n++
	}
	return c.since + int64(n), true
}

// rebase makes the readings at t the starting point for later readings.
func (c *Clock) rebase(t int64) {
	run := c.elapsed(t)
	c.since, c.mono, c.wall = t, c.mono+run, c.wall+run
}

// Drift makes the clock run ppm parts per million fast from t on, or slow when
// it is negative. It panics beyond MaxDrift.
func (c *Clock) Drift(t, ppm int64) {
	if ppm < -MaxDrift || ppm > MaxDrift {
		panic(fmt.Sprintf("clock: drift of %d ppm is not in ±%d", ppm, MaxDrift))
	}
	c.rebase(t)
	c.rate = uint64(million + ppm)
}

// Jump moves the wall clock at virtual time t by the given ns, which may be negative.
func (c *Clock) Jump(t, by int64) {
	c.rebase(t)
	c.wall += by
}

// Freeze stops the clock at t. Thaw resumes it from the same reading.
func (c *Clock) Freeze(t int64) {
	c.rebase(t)
	c.frozen = true
}

// Thaw ends a Freeze.
func (c *Clock) Thaw(t int64) {
	c.rebase(t)
	c.frozen = false
}

// Restart resets the monotonic reading to 0 at t, as for a restarted process. The rate, the
// wall clock and any freeze are unchanged.
func (c *Clock) Restart(t int64) {
	c.rebase(t)
	c.mono = 0
}
