package wait

import (
	"cmp"
	"context"
	"errors"
	"math"
	"net"
	"time"
)

// Forever is a Limits.Within that never passes.
const Forever = time.Duration(math.MaxInt64)

// The pause between two checks is an eighth of the time waited so far, within limits. A quick start
// is seen at once, and a slow one does not fill the program's log with failed health checks.
const (
	pauseShare      = 8
	defaultMinPause = 10 * time.Millisecond
	defaultMaxPause = 500 * time.Millisecond
)

// Check returns nil if a program is ready, and otherwise the reason.
type Check func(context.Context) error

// Port returns a Check that passes if host:port accepts a TCP connection within three seconds.
func Port(address string) Check {
	const connectWithin = 3 * time.Second
	return func(ctx context.Context) error {
		ctx, cancel := WithTimeout(ctx, connectWithin)
		defer cancel()
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	}
}

// Limits bounds a wait for readiness.
type Limits struct {
	Within   time.Duration // a check that fails after this time is the last; 0 allows one check
	MinPause time.Duration // the shortest pause between two checks; 0 means 10 ms
	MaxPause time.Duration // the longest pause between two checks; 0 means 500 ms
}

// finalError is the result of a check that no later check can improve on.
type finalError struct{ error }

// Final marks the error of a Check as one that ends the wait. It returns nil for nil.
func Final(err error) error {
	if err == nil {
		return nil
	}
	return finalError{err}
}

// Ready repeats a check until it passes, its error is Final, the time is up or ctx is done. It
// returns the result of the last check, without the mark of Final.
func Ready(ctx context.Context, limits Limits, check Check) error {
	shortest := cmp.Or(limits.MinPause, defaultMinPause)
	longest := cmp.Or(limits.MaxPause, defaultMaxPause)
	began := time.Now()
	for {
		err := check(ctx)
		if final, ok := errors.AsType[finalError](err); ok {
			return final.error
		}
		waited := time.Since(began)
		if err == nil || waited >= limits.Within {
			return err
		}
		pause := min(max(waited/pauseShare, shortest), longest)
		if !Sleep(ctx, pause) {
			return err
		}
	}
}
