package server

import (
	"bytes"
	"log/slog"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

const (
	watchEvery = 100 * time.Millisecond
	// stallChecks is the number of intervals after which a step counts as a stall. Together they
	// are the shortest election timeout.
	stallChecks = 4
	// pausedAfter is the time between two checks from which the whole process counts as paused.
	pausedAfter = time.Second
	// pausesEvery is the shortest time between two log lines about an unbroken series of pauses.
	pausesEvery = time.Minute
	// stackEvery is the shortest time between two logged stacks, because taking one stops the process.
	stackEvery = time.Minute
)

// watchdog reports a step of the event loop that takes long enough to cause an election. It counts its
// own checks instead of time, so it does not take a pause of the whole process for a stall.
type watchdog struct {
	log            *slog.Logger
	stalls, pauses prometheus.Counter

	seen             uint64 // the loop's count of steps at the previous check
	stuck            int    // checks since that count changed
	checked, stacked time.Time

	paused, pauseLogged time.Time // the ends of the latest pause, and of the latest one that was logged
}

func newWatchdog(log *slog.Logger) *watchdog {
	return &watchdog{
		log: log,
		stalls: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "pestle_loop_stalls_total", Help: "Steps of the event loop that took more than about 0.4 s while the process was running. The log has the loop's stack.",
		}),
		pauses: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "pestle_process_pauses_total", Help: "Times that the whole process did not run for a second or more, because it was stopped, swapped out or short of CPU time.",
		}),
	}
}

// run checks the loop until it has ended. steps is odd during a step.
func (w *watchdog) run(steps *atomic.Uint64, ended <-chan struct{}) {
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			w.check(time.Now(), steps.Load())
		case <-ended:
			return
		}
	}
}

func (w *watchdog) check(now time.Time, steps uint64) {
	if gap := now.Sub(w.checked); gap >= pausedAfter && !w.checked.IsZero() {
		w.pauses.Inc()
		w.logPause(now, gap)
	}
	if w.checked = now; steps != w.seen || steps%2 == 0 {
		w.seen, w.stuck = steps, 0
		return
	}
	if w.stuck++; w.stuck != stallChecks {
		return
	}
	if w.stalls.Inc(); now.Sub(w.stacked) >= stackEvery {
		w.stacked = now
		w.log.Warn("the event loop is stalled; unless the machine is overloaded, report this stack", "stack", loopStack())
	}
}

// logPause logs a pause, unless it only continues a series of pauses that has just been logged.
func (w *watchdog) logPause(now time.Time, gap time.Duration) {
	inSeries := w.checked.Equal(w.paused)
	w.paused = now
	if inSeries && now.Sub(w.pauseLogged) < pausesEvery {
		return
	}
	w.pauseLogged = now
	w.log.Warn("the process did not run for a while; check whether it was stopped, swapped out or short of CPU time", "paused_ms", gap.Milliseconds())
}

// loopStack returns the stack of the goroutine that is in a step.
func loopStack() string {
	stacks := make([]byte, 32<<20) // for tens of thousands of connections; unused pages cost nothing
	for stack := range bytes.SplitSeq(stacks[:runtime.Stack(stacks, true)], []byte("\n\n")) {
		if bytes.Contains(stack, []byte("(*loop).turn(")) {
			return string(stack)
		}
	}
	return "not found; the step may have just ended"
}
