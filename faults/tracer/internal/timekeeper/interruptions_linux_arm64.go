package timekeeper

import (
	"encoding/binary"

	"golang.org/x/sys/unix"
)

// Before a thread stops for a signal, the kernel of arm64 forgets that it was in a call. It rewinds
// a call that it would restart to the calling instruction. Of a call that has failed, the first
// argument is lost, so only a call whose entry was trapped can be repeated.

// hidesFirstArgument says whether the result of a call overwrites its first argument.
const hidesFirstArgument = true

const callInstruction, instructionSize, numberRegister = 0xd4000001, 4, 8

// callEntry is the latest trapped call of a thread.
type callEntry struct {
	number   int64
	args     Arguments
	open     bool // no signal has ended it
	repeated bool // it has failed, and the keeper has rewound it
}

func newCallEntry(number int64, args Arguments) callEntry {
	return callEntry{number: number, args: args, open: true}
}

// matches reports whether a call is the entered one, as far as its registers show.
func (e callEntry) matches(call interruption) bool {
	call.args[0] = e.args[0]
	return e.open && call.number == e.number && call.args == e.args
}

func (p *process) hasCallAt(address uint64) bool {
	var raw [instructionSize]byte
	return p.read(address, raw[:]) && binary.LittleEndian.Uint32(raw[:]) == callInstruction
}

// findInterruption returns the call of a stopped thread, and reports whether it has been cut short.
// The program counter of the result is always after the call.
func (th *thread) findInterruption(stop Stop) (call interruption, cutShort bool) {
	regs, err := registers(th.tid)
	if err != nil {
		return call, false
	}
	call = interruption{number: int64(regs.Regs[numberRegister]), args: Arguments(regs.Regs[:]), regs: regs}
	if rewound := stop != Returned && th.process.hasCallAt(regs.Pc); rewound {
		call.regs.Pc += instructionSize
		call.failed = th.entry.repeated && th.entry.matches(call)
		return call, true
	}
	errno := unix.Errno(-regs.Regs[0])
	call.failed = errno == unix.EINTR
	if th.entry.matches(call) {
		call.args[0] = th.entry.args[0]
	} else if th.wait != nil { // enough to end the wait, but too unsure to repeat it
		call.args[0] = th.wait.args[0]
	}
	return call, isCutShort(errno) && th.process.hasCallAt(regs.Pc-instructionSize)
}

// finish makes a call return a result.
func (th *thread) finish(call interruption, result int64) {
	th.entry.open = false
	call.regs.Regs[0] = uint64(result)
	_ = unix.PtraceSetRegs(th.tid, &call.regs) // fails if the thread has been killed
}

// repeat makes a failed call start again unless a handler runs first, and reports whether it could.
func (th *thread) repeat(call interruption) bool {
	if !th.entry.matches(call) {
		return false
	}
	th.entry.repeated = true
	call.regs.Regs[0] = th.entry.args[0]
	call.regs.Pc -= instructionSize
	return unix.PtraceSetRegs(th.tid, &call.regs) == nil
}

// acceptInterruption leaves a call to the kernel, so that no later stop repeats it. It undoes repeat.
func (th *thread) acceptInterruption(call interruption) {
	th.entry.open = false
	if call.failed {
		th.finish(call, failure(unix.EINTR))
	}
}
