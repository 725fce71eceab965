package checker

import (
	"fmt"

	"pestle/history"
)

// phase handles the start of a phase. It opens and closes the quiet (fault-free) windows in
// which liveness is checked.
func (c *Checker) phase(e *history.Event) error {
	switch e.What {
	case history.PhaseQuiet:
		if c.run.quiet.announced {
			return fmt.Errorf("a quiet window (fault-free period) starts before the previous one has ended")
		}
		c.run.quiet.announced, c.run.quiet.canceled = true, false
		c.openWindow()
		return nil
	case history.PhaseQuietEnd:
		if !c.run.quiet.announced {
			return fmt.Errorf("a quiet window (fault-free period) ends, but none has started")
		}
		c.closeWindow(0)
		c.run.quiet.announced = false
		return nil
	case history.PhaseChaos:
		c.chaos = true
	case history.PhaseDrain:
		c.drain.begin(e.T)
	case history.PhaseVerify:
		c.endDrain(e.T)
		c.loss.fresh.ended = e.T
	case history.PhaseEnd:
		// An interrupted run can end in any phase. A quiet (fault-free) window that was cut
		// short is not checked.
		c.run.quiet.announced, c.run.quiet.open = false, false
		return nil
	case history.PhaseWarmUp:
		if !c.cfg.Exact {
			c.run.boot = e.T - c.run.origin - c.run.neighbourSetup - c.run.failedBoot
		}
	case history.PhaseBoot, history.PhaseHeal:
	default:
		return fmt.Errorf("unknown phase")
	}
	if c.run.quiet.announced {
		return fmt.Errorf("the quiet window has not ended")
	}
	return nil
}

// faultsChanged handles a change in the set of active faults. It starts the liveness checks if no
// remaining fault can justify an outage.
func (c *Checker) faultsChanged() {
	c.run.allowSlowRecovery()
	if c.run.faults.active == 0 || c.mustBeAvailable() {
		c.producing.faultsCleared()
	}
	c.openWindow()
}
