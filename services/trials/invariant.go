package trials

import "pestle/internal/appnote"

// This file has application.invariant read until it holds, or until the service has had its time.

// glanceTime limits a check that cannot prove a violation, because inputs keep coming or the service has stalled.
const glanceTime = 2 * second

// invariant is what the checks of the invariant have shown.
type invariant struct {
	read   *appnote.InvariantRead // the host's answer to the latest ReadInvariant, or nil
	wrong  bool                   // a check has ended with output, and none has found the invariant to hold since
	proven bool                   // that output has outlasted a full wait
}

func (v *invariant) observe(note appnote.Note) {
	if n, ok := note.(appnote.InvariantRead); ok {
		v.read = &n
	}
}

// Occasion says when the invariant is checked.
type Occasion uint8

// The occasions.
const (
	UnderLoad     Occasion = iota // before listed faults, while the producers send at their own rate
	BetweenTrials                 // no input is under way
	AtTheEnd                      // the effects have settled for the last time
)

// CheckInvariant makes the runner busy with a check of the invariant.
func (r *runner) CheckInvariant(when Occasion) { r.task = r.schedule.checkInvariant(when) }

// closeInvariant returns the check with which a trial or the warm-up ends. The work that follows the
// last effect belongs to that trial too.
func (s *schedule) closeInvariant() task {
	if !s.plan.HasInvariant() {
		return inOrder()
	}
	return inOrder(s.traffic.idle(), s.checkInvariant(BetweenTrials))
}

// invariantCheck is one check in progress.
type invariantCheck struct {
	*claim
	*invariant
	when     Occasion
	began    int64
	answerAt int64 // when the command last worked, or else when the check began
}

// checkInvariant returns the task that reads the invariant, waits if it does not hold, and notes that wait.
func (s *schedule) checkInvariant(when Occasion) task {
	return decide(func() task {
		now := s.world.Now()
		c := &invariantCheck{claim: s.claims.open(s.newTrial("", "", "")), invariant: &s.invariant, when: when, began: now, answerAt: now}
		return inOrder(c.readOnce(), decide(c.awaitRepair), do(c.conclude))
	})
}

func (c *invariantCheck) readOnce() task {
	ask := do(func() {
		c.read = nil
		c.world.Do(Command{Kind: ReadInvariant})
	})
	return inOrder(ask, func() bool { return c.read != nil }, do(func() {
		if c.read.Failure == "" {
			c.answerAt = c.world.Now()
		}
	}))
}

// awaitRepair returns the task that reads the invariant at growing intervals, or nil if it holds.
// A command that fails gets as long as a store gets to recover.
func (c *invariantCheck) awaitRepair() task {
	if c.read.Holds() {
		return nil
	}
	limit := c.timeToRepair()
	hadItsTime := limit()
	isOver := func() bool {
		hadItsTime = limit()
		return hadItsTime
	}
	pause := afterglow
	readings := repeat(func(int) task {
		rest := c.within(pause, isOver)
		switch failed := c.read.Failure != ""; {
		case failed && c.world.Now()-c.answerAt < c.fleet.patience():
			rest = inOrder(c.sleep(min(pause, glanceTime)), do(func() { isOver() }))
		case failed, c.read.Holds(), hadItsTime:
			return nil
		}
		pause = min(2*pause, longestSurveyPause)
		return inOrder(rest, c.readOnce())
	})
	return inOrder(c.quietly(c.lazily(readings)), c.command(ReadPromptly, ""))
}

// timeToRepair returns the task that lasts for as long as output may be work in flight. Damage stays, so
// it gets the full wait only once. If that wait was cut, the end of the run decides.
func (c *invariantCheck) timeToRepair() task {
	switch {
	case c.proven, c.wrong && c.when != AtTheEnd:
		return inOrder()
	case c.when == UnderLoad, c.recovery.stalled, c.world.Broken():
		return inOrder(c.sleep(glanceTime))
	}
	c.wait = c.beginDrain()
	return inOrder(c.wait.announcing("the invariant to hold", c.untilDrainEnds()), c.traffic.assess(), decide(c.outlastLease), do(func() { c.inFull = !c.wait.cut || c.when == AtTheEnd }))
}

func (c *invariantCheck) conclude() {
	if c.read.Failure == "" {
		c.wrong = c.read.Lines > 0
		c.proven = c.wrong && (c.proven || c.inFull)
	}
	c.world.Note(appnote.InvariantAwaited{For: c.world.Now() - c.began, InFull: c.inFull})
}
