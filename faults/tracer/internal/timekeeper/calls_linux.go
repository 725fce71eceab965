//go:build amd64 || arm64

package timekeeper

import (
	"maps"
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/seccomp"
	"pestle/internal/runclock"
)

// This file lists the system calls at which a thread stops for the clock.

// trapped is a call, and what to do with a thread that is stopped before it.
type trapped struct {
	handle func(*Keeper, *thread, Arguments)
	only   []seccomp.Condition
}

func trap(handle func(*Keeper, *thread, Arguments), only ...seccomp.Condition) trapped {
	return trapped{handle, only}
}

const allBits, socketTypeBits = math.MaxUint32, 0xf

// calls holds the trapped calls that are no waits, by number.
var calls = map[int64]trapped{
	unix.SYS_GETPPID:       trap((*Keeper).enterRequest, seccomp.OneOf(0, allBits, runclock.Magic)),
	unix.SYS_CLOCK_GETTIME: trap((*Keeper).enterClockGettime, seccomp.Not(5, runclock.Magic), seccomp.OneOf(0, ^uint32(0xf), 0)),
	unix.SYS_GETTIMEOFDAY:  trap((*Keeper).enterGettimeofday),

	unix.SYS_SETITIMER:        trap((*Keeper).enterSetitimer, seccomp.OneOf(0, allBits, unix.ITIMER_REAL)),
	unix.SYS_GETITIMER:        trap((*Keeper).enterGetitimer, seccomp.OneOf(0, allBits, unix.ITIMER_REAL)),
	unix.SYS_TIMER_CREATE:     trap((*Keeper).enterTimerCreate),
	unix.SYS_TIMER_SETTIME:    trap((*Keeper).enterTimerSettime),
	unix.SYS_TIMER_GETTIME:    trap((*Keeper).enterTimerGettime),
	unix.SYS_TIMER_GETOVERRUN: trap((*Keeper).enterTimerGetoverrun),
	unix.SYS_TIMER_DELETE:     trap((*Keeper).enterTimerDelete),
	unix.SYS_TIMERFD_SETTIME:  trap((*Keeper).enterTimerfdSettime),

	unix.SYS_CONNECT: trap((*Keeper).enterConnect),
	unix.SYS_LISTEN:  trap((*Keeper).enterListen),
	unix.SYS_ACCEPT:  trap((*Keeper).enterAccept),
	unix.SYS_ACCEPT4: trap((*Keeper).enterAccept),
	unix.SYS_SOCKET: trap((*Keeper).enterDatagramSocket,
		seccomp.OneOf(0, allBits, unix.AF_INET, unix.AF_INET6), seccomp.OneOf(1, socketTypeBits, unix.SOCK_DGRAM)),
	unix.SYS_SETSOCKOPT: trap(func(k *Keeper, _ *thread, _ Arguments) { k.socketTimeouts = true },
		seccomp.OneOf(1, allBits, unix.SOL_SOCKET), seccomp.OneOf(2, allBits, unix.SO_RCVTIMEO, unix.SO_SNDTIMEO, unix.SO_RCVTIMEO_NEW, unix.SO_SNDTIMEO_NEW)),
	unix.SYS_IO_SUBMIT: trap((*Keeper).enterDiskRequest),
}

// fileCalls holds the calls that read or set the times of files. Programs make many of them as they
// start, so they have a filter of their own, which Pestle's processes and short commands do not get.
var fileCalls = map[int64]trapped{
	unix.SYS_FSTAT:      trap(statCall{directory: 0, path: noArgument, result: 1, times: statTimes}.enter),
	unix.SYS_NEWFSTATAT: trap(statCall{directory: 0, path: 1, result: 2, times: statTimes}.enter),
	unix.SYS_STATX:      trap(statCall{directory: 0, path: 1, result: 4, times: statxTimes}.enter),
	unix.SYS_UTIMENSAT:  trap(setsTimes(2, timespec), seccomp.NotNull(2)),
}

// Rules returns the rules of the filter that each process on the clock must have.
func Rules() (rules []seccomp.Rule) {
	for _, number := range slices.Sorted(maps.Keys(waitCalls)) {
		rules = append(rules, seccomp.Rule{Call: number, If: waitCalls[number].conditions()})
	}
	return append(rules, rulesOf(calls)...)
}

// FileRules returns the rules of a further filter, with which the times of files follow the clock.
func FileRules() []seccomp.Rule { return rulesOf(fileCalls) }

func rulesOf(table map[int64]trapped) (rules []seccomp.Rule) {
	for _, number := range slices.Sorted(maps.Keys(table)) {
		rules = append(rules, seccomp.Rule{Call: number, If: table[number].only})
	}
	return rules
}

// Enter handles a thread that is stopped before a call. It reports whether the thread must stop
// again when the call returns.
func (k *Keeper) Enter(tid int, number int64, args Arguments) (followExit bool) {
	k.backoff = 0
	th := k.threads[tid]
	k.noteAwake(th)
	previous := th.wait
	th.wait = nil
	th.atExit = nil
	th.entry = newCallEntry(number, args)
	if previous != nil && previous.restarts && previous.is(number, args) {
		k.reenterWait(th, previous)
	}
	if call := waitCalls[number]; call != nil && th.wait == nil {
		k.enterWait(th, number, args, call)
	} else if handle := calls[number].handle; handle != nil {
		handle(k, th, args)
	} else if handle := fileCalls[number].handle; handle != nil {
		handle(k, th, args)
	}
	return th.atExit != nil
}

// Stopped handles a stop of a thread. result is that of the call, for Returned.
func (k *Keeper) Stopped(tid int, stop Stop, result int64) {
	k.backoff = 0
	th := k.threads[tid]
	k.noteAwake(th)
	if stop == Returned && th.atExit != nil {
		th.atExit(result)
		th.atExit = nil
	}
	if th.wait != nil || stop != Returned || result == failure(unix.EINTR) {
		k.settleCall(th, stop)
	}
}
