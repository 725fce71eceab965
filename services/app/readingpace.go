package app

import (
	"context"
	"time"

	"pestle/internal/runclock"
	"pestle/internal/wait"
)

// This file decides when the effects are read.
//
// In real time, they are read at short intervals. With skipped time, the command that lists them
// would take most of the run's real time. They are then read when the processes have gone to sleep
// after a sign of work, and more and more rarely afterwards.

const (
	readEffectsEvery   = 500 * time.Millisecond
	readEffectsSoonest = 50 * time.Millisecond

	// The pauses with skipped time are at least the first of these while an effect is awaited, and
	// otherwise the second.
	awaitedPause, idlePause = 100 * time.Millisecond, 30 * time.Second
	longestPause            = 10 * time.Minute

	// If a long wait is for more inputs than crowd, they usually return one by one. A reading then follows a
	// sign of work only after crowdPause, and finds several effects.
	crowd, crowdPause = 8, 2 * time.Second
)

// stirReading has the effects read soon, because of a sign of work on an input that may be "".
func (a *App) stirReading(input string) {
	r := &a.reading
	if input != "" {
		r.latestInput = input
	}
	if r.lazy || !a.Skips() {
		return
	}
	r.crowded.Store(a.clock.coarse && len(a.Inputs.Awaited()) > crowd)
	r.stirredAt = time.Now()
	r.wake()
}

// wake ends the poller's pause.
func (r *reading) wake() {
	select {
	case r.stirred <- struct{}{}:
	default:
	}
}

// nextPause returns the pause after a reading that took the given time. It runs on the main loop.
func (a *App) nextPause(took time.Duration, failed bool) time.Duration {
	r := &a.reading
	draining := r.draining.Load()
	quiet := time.Since(r.stirredAt)
	slowInput := max(a.clock.exactTime, 8*took)
	if !a.clock.coarse {
		slowInput = idlePause
	}
	switch {
	case !a.Skips() && a.Plan.Standard != nil && a.listsEffects() && !draining && !failed:
		// Standard faults wait for effects, so they are read as often as a quarter of the time allows.
		return min(max(3*took, readEffectsSoonest), readEffectsEvery)
	case !a.Skips():
		return readEffectsEvery
	case !a.listsEffects() && !draining: // the effects arrive as messages; keepExact ends a long pause
		return min(max(time.Since(a.clock.exactUntil), readEffectsEvery), longestPause)
	case r.lazy:
		return longestPause
	case draining && r.ledger.OnlyWatches():
		return min(max(quiet, time.Duration(a.Plan.Phases.Recovery)/2), longestPause)
	case draining || quiet < slowInput && (r.checking || r.ledger.Awaits(r.latestInput)):
		return min(max(quiet, 3*took, awaitedPause), longestPause)
	}
	return max(2*quiet, min(4*slowInput, idlePause))
}

// awaitReading waits for a pause or a sign of work, and reports whether ctx is still active.
func (r *reading) awaitReading(ctx context.Context, pause time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-wait.After(pause):
	case <-r.stirred:
		if r.crowded.Load() {
			wait.Sleep(ctx, crowdPause)
		}
		awaitSleep(ctx)
		select {
		case <-r.stirred: // the reading covers it too
		default:
		}
	}
	return ctx.Err() == nil
}

// awaitSleep waits until the clock has skipped a little, which shows that the processes have slept.
// It waits no longer than a reading in real time would.
func awaitSleep(ctx context.Context) {
	const step, enough = 40 * time.Millisecond, 10 * time.Millisecond
	began, realBegan := time.Now(), runclock.Real()
	for wait.Sleep(ctx, step) {
		spent := runclock.RealSince(realBegan)
		if time.Since(began)-spent >= enough || spent >= readEffectsEvery/2 {
			return
		}
	}
}
