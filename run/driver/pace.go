package driver

import (
	"context"
	"path/filepath"
	"time"

	"pestle/history/stream"
	"pestle/internal/rundir"
	"pestle/internal/wait"
	"pestle/run/internal/sweep/fileops"
	"pestle/scenarios"
)

// cyclesPerPoll is the least number of Options.Cycle between the starts of two status polls.
const cyclesPerPoll = 4

// awaitCycle waits until the main loop's next iteration is due.
func (l *runner) awaitCycle(ctx context.Context) {
	var pause time.Duration
	switch {
	case !l.over && l.files.gate.Interest() != fileops.NoCalls: // a broker that is held must not wait for the next cycle
		pause = cycle
	case l.over || l.Cycle == 0 && l.written == nil:
		wait.Sleep(ctx, cycle)
		return
	case l.written != nil: // each cycle would end a jump of the clock
		pause = time.Duration(l.machine.NextDeadline() - stream.Now())
	default:
		pause = untilNextCycle(stream.Now(), l.machine.NextDeadline(), l.Cycle)
	}
	l.written.Mute(l.logDir(), l.app.Quiet()) // a service that logs each failed reconnection would wake the harness at each jump
	select {
	case <-ctx.Done():
	case <-wait.After(pause):
	case <-l.written.Changes():
	case e := <-l.Host.Exits():
		l.handleExit(e)
	case a := <-l.Host.Actuations():
		l.handleActuation(a)
	case callback := <-l.callbacks:
		callback()
	}
}

func (l *runner) logDir() string { return filepath.Dir(rundir.Log(l.Dir, scenarios.Harness)) }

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
