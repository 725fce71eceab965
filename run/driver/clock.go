package driver

import (
	"os"
	"time"

	"pestle/checker"
	"pestle/faults/tracer"
	"pestle/history/stream"
	"pestle/internal/runclock"
)

// This file adapts the driver to a clock that skips idle time.

// Checked returns the Options that connect a run with a checker.
func Checked(check *checker.Checker) Options {
	return Options{
		Sink: check.Observe, Verdict: check.Verdict, Certain: check.Certain,
		Overdue: check.Overdue, Broken: check.Broken, Down: check.Down, Owes: check.Owes, Unserved: check.Unserved, WouldMiss: check.WouldMiss,
	}
}

// unskipped returns a clause that says why this process has no clock that skips time, if that is known.
func (l *runner) unskipped() string {
	if l.Unskipped != "" {
		return l.Unskipped
	}
	return os.Getenv(tracer.UnskippedVariable)
}

// skipped returns the time that the clock has skipped so far.
func skipped() time.Duration {
	if !runclock.Active() {
		return 0
	}
	return time.Duration(stream.Now()) - runclock.Real()
}
