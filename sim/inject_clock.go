package sim

import "pestle/faults"

// clockInjection returns the functions that inject and heal a clock fault, or false if k is
// not a clock fault.
func clockInjection(k faults.Kind) (injection, bool) {
	// change wraps a clock modification so that the process's timer is rescheduled by the
	// new clock.
	change := func(do func(now int64, a action)) func(*world, int64, action) {
		return func(_ *world, now int64, a action) {
			do(now, a)
			a.process.resetTimer(now)
		}
	}
	// begin wraps the start of a clock fault. It saves a copy of the correct clock, so that
	// the process can report when it first reads a wrong time.
	begin := func(do func(now int64, a action)) func(*world, int64, action) {
		return func(w *world, now int64, a action) {
			right := *a.process.clock
			a.process.trueClock, a.process.onWrongTime = &right, w.effectCallback(a)
			change(do)(w, now, a)
		}
	}
	switch k {
	case faults.ClockJump:
		return injection{
			begin: begin(func(now int64, a action) { a.process.clock.Jump(now, a.fault.Offset) }),
			end:   change(func(now int64, a action) { a.process.clock.Jump(now, -a.fault.Offset) }),
		}, true
	case faults.ClockDrift:
		return injection{
			begin: begin(func(now int64, a action) { a.process.clock.Drift(now, a.fault.Drift) }),
			end:   change(func(now int64, a action) { a.process.clock.Drift(now, 0) }),
		}, true
	case faults.ClockFreeze:
		return injection{
			begin: begin(func(now int64, a action) { a.process.clock.Freeze(now) }),
			end:   change(func(now int64, a action) { a.process.clock.Thaw(now) }),
		}, true
	}
	return injection{}, false
}
