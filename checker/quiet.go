package checker

import "cmp"

// quietWindow is a fault-free interval in which liveness is checked. It starts once the
// harness has announced it and the last fault has ended. A new fault ends it early for
// whatever that fault affects. Such a window, and one before the first fault, can fail the
// run but is not evidence for a pass.
type quietWindow struct {
	completed int64 // Number of windows after a fault that ran to their end.

	announced bool  // The harness has announced a fault-free window and not yet ended it.
	canceled  bool  // A fault took effect after the fault-free window was announced.
	open      bool  // Liveness is being checked now.
	start     int64 // Time when checking started.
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
	q := &c.run.quiet
	if c.cfg.Recovery <= 0 || !q.announced || q.canceled || q.open || c.run.faults.active > 0 {
		return
	}
	q.open, q.start = true, c.run.now
	if c.run.faults.lastEnded > 0 && c.run.now < c.run.faults.lastEnded+failoverLag { // The harness lets a fault settle before it announces a window.
		c.run.allowSlowRecovery()
	}
	c.producing.opened()
	c.consuming.opened()
}

// closeWindow checks the open window, if any, and ends it. The cause is what cut it short; it
// is empty if the window ran to its end.
func (c *Checker) closeWindow(cut excuseCause) {
	if c.run.quiet.open {
		if cut == 0 && c.run.faults.effective > 0 {
			c.run.quiet.completed++
		}
		for _, p := range c.run.producers {
			c.producing.close(p, cut)
		}
		for _, s := range c.run.streams {
			c.consuming.close(s, cut)
		}
	}
	c.run.quiet.canceled, c.run.quiet.open = true, false
}

// interruptWindow ends the window for whatever a new fault affects. A fault on a client
// leaves it open for the other producers and channels.
func (c *Checker) interruptWindow(f *fault, onClient bool) {
	if !onClient || !c.run.quiet.open {
		c.closeWindow(f.cause)
		return
	}
	for _, name := range []string{f.target, f.peer} {
		if p := c.run.producerByName[name]; p != nil {
			c.producing.close(p, f.cause)
		}
		if by := c.run.consumerByName[name]; by != nil {
			for _, s := range by.streams {
				c.consuming.close(s, f.cause)
			}
		}
	}
}

// contains reports whether the window is open and contains time t.
func (q *quietWindow) contains(t int64) bool { return q.open && t >= q.start }

// progressBy returns the deadline for the workload's progress, counted from a given time.
func (r *run) progressBy(from int64) deadline {
	return deadline{from: from, allowed: r.cfg.Recovery, on: &r.onWorkload}
}

// ackBy is progressBy for an ack.
func (r *run) ackBy(from int64) deadline {
	d := r.progressBy(from)
	d.stalls = &r.stalls.ofAcks
	return d
}

// deliveryBy is progressBy for a delivery on channel s. It includes the time that the consumers may
// deliberately accept no messages.
func (r *run) deliveryBy(s *stream, from int64) deadline {
	d := r.progressBy(from)
	d.allowed += s.away
	d.stalls = &r.stalls.ofDeliveries
	return d
}

// progressBounds returns the bounds of the progress properties.
func (r *run) progressBounds() Bounds {
	return Bounds{boundRecovery: r.cfg.Recovery, boundSlowStart: r.recoveryAllowance()}
}

// pace measures how steadily one producer or channel is served in a window.
type pace struct {
	steps        int64 // Number of acks or deliveries.
	waitingSince int64 // Time since which the next one is owed; 0 if none is.
	longestWait  int64 // Longest wait for one, after the first.
}

func (p *pace) wait(now int64) { p.waitingSince = cmp.Or(p.waitingSince, now) }

func (p *pace) waited(now int64) int64 { return max(p.longestWait, now-cmp.Or(p.waitingSince, now)) }

func (p *pace) step(now int64) {
	if p.steps++; p.steps > 1 {
		p.longestWait = p.waited(now)
	}
	p.waitingSince = 0
}

// tooShort returns why the window that ends now is no evidence for a producer or channel,
// given its deadline from the window's start. A window is evidence if it outlasted that
// deadline, or if progress, once it had begun, never paused for a quarter of the window.
func (r *run) tooShort(d deadline, p pace) excuseCause {
	due, by := r.due(d)
	away := d.allowed - r.cfg.Recovery
	return cmp.Or(by, windowEnded).when(due > r.now && (p.steps == 0 || p.waited(r.now) > (r.now-d.from)/4+away))
}
