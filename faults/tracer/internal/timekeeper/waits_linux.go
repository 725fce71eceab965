//go:build amd64 || arm64

package timekeeper

import (
	"cmp"
	"slices"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/seccomp"
)

// This file ends the system calls that wait with a time limit.
//
// A thread stops when it begins such a wait, but usually not when the wait ends, which halves the
// cost. A recorded wait is therefore still going on only if the thread is found in the same call.

// waitCall describes a system call with a time limit.
type waitCall struct {
	limit   int        // the argument that has the limit
	unit    int64      // timespec, timeval, or millisecond for a number instead of a pointer
	timeout unix.Errno // the error at the limit, or 0 for the result 0
	left    int        // the argument that points to where the kernel writes the time left, or 0
	selects bool       // arguments 1 to 3 are sets of descriptors, which a timeout clears
	resumes bool       // after a stop, the kernel keeps the deadline and goes on, usually as restart_syscall
	fails   bool       // after a stop, the call fails with EINTR
	only    seccomp.Condition
	// clock returns the clock on which the limit is a point in time, relative, or unshifted.
	// If it is nil, the limit is relative.
	clock func(Arguments) int32
}

// Results of waitCall.clock that are no clocks.
const relative, unshifted = -1, -2

// The operations of futex, and its flag for the wall clock.
const (
	futexWait, futexLockPI, futexWaitBitset, futexWaitRequeuePI, futexLockPI2 = 0, 6, 9, 11, 13
	futexOperation, futexWallClock                                            = 127, 256
)

var waitCalls = map[int64]*waitCall{
	// Go's runtime backs off many times with a nanosleep that has no second argument. The scan
	// finds the few such calls that last.
	unix.SYS_NANOSLEEP:       {limit: 0, unit: timespec, left: 1, resumes: true, only: seccomp.NotNull(1)},
	unix.SYS_CLOCK_NANOSLEEP: {limit: 2, unit: timespec, left: 3, resumes: true, clock: sleepClock},
	unix.SYS_PPOLL:           {limit: 2, unit: timespec, left: 2},
	unix.SYS_PSELECT6:        {limit: 4, unit: timespec, left: 4, selects: true},
	unix.SYS_EPOLL_PWAIT:     {limit: 3, unit: millisecond, fails: true},
	unix.SYS_EPOLL_PWAIT2:    {limit: 3, unit: timespec, fails: true},
	unix.SYS_IO_GETEVENTS:    {limit: 4, unit: timespec, fails: true},
	unix.SYS_IO_PGETEVENTS:   {limit: 4, unit: timespec},
	unix.SYS_RT_SIGTIMEDWAIT: {limit: 2, unit: timespec, timeout: unix.EAGAIN, fails: true},
	unix.SYS_SEMTIMEDOP:      {limit: 3, unit: timespec, timeout: unix.EAGAIN, fails: true},
	unix.SYS_MQ_TIMEDRECEIVE: {limit: 4, unit: timespec, timeout: unix.ETIMEDOUT, clock: wallClock},
	unix.SYS_MQ_TIMEDSEND:    {limit: 4, unit: timespec, timeout: unix.ETIMEDOUT, clock: wallClock},
	unix.SYS_FUTEX_WAITV:     {limit: 3, unit: timespec, timeout: unix.ETIMEDOUT, clock: func(args Arguments) int32 { return int32(args[4]) }},
	unix.SYS_FUTEX: {
		limit: 3, unit: timespec, timeout: unix.ETIMEDOUT, resumes: true, clock: futexClock,
		only: seccomp.OneOf(1, futexOperation, futexWait, futexLockPI, futexWaitBitset, futexWaitRequeuePI, futexLockPI2),
	},
}

func wallClock(Arguments) int32 { return unix.CLOCK_REALTIME }

func sleepClock(args Arguments) int32 {
	switch {
	case !isShifted(int32(args[0])):
		return unshifted
	case args[1]&unix.TIMER_ABSTIME == 0:
		return relative
	}
	return int32(args[0])
}

func futexClock(args Arguments) int32 {
	switch operation := args[1] & futexOperation; {
	case operation == futexWait:
		return relative
	case operation == futexLockPI, args[1]&futexWallClock != 0:
		return unix.CLOCK_REALTIME
	}
	return unix.CLOCK_MONOTONIC
}

// countsDown reports whether the kernel replaces the limit with the time left.
func (c *waitCall) countsDown() bool { return c.left == c.limit }

func (c *waitCall) conditions() []seccomp.Condition {
	switch alsoUntimed := c.fails && hidesFirstArgument; {
	case alsoUntimed && c.unit == millisecond:
		return []seccomp.Condition{seccomp.Not(c.limit, 0)}
	case alsoUntimed:
		return nil
	case c.unit == millisecond:
		return []seccomp.Condition{seccomp.Positive(c.limit)}
	}
	return []seccomp.Condition{c.only, seccomp.NotNull(c.limit)}
}

// wait is one call of a thread that has a time limit.
type wait struct {
	call     *waitCall
	number   int64
	args     Arguments
	length   int64
	deadline int64 // on the run's clock
	absolute bool
	// kernelOffset is the clock's offset with which the kernel itself ends the wait in time.
	kernelOffset   int64
	interrupted    bool           // the keeper has interrupted the thread to end the wait
	restarts       bool           // the thread is about to make the call again
	resumed        bool           // the call goes on after a stop; see waitCall.resumes
	blocks         uint64         // for a wait that a scan has found, threadStatus.blocks while the thread is in it
	savedRemainder [timeSize]byte // the bytes at leftAt when the call began, which a timeout must leave unchanged
}

// is reports whether a call in progress is this wait. The kernel continues some calls as
// restart_syscall after a signal.
func (w *wait) is(number int64, args Arguments) bool {
	return (number == w.number || number == unix.SYS_RESTART_SYSCALL) && args == w.args
}

// isIn reports whether a blocked thread is still in a wait. If the call is not trapped, only the
// number of times that the thread has blocked tells it from an equal, later one.
func (th *thread) isIn(w *wait, s threadState) bool {
	if !w.is(s.number, s.args) {
		return false
	}
	if w.blocks == 0 || w.interrupted || s.number == unix.SYS_RESTART_SYSCALL {
		return true
	}
	status := th.readStatus()
	if !status.isStopped() && status.blocks() == w.blocks+1 {
		status = th.readStatus() // the thread may have stopped while the kernel wrote the text
	}
	if status.isStopped() {
		return status.blocks() <= w.blocks+1
	}
	if w.resumed && status.blocks() == w.blocks {
		// A thread that the kernel is still waking from its stop shows the first call. It has blocked since.
		return th.inspect().number == unix.SYS_RESTART_SYSCALL
	}
	return status.blocks() <= w.blocks
}

// leftAt returns the address at which the kernel writes the time left, or 0.
func (w *wait) leftAt() uint64 {
	if w.call.left == 0 || w.absolute {
		return 0
	}
	return w.args[w.call.left]
}

func byDeadline(threads []*thread) []*thread {
	slices.SortFunc(threads, func(a, b *thread) int { return cmp.Compare(a.wait.deadline, b.wait.deadline) })
	return threads
}

func (k *Keeper) enterWait(th *thread, number int64, args Arguments, call *waitCall) {
	w := &wait{call: call, number: number, args: args, kernelOffset: k.offset}
	valid := true
	if call.unit == millisecond {
		w.length = int64(int32(args[call.limit])) * millisecond
	} else {
		w.length, valid = th.process.readTime(args[call.limit], call.unit)
	}
	clock := int32(relative)
	if call.clock != nil {
		clock = call.clock(args)
	}
	if !valid || w.length <= 0 || clock != relative && !isShifted(clock) {
		return
	}
	if clock != relative {
		w.length = k.until(clock, w.length)
		w.absolute = true
		w.kernelOffset = 0
	}
	if w.length >= longestWait {
		return
	}
	w.deadline = k.Now() + w.length
	if w.leftAt() != 0 && !call.countsDown() {
		th.process.read(w.leftAt(), w.savedRemainder[:])
	}
	k.setWait(th, w)
	if call.selects { // programs rely on the time left, even if a descriptor ends the wait
		th.atExit = func(int64) { k.writeTimeLeft(th.process, w) }
	}
}

// reenterWait gives a restarted call the deadline of its first attempt.
func (k *Keeper) reenterWait(th *thread, w *wait) {
	w.restarts = false
	w.interrupted = false
	if w.blocks != 0 {
		w.blocks++ // for this stop
	}
	k.setWait(th, w)
}

func (k *Keeper) setWait(th *thread, w *wait) {
	th.wait = w
	k.nextDue = min(k.nextDue, w.deadline)
}

func (k *Keeper) writeTimeLeft(p *process, w *wait) {
	if w.leftAt() != 0 {
		p.write(w.leftAt(), encodeTime(max(w.deadline-k.Now(), 0), w.call.unit))
	}
}

// interrupt begins to end a wait that is due, and reports whether the thread was still in it.
func (k *Keeper) interrupt(th *thread) bool {
	w := th.wait
	if w.interrupted {
		return false
	}
	switch state := th.inspect(); {
	case state.running, state.number < 0 && !state.exited: // it may have yet to fall asleep, or be stopped for a signal
		k.nextDue = min(k.nextDue, k.Now()+k.backoff)
		return false
	case !th.isIn(w, state):
		th.wait = nil
		return false
	case w.kernelOffset == k.offset:
		k.nextDue = min(k.nextDue, k.Now()+millisecond)
		return false
	}
	w.interrupted = true
	_ = unix.PtraceInterrupt(th.tid) // fails if the thread has been killed
	return true
}

// writeTimeout leaves the memory of a call as its timeout would have.
func (k *Keeper) writeTimeout(th *thread, w *wait) {
	if w.call.selects {
		th.clearSets(w.args)
	}
	if w.call.countsDown() {
		k.writeTimeLeft(th.process, w)
	} else if w.leftAt() != 0 {
		th.process.write(w.leftAt(), w.savedRemainder[:])
	}
}

// clearSets empties the sets of a select. Like the kernel, it ignores the descriptors beyond the
// thread's table, for which the sets may have no room.
func (th *thread) clearSets(args Arguments) {
	const wordBits = 64 // also the size of the smallest table
	count := int(int32(args[0]))
	if count > wordBits {
		count = min(count, th.readStatus().descriptorSlots())
	}
	words := (count + wordBits - 1) / wordBits
	for _, set := range args[1:4] {
		if set != 0 && words > 0 {
			th.process.write(set, make([]byte, words*wordBits/8))
		}
	}
}
