//go:build amd64 || arm64

package timekeeper

import "pestle/internal/runclock"

// This file decides how late a timer may be in a long quiet wait.
//
// The fine grain applies to every short timer. The wide grain never applies to the service under test,
// because nothing shows whether a service counts its ticks, or whether a request renews a lease. It applies
// to the other processes as far as the run has shown that no heartbeat, retry or reply depends on their timers.

const (
	// Neither grain exceeds this fraction of the time since the latest sign of work.
	grainDivisor = 8
	largestGrain = second
	// widestGrain is below 10 s, the shortest of the common timeouts.
	widestGrain = 8 * second
	// The wide grain grows by a second in each minute of a wait. Heartbeats therefore show their periods
	// first, and any loop ticks over 600 times in 65 minutes.
	wideDivisor     = 60
	longestPatience = 8 * second
	// retriesWithin is the time after a connection attempt in which a process may be counting its tries.
	retriesWithin = 120 * second
)

// pace says how coarse the jumps may be. The leader passes it on with each survey.
type pace struct {
	Quiet  int64 // for how long the jumps have not had to be exact
	Leeway runclock.Leeway
	Since  int64 // the run's time at which that leeway was granted
}

// grain returns how late a timer may be that is itself no longer than that.
func (p pace) grain() int64 { return min(p.Quiet/grainDivisor, largestGrain) }

// wideGrain returns how late a harmless timer may be.
func (p pace) wideGrain(now int64) int64 {
	if p.Leeway == runclock.NoLeeway {
		return 0
	}
	return min(p.Quiet/grainDivisor, (now-p.Since)/wideDivisor, widestGrain)
}

// target returns where a jump ends.
func (p pace) target(next timers, now int64) int64 {
	fine := min(now+p.grain(), next.Long)
	wide := min(now+p.wideGrain(now), next.Needed)
	return max(next.Any, fine, wide)
}

func (k *Keeper) setPace(p pace) {
	if p.Quiet < k.pace.Quiet {
		k.nextDue = 0 // the timers of patient processes may be overdue now
	}
	if p.Since != k.pace.Since {
		k.routine = routine{}
	}
	k.pace = p
}

// dueAt returns when the wait of a thread must be ended.
func (k *Keeper) dueAt(th *thread) int64 {
	if th.process.patient && th.wait.length <= largestGrain {
		return th.wait.deadline + min(k.pace.Quiet/grainDivisor, longestPatience)
	}
	return th.wait.deadline
}

// timers says when the next timer of each kind is due, or never.
type timers struct {
	Any       int64
	Long      int64 // among those that are longer than the fine grain
	Needed    int64 // among those that the wide grain must not delay, including the expected beats
	UnderTest int64 // among those of the service under test
}

var noTimers = timers{never, never, never, never}

func (t timers) earlier(other timers) timers {
	return timers{min(t.Any, other.Any), min(t.Long, other.Long), min(t.Needed, other.Needed), min(t.UnderTest, other.UnderTest)}
}

// timer is a wait, an alarm or a timer descriptor.
type timer struct {
	process          *process
	deadline, length int64
}

func (k *Keeper) eachTimer(now int64, visit func(timer)) {
	for _, th := range k.threads {
		if th.wait != nil && !th.parked {
			visit(timer{th.process, k.dueAt(th), th.wait.length})
		}
	}
	for _, p := range k.processes {
		for _, a := range p.alarms {
			if a.deadline != 0 {
				visit(timer{process: p, deadline: a.deadline, length: a.length})
			}
		}
		for _, f := range p.timerFiles {
			visit(timer{process: p, deadline: f.next(now), length: max(f.length, f.interval)})
		}
	}
}

// nextTimers returns the timers of processes that all sleep.
func (k *Keeper) nextTimers(now int64) timers {
	next := noTimers
	next.Needed = k.routine.review(now)
	k.eachTimer(now, func(t timer) {
		next.Any = min(next.Any, t.deadline)
		next.Needed = min(next.Needed, t.neededAt(now))
		if t.length > k.pace.grain() {
			next.Long = min(next.Long, t.deadline)
		}
		if t.process.underTest {
			next.UnderTest = min(next.UnderTest, t.deadline)
		}
	})
	return next
}

// neededAt returns the time beyond which a timer allows no wide jump, or never. The timers of a store or
// a broker matter only through the traffic that they cause.
func (t timer) neededAt(now int64) int64 {
	p := t.process
	mayRetry := now < p.retriesUntil && !p.patient
	switch {
	case p.underTest: // it may be a timeout, so the late ticks of its peers get their turn first
		return t.deadline - largestGrain
	case mayRetry:
		return t.deadline
	}
	return never
}

// noteAttempt records that a process tries to reach a peer.
func (k *Keeper) noteAttempt(p *process) { p.retriesUntil = k.Now() + retriesWithin }
