package trials

import "pestle/internal/appnote"

// This file waits for the second delivery of an input that has had its effect. A later trial could lose that
// delivery, or be blamed for what it repeats.

const (
	// commitTime outlasts the 5 s in which Kafka's clients commit what they have handled.
	commitTime = 6 * second
	// longestSurveyPause limits the growing pause between two looks at the backlog.
	longestSurveyPause = 120 * second
)

// surveyPace gives the growing pauses between the looks at a backlog.
type surveyPace struct {
	pause      int64
	wasUnknown bool
}

// next returns the pause after a look, or before the first one if latest is nil. The pauses start again when
// the backlog becomes unknown, because RabbitMQ's is known to be empty only after several looks in a row.
func (p *surveyPace) next(latest *appnote.Outlook) int64 {
	isUnknown := latest != nil && !latest.BacklogKnown
	if isUnknown && !p.wasUnknown {
		p.pause = afterglow
	}
	p.wasUnknown = isUnknown
	pause := p.pause
	p.pause = min(2*pause, longestSurveyPause)
	return pause
}

// awaitRedeliveries returns that wait, if a repeat matters.
func (c *claim) awaitRedeliveries() task {
	if !c.plan.RepeatsCount() || c.trial.class == appnote.BadInput || c.keepsBacklog {
		return inOrder()
	}
	return inOrder(c.traffic.assess(), decide(func() task {
		switch outlook := c.traffic.outlook; {
		case !outlook.BacklogKnown:
			return c.outlastKnownLease()
		case len(c.late) > 0 || outlook.Backlog <= c.backlog:
			c.backlog = outlook.Backlog
			return nil
		}
		return c.quietly(c.lazily(c.untilBacklogIsGone()))
	}))
}

// untilBacklogIsGone returns the task that lasts until the brokers hold no message of the trial.
func (c *claim) untilBacklogIsGone() task {
	wait := c.beginDrain()
	pace := surveyPace{pause: afterglow}
	lastExit := c.fleet.allExits + exitsOfLoop
	surveys := repeat(func(int) task {
		outlook := c.traffic.outlook
		isGone := outlook.Backlog <= c.backlog && outlook.BacklogKnown
		if isGone || c.fleet.allExits >= lastExit {
			return nil
		}
		if wait.overSilently() {
			c.keepsBacklog = c.world.Now()-wait.began >= wait.long
			return nil
		}
		return inOrder(c.within(pace.next(outlook), wait.overSilently), c.traffic.assess())
	})
	return wait.announcing("the queue to be empty", surveys)
}

// outlastKnownLease returns the wait for a queue that Pestle cannot see, or nil. It lasts a little longer than
// the interrupted work of earlier trials has taken, unless the input that was hit returns sooner or has left its queue.
func (c *claim) outlastKnownLease() task {
	in := c.inputs.Get(c.trial.hit.Input)
	if in == nil || !c.world.Skips() {
		return nil
	}
	const marginShare = 4
	due := c.healedAt + c.lease + c.lease/marginShare
	wait := c.beginWait(appnote.DrainWait, due-c.world.Now(), 0)
	isOver := func() bool { return in.HandledAt > c.healedAt || c.world.Reached(due) }
	return c.quietly(c.lazily(wait.announcing("a second delivery of "+in.ID, c.untilVacant(isOver))))
}

// untilVacant returns the task that lasts until a wait is over, or the brokers' data has no finished input in a queue.
func (c *claim) untilVacant(isOver task) task {
	const longestPause = 30 * second
	pause := second
	return repeat(func(int) task {
		if c.traffic.outlook.Vacant || isOver() {
			return nil
		}
		rest := c.within(pause, isOver)
		pause = min(2*pause, longestPause)
		return inOrder(rest, c.traffic.assess())
	})
}

// separate returns the task that comes between two trials of the given classes. before is "" for the first trial.
func (s *schedule) separate(before, next appnote.Class) task {
	differs := before != "" && s.plan.Promises(before, appnote.NoRepeat) != s.plan.Promises(next, appnote.NoRepeat)
	if !differs || next == appnote.BadInput {
		return inOrder()
	}
	return s.quietly(s.sleep(commitTime))
}
