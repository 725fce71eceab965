package driver

import (
	"context"
	"time"

	"pestle/history/stream"
	"pestle/internal/wait"
)

// cyclesPerPoll is the least number of Options.Cycle between the starts of two status polls.
const cyclesPerPoll = 4

// awaitCycle waits until the main loop's next iteration is due.
func (l *runner) awaitCycle(ctx context.Context) {
	if l.Cycle == 0 || l.over {
		wait.Sleep(ctx, cycle)
		return
	}
	select {
	case <-ctx.Done():
	case <-wait.After(untilNextCycle(stream.Now(), l.machine.NextDeadline(), l.Cycle)):
	case e := <-l.Host.Exits():
		l.handleExit(e)
	case a := <-l.Host.Actuations():
		l.handleActuation(a)
	case callback := <-l.callbacks:
		callback()
	}
}

// untilNextCycle returns the time until the next multiple of every, or until the state machine's
// deadline if that comes first. A deadline that has passed does not make the loop spin.
func untilNextCycle(now, deadline int64, every time.Duration) time.Duration {
	return min(every-time.Duration(now)%every, max(time.Duration(deadline-now), cycle))
}

// schedulePoll runs a status poll in the background, as soon as Options.Cycle allows.
func (l *runner) schedulePoll(poll func()) {
	delay := max(time.Until(l.nextPoll), 0)
	l.nextPoll = time.Now().Add(delay + cyclesPerPoll*l.Cycle)
	wait.AfterFunc(delay, poll)
}
