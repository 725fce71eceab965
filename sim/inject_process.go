package sim

import "pestle/faults"

// processInjection returns the functions that inject and heal a process or machine fault,
// or false if k is neither.
func processInjection(k faults.Kind) (injection, bool) {
	// reporting wraps an injection so that the process reports when the fault takes effect.
	reporting := func(do func(now int64, a action)) func(*world, int64, action) {
		return func(w *world, now int64, a action) {
			a.process.onFaultEffect = w.effectCallback(a)
			do(now, a)
		}
	}
	switch k {
	case faults.Kill, faults.OutOfMemory, faults.Replace:
		return injection{begin: reporting(func(now int64, a action) { a.process.kill(now, false) })}, true
	case faults.Wipe:
		return injection{begin: reporting(func(now int64, a action) {
			a.process.kill(now, false)
			b := a.process.node.(*broker)
			b.disk.Wipe()
			b.wiped = true
		})}, true
	case faults.Stop:
		return injection{begin: reporting(func(now int64, a action) { a.process.post(now, evTerminate, 0) })}, true
	case faults.PowerLoss:
		return injection{begin: reporting(func(now int64, a action) { a.process.kill(now, true) })}, true
	case faults.Pause:
		return injection{
			begin: reporting(func(_ int64, a action) { a.process.paused = true }),
			end:   func(_ *world, now int64, a action) { a.process.resume(now) },
		}, true
	case faults.CPUSlow:
		return injection{
			begin: reporting(func(_ int64, a action) { a.process.slow = a.fault.Factor }),
			end:   func(_ *world, now int64, a action) { a.process.restoreCPU(now) },
		}, true
	}
	return injection{}, false
}
