package driver

import (
	"context"

	"pestle/internal/logtail"
	"pestle/reports/evidence"
)

// recordLogGrowth records when the brokers write their logs, until stop is called.
func (l *runner) recordLogGrowth() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = evidence.RecordGrowth(ctx, l.Dir) // without the record, reports use the logs' own time stamps
	}()
	return func() { cancel(); <-done }
}

// LastWords returns the last lines of a log file, for use in a message. If the log shows
// that a Go program crashed, it returns the line with the cause instead, and crash is true.
func LastWords(log string) (words string, crash bool) {
	return logtail.Since(log, 0)
}
