package run

import "pestle/services/trials"

// This file checks application.invariant outside the trials, which check it themselves.

// invariantStage returns the stage that checks the invariant, if the plan has one and isDue reports true.
func (m *Machine) invariantStage(when trials.Occasion, isDue func() bool) stage {
	return stage{
		skip:  func() bool { return !m.plan.HasInvariant() || m.trials.runner == nil || !isDue() },
		enter: func() { m.trials.runner.CheckInvariant(when) },
		done:  func() bool { return !m.trials.runner.Busy() },
	}
}

// firstInvariantStage returns the check before a plan's listed faults.
func (m *Machine) firstInvariantStage(cold func() bool) stage {
	return m.invariantStage(trials.UnderLoad, func() bool { return m.plan.Standard == nil && !cold() })
}

// settledInvariantStage returns the check that keeps the malformed inputs from being blamed for a late
// redelivery, or for the input that was sent twice.
func (m *Machine) settledInvariantStage() stage {
	return m.invariantStage(trials.BetweenTrials, func() bool { return m.trials.runner.HasBadInputs() })
}

// lastInvariantStage returns the check at the end of the run.
func (m *Machine) lastInvariantStage() stage {
	return m.invariantStage(trials.AtTheEnd, m.WarmedUp)
}
