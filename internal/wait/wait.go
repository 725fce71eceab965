// Package wait is where the harness sleeps, sets a deadline and waits for a program to be ready.
// The driver and the service under test start no timer elsewhere. The package never reads a
// scenario or writes a history.
//
//	for wait.Sleep(ctx, time.Second) {
//		asking, cancel := wait.WithTimeout(ctx, 5*time.Second)
//		ask(asking)
//		cancel()
//	}
//
//	err := wait.Ready(ctx, wait.Limits{Within: time.Minute}, wait.Port("127.0.0.1:6379"))
package wait

import (
	"context"
	"time"
)

// After returns a channel that receives one value when d has passed.
func After(d time.Duration) <-chan time.Time { return time.After(d) }

// AfterFunc calls do in its own goroutine when d has passed.
func AfterFunc(d time.Duration, do func()) { time.AfterFunc(d, do) }

// Sleep waits until d has passed or ctx is done, and reports whether ctx is still active.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// WithTimeout returns a context that is done when d has passed.
func WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return WithTimeoutCause(ctx, d, nil)
}

// WithTimeoutCause is like WithTimeout, and sets the cause of a context whose time has passed.
func WithTimeoutCause(ctx context.Context, d time.Duration, cause error) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, d, cause)
}
