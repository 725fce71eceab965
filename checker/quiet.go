package checker

// quietWindow is a fault-free interval in which the liveness properties are checked. It
// runs from PhaseQuiet, or from the end of the last fault if that is later, to
// PhaseQuietEnd. A fault that takes effect inside cancels the window. A window before the
// first effective fault does not count as coverage, but its violations do count.
type quietWindow struct {
	announced   bool  // The run is between PhaseQuiet and PhaseQuietEnd.
	canceled    bool  // A fault took effect after PhaseQuiet.
	open        bool  // Liveness is being checked now.
	start       int64 // Time when checking started.
	stallBefore int64 // Total machine stall time before start.
}

// noWindow returns the reason why the liveness properties are inconclusive when no quiet
// (fault-free) window was checked.
func (r *run) noWindow() string {
	if r.cfg.Recovery <= 0 {
		return "the run has no recovery bound (phases.recovery) to check against"
	}
	return "no quiet window was completed after a fault"
}

// openWindow opens an announced window once no fault is active.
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

// recovery returns the time that the target may take to recover from a fault. It adds twice
// the target's first startup time to the configured bound: that time reflects the machine's
// load, and a restart has more data to read and clients to reject.
func (r *run) recovery() int64 { return r.cfg.Recovery + 2*r.boot }

// bound returns the recovery bound for the open window, extended by the machine stall time
// since the window started.
func (r *run) bound() int64 { return r.recovery() + r.stalls.total - r.quiet.stallBefore }
