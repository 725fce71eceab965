package trials

import "slices"

// awaitAbsent returns the task that waits for the effects that have disappeared, and then reports them, or
// nil. A redelivery may bring them back, but a later fault must not. Once a class of faults has such a
// loss, the end of the run judges its further ones.
func (c *claim) awaitAbsent() task {
	class := c.trial.class
	if c.traffic.absent == 0 || c.recovery.stalled {
		return nil
	}
	if slices.Contains(c.emptied, class) {
		return nil
	}
	wait := c.beginDrain()
	pause := afterglow
	readings := repeat(func(int) task {
		if c.traffic.absent == 0 || wait.overSilently() {
			return nil
		}
		rest := c.lazily(c.within(pause, wait.overSilently))
		pause = min(2*pause, longestSurveyPause)
		return inOrder(rest, c.traffic.readEffects())
	})
	return inOrder(c.quietly(wait.announcing("the effects that have disappeared", readings)), c.command(ReadPromptly, ""), do(func() {
		if c.traffic.absent > 0 {
			c.emptied = append(c.emptied, class)
			c.world.Do(Command{Kind: ReportAbsent})
		}
	}))
}
