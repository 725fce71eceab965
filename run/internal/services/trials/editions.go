package trials

import (
	"slices"
	"strings"

	"pestle/internal/appnote"
)

// This file replays the plans of releases 0.5.0 and 0.6.0, whose trials stay open.

// leaveOpen returns the ending of an open trial. Only the crash on a quiet queue waits for its input.
func (s *schedule) leaveOpen(c *claim) task {
	wait := inOrder()
	if strings.HasPrefix(c.trial.name, appnote.QuietKill) {
		wait = c.await()
	}
	goOn := decide(func() task { return s.goOnAfterStall(c) })
	return inOrder(s.recovery.awaitProcesses(), wait, s.recovery.check(c.trial.reachesStandbys(), c.report()), goOn)
}

// drainBetween returns the task that waits for all inputs so far, and then runs commit, if two classes
// have different promises. An input that met both would be judged by the stricter one.
func (s *schedule) drainBetween(before, next appnote.Class, commit task) task {
	differs := !s.plan.Promises(next, appnote.NoLoss) // no promise excuses a loss before the first fault
	if before != "" {
		differs = !slices.Equal(s.plan.PromisesFor(before), s.plan.PromisesFor(next))
	}
	if !differs {
		return inOrder()
	}
	c := s.claims.open(s.current)
	waitNoMore := do(func() {
		for _, in := range c.late {
			c.markReported(in)
		}
	})
	return inOrder(c.await(), waitNoMore, commit, s.note(appnote.Drained{}))
}

// awaitParent returns the task in which a pool notices a dead child, if the trial stays open.
func (t *trial) awaitParent() task {
	if t.has.ClosedTrials {
		return inOrder()
	}
	return t.followReaction()
}

// drawnHolds returns the holds at as many of some steps as fit into 36 s. A hold that has ended in a kill
// is repeated without one only if repeats count.
func (c *crashes) drawnHolds(steps []step) (list []*trial) {
	const totalTime, fewest = 36 * second, 2
	rng := c.stream("holds")
	for int64(len(steps)) > max(fewest, totalTime/c.plan.Standard.Hold) && c.plan.Standard.Only == "" {
		i := int(rng.Below(int64(len(steps))))
		steps = slices.Delete(steps, i, i+1)
	}
	for _, s := range steps {
		killed, resumed := c.holds(s)
		resumed.needless = func() bool { return resumed.done || !c.plan.RepeatsCount() }
		list = append(list, killed, resumed)
	}
	return list
}
