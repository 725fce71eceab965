//go:build amd64 || arm64

package timekeeper

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file decides what becomes of a blocked call that a stop of its thread has cut short.

// The kernel's own errors for a call that it may restart.
const firstRestartError, lastRestartError = 512, 516

func isCutShort(errno unix.Errno) bool {
	return errno == unix.EINTR || errno >= firstRestartError && errno <= lastRestartError
}

// interruption is a call that has been cut short.
type interruption struct {
	number int64
	args   Arguments
	failed bool // its result is EINTR, whereas the kernel restarts other calls by itself
	regs   unix.PtraceRegs
}

// cause is the reason of an interruption.
type cause uint8

const (
	byTracing cause = iota // an untraced thread would have slept on
	byHandler
	byPause // or by a fatal signal
)

var ignoredByDefault = []unix.Signal{unix.SIGCHLD, unix.SIGCONT, unix.SIGURG, unix.SIGWINCH}

// findCause returns why a thread has stopped. The kernel wakes a traced thread even for a signal
// that the thread ignores.
func (th *thread) findCause(stop Stop) cause {
	if stop != Signalled {
		return byTracing
	}
	var info unix.Siginfo
	_, _, _ = unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_GETSIGINFO, uintptr(th.tid), 0, uintptr(unsafe.Pointer(&info)), 0, 0) // fails if the thread has been killed
	switch status := th.readStatus(); {
	case status.hasSignal("SigCgt", info.Signo):
		return byHandler
	case status.hasSignal("SigIgn", info.Signo), slices.Contains(ignoredByDefault, unix.Signal(info.Signo)):
		return byTracing
	}
	return byPause
}

// settleCall makes a wait that the keeper has interrupted return a timeout. Any other call fails or
// goes on as it would without a tracer.
func (k *Keeper) settleCall(th *thread, stop Stop) {
	call, cutShort := th.findInterruption(stop)
	if !cutShort {
		th.wait = nil
		return
	}
	w := k.takeWait(th, threadState{number: call.number, args: call.args})
	why := th.findCause(stop)
	goesOn := !call.failed && why != byHandler
	switch {
	case why != byTracing:
		th.acceptInterruption(call)
	case w != nil && w.interrupted:
		k.writeTimeout(th, w)
		th.finish(call, failure(w.call.timeout))
		return
	case !call.failed, call.number == unix.SYS_CLOSE: // a close has done its work even if it fails
	case stop == Returned: // a call can be repeated only where the kernel looks for signals
		goesOn = unix.PtraceInterrupt(th.tid) == nil
	default:
		goesOn = th.repeat(call)
	}
	if w == nil {
		return
	}
	k.writeTimeLeft(th.process, w)
	if goesOn {
		k.carryOver(th, w, why)
	}
}

// takeWait removes and returns the wait of an interrupted call, or nil.
func (k *Keeper) takeWait(th *thread, s threadState) *wait {
	if th.wait != nil && !th.isIn(th.wait, s) {
		th.wait = nil
	}
	if length, _ := th.readBareSleep(s.number, s.args); th.wait == nil && length >= briefWait {
		k.addFoundWait(th, s, waitCalls[s.number], length) // a later scan would see only restart_syscall
	}
	w := th.wait
	th.wait = nil
	return w
}

// carryOver keeps the deadline of a wait that goes on after a stop, unless the restarted call has
// the right limit anyway.
func (k *Keeper) carryOver(th *thread, w *wait, why cause) {
	switch {
	case w.call.resumes:
		w.resumed = true
	case w.call.countsDown(), why == byPause:
		return
	default:
		w.restarts = true
		w.kernelOffset = -1
	}
	w.interrupted = false
	if w.blocks != 0 {
		w.blocks = th.readStatus().blocks() + 1
	}
	k.setWait(th, w)
}
