package reports

import "pestle/history"

// This file shortens the long waits of a run that skips idle time. They would otherwise fill the
// overview chart, and squeeze all the faults and all the work into a few pixels.

// A wait of more than shortestFold is drawn as foldedLength.
const shortestFold, foldedLength = 20 * second, 3 * second

// fold is a long wait without work.
type fold struct{ from, to int64 }

// folds are in the order of time.
type folds []fold

// drawn returns the time at which an event is drawn.
func (list folds) drawn(t int64) int64 {
	shown := t
	for _, f := range list {
		length := f.to - f.from
		within := min(max(t-f.from, 0), length)
		shown -= within - int64(float64(within)/float64(length)*float64(foldedLength))
	}
	return shown
}

// actual is the inverse of drawn.
func (list folds) actual(shown int64) int64 {
	t := shown
	for _, f := range list {
		within := min(max(t-f.from, 0), foldedLength)
		t += int64(float64(within)/float64(foldedLength)*float64(f.to-f.from)) - within
	}
	return t
}

func (c *ApplicationClock) findQuietWait(e *history.Event) {
	isWork := e.Ev == history.Ack || e.Ev == history.Fault || e.Ev == history.Phase || e.What == history.NoteEffect
	if !isWork {
		return
	}
	if c.workAt > 0 && e.T-c.workAt > shortestFold {
		c.quiet = append(c.quiet, fold{c.workAt, e.T})
	}
	c.workAt = e.T
}

// quietWaits returns the waits to shorten. t may be nil.
func (t *applicationTally) quietWaits() []fold {
	if t == nil || t.Clock == nil || t.Clock.Skipped == 0 {
		return nil
	}
	return t.Clock.quiet
}
