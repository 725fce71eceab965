package trials

import (
	"slices"
	"strings"

	"pestle/internal/appnote"
	"pestle/services"
	"pestle/services/internal/inputs"
)

// This file waits for the inputs of a trial, and reports those that stay without an effect.

const (
	// briefWait is the skipped time for which a trial waits if it can no longer change its class's result.
	briefWait = 30 * second
	// idleRounds limits the tries to see the service idle.
	idleRounds = 4
)

// claims is what the waits of all trials have shown.
type claims struct {
	*bench
	reported map[string]bool                   // the inputs that no further trial waits for
	inVain   map[appnote.Class][]*inputs.Input // the reported inputs, by the class of their trial
	emptied  []appnote.Class                   // the classes after whose trials effects have disappeared for good
	lease    int64                             // the longest wait that has ended with all effects

	secondLosses map[string]int64 // by input, when its brief wait began; see noteSecondLosses

	backlog      int  // the messages that earlier trials have left in the brokers
	keepsBacklog bool // the service leaves handled messages there, so a backlog announces no redelivery
}

func newClaims(b *bench) *claims {
	return &claims{bench: b, reported: map[string]bool{}, inVain: map[appnote.Class][]*inputs.Input{}, secondLosses: map[string]int64{}}
}

// claim is the work that one trial is owed.
type claim struct {
	*claims
	trial    *trial
	healedAt int64
	earlier  int // the number of the class's inputs that earlier trials have reported

	// These fields describe the latest wait.
	wait    *longWait
	late    []*inputs.Input // the inputs that were owed from its beginning to its end
	endedAt int64
	inFull  bool
}

func (all *claims) open(t *trial) *claim {
	return &claim{claims: all, trial: t, healedAt: all.world.Now(), earlier: len(all.inVain[t.class])}
}

// owed returns the accepted inputs that the trial still waits for.
func (c *claim) owed() []*inputs.Input {
	return slices.DeleteFunc(c.inputs.Awaited(), func(in *inputs.Input) bool { return c.reported[in.ID] })
}

func (c *claim) isPaid() bool { return len(c.owed()) == 0 }

// isDecided reports whether an earlier trial of the class has lost an input for certain. Another full wait
// would cost as much as that one, and could not change the result.
func (c *claim) isDecided() bool {
	isLost := func(in *inputs.Input) bool { return in.GivenUp && in.Undone() && !in.MayBeDead }
	return slices.ContainsFunc(c.inVain[c.trial.class], isLost)
}

// await returns the task that waits for the owed inputs, and sends none.
func (c *claim) await() task {
	return decide(func() task {
		c.late = c.owed()
		c.wait = c.beginDrain()
		c.inFull = false
		if c.isPaid() || c.world.Broken() {
			return nil
		}
		promptly := c.within(c.traffic.slowInput(), c.isPaid)
		return inOrder(c.command(ReadPromptly, ""), promptly, c.unlessPaid(c.awaitLate), c.unlessPaid(c.traffic.readEffects), do(func() {
			c.endedAt = c.world.Now()
			c.late = undone(c.late)
			if len(c.inputs.Missing()) == 0 {
				c.lease = max(c.lease, c.endedAt-c.wait.began)
			}
		}))
	})
}

func (c *claim) unlessPaid(next func() task) task {
	return decide(func() task {
		if c.isPaid() {
			return nil
		}
		return next()
	})
}

// awaitLate returns the long part of that wait. It ends early at a crash loop, which the check reports.
func (c *claim) awaitLate() task {
	limit := inOrder(c.untilDrainEnds(), c.traffic.assess(), decide(c.outlastLease), do(func() { c.inFull = !c.wait.cut }))
	if c.isDecided() {
		limit = c.sleep(c.expectedLength(0, min(briefWait, c.wait.long)))
	}
	lastExit := c.fleet.allExits + c.recovery.exitsOfALoop()
	over := func() bool { return c.isPaid() || c.fleet.allExits >= lastExit || limit() }
	what := func() string { return describeAwaited(c.owed()) }
	return inOrder(c.command(WatchDeadLetters, ""), c.quietly(c.wait.announcingAs(what, over)), c.command(IgnoreDeadLetters, ""))
}

// untilDrainEnds returns the task that lasts for the plan's drain, and for as long as effects keep coming.
func (c *claim) untilDrainEnds() task {
	usual := func() bool { return c.world.Reached(c.wait.began + c.wait.usual) }
	idle := func() bool { return c.world.Reached(c.inputs.EffectAt + c.plan.Phases.Recovery) }
	return inOrder(usual, c.wait.over, idle)
}

// outlastLease returns the task that waits until the brokers must have delivered again what they hold, or nil.
func (c *claim) outlastLease() task {
	if c.traffic.outlook.Backlog == 0 || c.longWaits().Brief {
		return nil
	}
	due := c.wait.began + 2*c.plan.Workload.MsgTimeout + c.plan.Phases.Recovery
	return func() bool { return c.world.Reached(due) }
}

// reportIfWorking is like report, but first needs a new input to show that the service works.
func (c *claim) reportIfWorking() task {
	return decide(func() task {
		if len(c.late) == 0 || !c.inFull {
			return c.report()
		}
		var works bool
		return inOrder(c.quietly(c.recovery.awaitWork(c.fleet.patience(), &works)), do(func() { c.inFull = works }), c.report())
	})
}

// report returns the task that notes the inputs for which the latest wait was in vain. New inputs have had
// their effects by now, which may also have made the service take up its old work.
func (c *claim) report() task {
	return decide(func() task {
		if len(c.late) == 0 {
			return nil
		}
		if c.isDecided() {
			return inOrder(c.traffic.assessFailure(), do(func() {
				c.leaveUndecided(undone(c.late))
				c.noteSecondLosses(undone(c.late))
			}))
		}
		return inOrder(c.awaitNewer(), c.untilIdle(), do(c.noteNeedForInputs), do(c.noteMissing))
	})
}

// awaitNewer returns the task that gives the inputs of the check their usual time.
func (c *claim) awaitNewer() task {
	isNewer := func(in *inputs.Input) bool { return !slices.Contains(c.late, in) }
	areDone := func() bool { return !slices.ContainsFunc(c.owed(), isNewer) }
	return inOrder(c.command(ReadPromptly, ""), c.within(c.traffic.slowInput(), areDone))
}

// untilIdle returns the task that lasts until a reading finds no effect after phases.recovery. The checker
// dates an effect by its reading, so one that is listed late makes an idle service look busy.
func (c *claim) untilIdle() task {
	var began int64
	return repeat(func(round int) task {
		needsNoMore := c.traffic.foundAt <= began || len(undone(c.late)) == 0
		if round > 0 && needsNoMore || round == idleRounds {
			return nil
		}
		began = c.world.Now()
		rest := c.quietly(c.lazily(c.sleep(c.plan.Phases.Recovery)))
		return inOrder(rest, c.command(ReadPromptly, ""), c.traffic.readEffects())
	})
}

// noteNeedForInputs notes a hang if only further inputs have made the service finish what a crash interrupted.
func (c *claim) noteNeedForInputs() {
	waitedLong := c.wait.long > 0 && (c.inFull || c.longWaits().Brief) // a brief run only confirms a hang
	isChecked := c.trial.class == appnote.Crash && c.plan.Standard.Has(services.StandardRestarts)
	i := slices.IndexFunc(c.late, func(in *inputs.Input) bool { return in.Effects > 0 })
	if waitedLong && isChecked && i >= 0 {
		c.world.Note(appnote.Hung{Input: c.late[i].ID, For: c.endedAt - c.wait.began})
	}
}

// noteMissing reports the late inputs that still have no effect. One that an instance has just taken up
// again gets a further wait, and so do all if exits have interrupted the wait.
func (c *claim) noteMissing() {
	missing := slices.DeleteFunc(undone(c.late), func(in *inputs.Input) bool { return in.HandledAt > c.endedAt })
	wasInterrupted := !c.inFull && !c.wait.cut
	if len(missing) == 0 || wasInterrupted {
		return
	}
	if !c.inFull {
		c.leaveUndecided(missing)
		return
	}
	var ids []string
	for _, in := range missing {
		in.GivenUp = true
		c.markReported(in)
		ids = append(ids, in.ID)
	}
	c.world.Do(Command{Kind: ReportOverdue, Name: strings.Join(ids, " ")})
}

// leaveUndecided reports inputs that have not had their full wait. The end of the run waits for them again.
func (c *claim) leaveUndecided(list []*inputs.Input) {
	for _, in := range list {
		c.markReported(in)
		c.world.Note(appnote.Undecided{Input: in.ID})
	}
}

func (c *claim) markReported(in *inputs.Input) {
	c.reported[in.ID] = true
	c.inVain[c.trial.class] = append(c.inVain[c.trial.class], in)
}

// reopen makes the trial wait again for the inputs that it has reported.
func (c *claim) reopen() {
	class := c.trial.class
	for _, in := range c.inVain[class][c.earlier:] {
		in.GivenUp = false
		delete(c.reported, in.ID)
	}
	c.inVain[class] = c.inVain[class][:c.earlier]
}

func undone(list []*inputs.Input) []*inputs.Input {
	return slices.DeleteFunc(slices.Clone(list), func(in *inputs.Input) bool { return !in.Undone() })
}
