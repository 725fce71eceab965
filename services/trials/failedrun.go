package trials

import (
	"slices"

	"pestle/internal/appnote"
	"pestle/services/internal/inputs"
)

// This file ends the long waits of a run that has certainly failed, where they could only show the same cause again.

// stoppedBacklog is the number of waiting inputs from which the checker takes an application to have stopped.
const stoppedBacklog = 3

// noteSecondLosses remembers the inputs whose trial has waited only briefly, because an earlier trial of its
// class has broken the promise not to lose one.
func (c *claim) noteSecondLosses(list []*inputs.Input) {
	if !c.traffic.runFailed || !c.plan.Promises(c.trial.class, appnote.NoLoss) {
		return
	}
	for _, in := range list {
		c.secondLosses[in.ID] = c.wait.began
	}
}

// hasWaitedEnough reports whether each awaited input is such a one, and has been missing for a whole wait.
// The later trials usually take that long.
func (all *claims) hasWaitedEnough() bool {
	awaited := all.inputs.Awaited()
	needsMore := func(in *inputs.Input) bool {
		since, isSecond := all.secondLosses[in.ID]
		return !isSecond || !all.world.Reached(max(since, in.HandledAt)+all.longWaits().Drain)
	}
	return len(awaited) > 0 && !slices.ContainsFunc(awaited, needsMore)
}

// isDownForGood reports whether the application has failed the run by stalling, and has not worked since.
func (r *recovery) isDownForGood() bool {
	return r.hasFailedByStalling() && r.inputs.NewestDone <= r.stalledAfter && r.inputs.NewestAccepted-r.inputs.NewestDone >= stoppedBacklog
}

// hasFailedByStalling reports whether the latest check of the whole application has broken a promise.
func (r *recovery) hasFailedByStalling() bool {
	return r.stalledAfter > 0 && r.traffic.runFailed && r.plan.Promises(r.class, appnote.Recovery)
}

// checkAfterRestart returns the task that checks the instances again after a stall. If that stall has failed the
// run, the restart gets only the usual time to help. The run otherwise ends without the remaining faults.
func (r *recovery) checkAfterRestart(thorough bool) task {
	if !r.hasFailedByStalling() {
		r.stalled = false
		return r.checkRecovery(thorough)
	}
	var works bool
	probe := inOrder(r.command(ReadPromptly, ""), r.quietly(r.awaitWork(r.fleet.patience(), &works)))
	return inOrder(r.awaitProcesses(), probe, decide(func() task {
		if !works {
			return nil
		}
		r.stalled = false
		return r.checkRecovery(thorough)
	}))
}
