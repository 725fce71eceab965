package checker

// quietWindow is the stretch in which the liveness properties are judged: from
// PhaseQuiet, or from the end of the last fault if that comes later, to
// PhaseQuietEnd. A fault that takes effect inside spoils the window. One with no
// effective fault before it is no exposure, but what goes wrong in it is a violation.
type quietWindow struct {
	announced bool  // between PhaseQuiet and PhaseQuietEnd
	spoiled   bool  // by a fault since PhaseQuiet
	open      bool  // judged right now
	start     int64 // of the judged part
	stood     int64 // standstill before it
}

// noWindow is what the liveness properties miss in a run in which no window
// was judged.
func (r *run) noWindow() string {
	if r.cfg.Recovery <= 0 {
		return "no recovery bound is known to judge by"
	}
	return "no quiet window was completed after a fault"
}

// openWindow opens an announced window once no fault is active.
func (c *Checker) openWindow() {
	q := &c.quiet
	if c.cfg.Recovery <= 0 || !q.announced || q.spoiled || q.open || c.faults.active > 0 {
		return
	}
	q.open, q.start, q.stood = true, c.now, c.still.total
	c.producing.opened()
	c.consuming.opened()
}

// spoil gives the window up, if there is one.
func (q *quietWindow) spoil() { q.spoiled, q.open = true, false }

// holds reports that t lies in the open window.
func (q *quietWindow) holds(t int64) bool { return q.open && t >= q.start }

// recovery is how long the target may take after a fault. What its first start took tells
// how busy the machine is. It may need twice that: it has more to read, and clients to turn away.
func (r *run) recovery() int64 { return r.cfg.Recovery + 2*r.boot }

// bound is how long the target may take for what was due in the open window: a
// second of standstill is a second more.
func (r *run) bound() int64 { return r.recovery() + r.still.total - r.quiet.stood }
