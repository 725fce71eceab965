package checker

// quietWindow is a fault-free interval in which the liveness properties are checked. It
// runs from PhaseQuiet, or from the end of the last fault if that is later, to
// PhaseQuietEnd. A fault that takes effect inside cancels the window. A window before the
// first effective fault does not count as coverage, but its violations do count.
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
	return "no quiet window was completed after a fault"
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

// recovery returns the time that the target may take to recover from a fault: the
// configured limit plus twice the time of the target's first startup. The startup time
// reflects the machine's load. It is doubled because a restart has more data to read and
// clients to reject.
func (r *run) recovery() int64 { return r.cfg.Recovery + 2*r.boot }

// bound returns the time allowed for progress in the current fault-free window: the
// recovery time, plus any time that the test machine was frozen since the window started.
func (r *run) bound() int64 { return r.recovery() + r.stalls.total - r.quiet.stallBefore }
