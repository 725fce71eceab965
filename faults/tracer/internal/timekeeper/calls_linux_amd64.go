package timekeeper

import (
	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/seccomp"
)

// Newer architectures have only the successors of these calls.
func init() {
	calls[unix.SYS_TIME] = trap((*Keeper).enterTime)
	calls[unix.SYS_ALARM] = trap((*Keeper).enterAlarm)
	fileCalls[unix.SYS_STAT] = trap(statCall{directory: noArgument, path: 0, result: 1, times: statTimes}.enter)
	fileCalls[unix.SYS_LSTAT] = trap(statCall{directory: noArgument, path: 0, result: 1, times: statTimes}.enter)
	fileCalls[unix.SYS_UTIMES] = trap(setsTimes(1, timeval), seccomp.NotNull(1))
	waitCalls[unix.SYS_POLL] = &waitCall{limit: 2, unit: millisecond, resumes: true}
	waitCalls[unix.SYS_SELECT] = &waitCall{limit: 4, unit: timeval, left: 4, selects: true}
	waitCalls[unix.SYS_EPOLL_WAIT] = &waitCall{limit: 3, unit: millisecond, fails: true}
	sleepCalls = append(sleepCalls, unix.SYS_PAUSE)
	forkCalls = append(forkCalls, unix.SYS_VFORK)
}
