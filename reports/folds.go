package reports

// This file shortens the long waits of a run that skips idle time. They would otherwise fill the
// overview chart, and squeeze all the faults and all the work into a few pixels.

// foldedLength is the length with which such a wait is drawn.
const foldedLength = 3 * second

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
