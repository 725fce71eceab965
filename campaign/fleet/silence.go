package fleet

import "time"

const (
	// silencePeriods is the number of periods into which a worker's timeout is divided.
	silencePeriods = 4
	// maxStarvedPeriods bounds the extension, because a worker that hangs may use a little CPU too.
	maxStarvedPeriods = 10 * silencePeriods
)

// silence measures for how long a worker has not responded. A simulation wants a whole core, so a
// period in which it ran, but got less than half of one, does not count.
type silence struct {
	counted, starved int
	cpu              time.Duration // the worker's CPU time at the end of the previous period
}

// tooLong records a period and the worker's CPU time so far, and reports whether it has timed out.
func (s *silence) tooLong(period, cpu time.Duration) bool {
	if used := cpu - s.cpu; s.counted > 0 && used > 0 && used < period/2 && s.starved < maxStarvedPeriods {
		s.starved++
	} else {
		s.counted++
	}
	s.cpu = cpu
	return s.counted >= silencePeriods
}

// afterSilence calls expire when a worker has timed out, unless stop was called before.
func afterSilence(within time.Duration, cpuTime func() time.Duration, expire func()) (stop func()) {
	stopped, period := make(chan struct{}), within/silencePeriods
	go func() {
		for s := new(silence); ; {
			select {
			case <-stopped:
				return
			case <-time.After(period):
			}
			if s.tooLong(period, cpuTime()) {
				expire()
				return
			}
		}
	}()
	return func() { close(stopped) }
}
