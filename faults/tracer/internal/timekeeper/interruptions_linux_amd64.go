package timekeeper

import (
	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/tracee"
)

// hidesFirstArgument says whether the result of a call overwrites its first argument.
const hidesFirstArgument = false

// restartWithoutHandler is the kernel's error for a call that starts again unless a handler runs first.
const restartWithoutHandler = 514

// callEntry is the latest call of a thread that the keeper has repeated. The registers do not
// show that it had failed, because repeat overwrites its EINTR.
type callEntry struct {
	number   int64
	args     Arguments
	repeated bool
}

func newCallEntry(int64, Arguments) callEntry { return callEntry{} }

func repeatedEntry(call interruption) callEntry {
	return callEntry{number: call.number, args: call.args, repeated: true}
}

// findInterruption returns the call of a stopped thread, and reports whether it has been cut short.
func (th *thread) findInterruption(Stop) (call interruption, cutShort bool) {
	regs, err := registers(th.tid)
	errno := unix.Errno(-regs.Rax)
	call = interruption{
		number: int64(regs.Orig_rax), args: Arguments{regs.Rdi, regs.Rsi, regs.Rdx, regs.R10, regs.R8, regs.R9},
		regs: regs,
	}
	awaitsRepeat := errno == restartWithoutHandler && th.entry == repeatedEntry(call)
	call.failed = errno == unix.EINTR || awaitsRepeat
	return call, err == nil && call.number >= 0 && isCutShort(errno)
}

// finish makes a call return a result.
func (th *thread) finish(_ interruption, result int64) { tracee.SetResult(th.tid, result) }

// repeat makes a failed call start again unless a handler runs first, and reports whether it could.
func (th *thread) repeat(call interruption) bool {
	th.entry = repeatedEntry(call)
	call.regs.Rax = uint64(failure(restartWithoutHandler))
	return unix.PtraceSetRegs(th.tid, &call.regs) == nil
}

// acceptInterruption leaves a call to the kernel, so that no later stop repeats it. It undoes repeat.
func (th *thread) acceptInterruption(call interruption) {
	if call.failed {
		th.finish(call, failure(unix.EINTR))
	}
}
