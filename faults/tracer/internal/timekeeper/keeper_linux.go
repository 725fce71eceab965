//go:build amd64 || arm64

package timekeeper

import (
	"math"
	"unsafe"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/wake"
	"pestle/internal/runclock"
)

// All times are in ns.
const (
	microsecond = int64(1000)
	millisecond = 1000 * microsecond
	second      = 1000 * millisecond
	never       = int64(math.MaxInt64)
	// longestWait is the length from which a wait counts as endless. It keeps sums from overflowing.
	longestWait = 100 * 365 * 24 * 3600 * second
)

// Arguments are those of a system call.
type Arguments = [6]uint64

// Keeper keeps the clock of one tracer's threads. Only the tracing thread may use it.
type Keeper struct {
	loop        *wake.Loop
	patch       *vdsoPatch
	threads     map[int]*thread
	processes   map[int]*process
	offset      int64
	nextDue     int64   // no wait or alarm is due before this time
	pace        pace    // as of the latest survey
	suspect     *thread // the thread that is likeliest to be awake, or nil
	backoff     int64   // the pause before the next scan
	unseen      []unseenRequest
	reportedCPU int64 // the CPU time in the latest report
	routine     routine
	network     network
	files       fileTimes

	socketTimeouts bool   // some socket has been given a timeout
	stopped        string // a clause that says why time cannot be skipped any more, or ""
	privileged     string // a program that could not gain its privileges, or ""

	leader   *leader // exactly one of these two is set
	follower *follower
}

func newKeeper(loop *wake.Loop) (*Keeper, error) {
	patch, err := newVDSOPatch()
	if err != nil {
		return nil, err
	}
	k := &Keeper{loop: loop, patch: patch, threads: map[int]*thread{}, processes: map[int]*process{}, nextDue: never}
	k.network, err = openNetwork()
	return k, err
}

// machineTime reads one of the kernel's clocks.
func machineTime(clock int32) int64 {
	var now unix.Timespec
	// The clock of a process that has exited reads as zero.
	_, _, _ = unix.RawSyscall(unix.SYS_CLOCK_GETTIME, uintptr(clock), uintptr(unsafe.Pointer(&now)), 0)
	return now.Nano()
}

// realNow makes no system call. A tracer is never on a run's clock itself.
func realNow() int64 { return runclock.Monotonic() }

// Now returns the run's monotonic time.
func (k *Keeper) Now() int64 { return realNow() + k.offset }

// until returns how long it takes until a shifted clock shows a time.
func (k *Keeper) until(clock int32, t int64) int64 { return t - machineTime(clock) - k.offset }

// stop ends the skipping for good, for a reason given as a clause.
func (k *Keeper) stop(why string) {
	if k.stopped == "" {
		k.stopped = why
	}
}

// setOffset makes the clock jump. It wakes no thread.
func (k *Keeper) setOffset(j jump) {
	by := j.Offset - k.offset
	k.offset = j.Offset
	k.files.jumps = append(k.files.jumps, j)
	for _, p := range k.processes {
		k.patch.publish(p, k.offset)
		p.heldBack += by
	}
}

// The pause between two scans grows while nothing happens.
const shortestPause, longestPause = 120 * microsecond, 4 * millisecond

// workPause is the first pause after a stop that begins no wait. The thread usually stops again within it.
const workPause = 500 * microsecond

// Advance ends the waits that are due, and makes the clock jump if it can. It returns the time
// after which it must be called again, unless a thread stops or a socket is ready first.
func (k *Keeper) Advance() (pause int64) {
	if k.leader != nil {
		k.leader.advance()
	} else {
		k.follower.advance()
	}
	pause = max(k.backoff, shortestPause)
	k.backoff = min(2*pause, longestPause)
	if k.awaitsMessage() {
		pause = messagePause
	} else if k.leader != nil {
		pause = max(pause, min(k.leader.retryAt-realNow(), messagePause))
	}
	return min(pause, max(k.nextDue-k.Now(), shortestPause))
}

// endDueWaits wakes the threads whose timers are due, and reports whether there were any.
func (k *Keeper) endDueWaits() (any bool) {
	now := k.Now()
	for _, p := range k.processes {
		any = k.windTimerFiles(p) || any
	}
	if now < k.nextDue {
		return any
	}
	k.nextDue = never
	var due []*thread
	for _, th := range k.threads {
		switch {
		case th.wait == nil || th.parked:
		case k.dueAt(th) <= now:
			due = append(due, th)
		default:
			k.nextDue = min(k.nextDue, k.dueAt(th))
		}
	}
	for _, th := range byDeadline(due) {
		any = k.interrupt(th) || any
	}
	for _, p := range k.processes {
		if k.ringAlarms(p, now) {
			any = true
			k.forgetScans()
		}
	}
	if any {
		k.backoff = 0
	}
	return any
}
