package checker

// quietWindow is a fault-free interval in which liveness is checked. It starts once the
// harness has announced it and the last fault has ended. A new fault cancels it. A window
// before the first fault can fail the run, but is not evidence for a pass.
type quietWindow struct {
	announced   bool  // The harness has announced a fault-free window and not yet ended it.
	canceled    bool  // A fault took effect after the fault-free window was announced.
	open        bool  // Liveness is being checked now.
	start       int64 // Time when checking started.
	stallBefore int64 // Total time that the test machine had been frozen before checking started.
}

// noWindow returns the reason why the liveness properties are inconclusive when no quiet
// (fault-free) window was checked.
func (r *run) noWindow() string {
	if r.cfg.Recovery <= 0 {
		return "the run has no recovery bound (phases.recovery) to check against"
	}
	return "recovery could not be checked, because no quiet window (fault-free period) was completed after a fault"
}

// openWindow starts the liveness checks once the harness has announced a fault-free window
// and the last fault has ended.
func (c *Checker) openWindow() {
	q := &c.quiet
	if c.cfg.Recovery <= 0 || !q.announced || q.canceled || q.open || c.faults.active > 0 {
		return
	}
	q.open, q.start, q.stallBefore = true, c.now, c.stalls.total
	c.producing.opened()
	c.consuming.opened()
}

// cancel cancels the current quiet (fault-free) window, if any.
func (q *quietWindow) cancel() { q.canceled, q.open = true, false }

// contains reports whether the window is open and contains time t.
func (q *quietWindow) contains(t int64) bool { return q.open && t >= q.start }

// recovery returns how long the brokers may take to recover from a fault. It adds twice
// their first startup time to the configured limit, to allow for a slow machine. A restart
// is slower than a first start, hence the factor.
func (r *run) recovery() int64 { return r.cfg.Recovery + 2*r.boot }

// bound returns the time allowed for progress in the current fault-free window: the
// recovery time, plus any time that the test machine was frozen since the window started.
func (r *run) bound() int64 { return r.recovery() + r.stalls.total - r.quiet.stallBefore }
