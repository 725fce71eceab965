package tracee

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// SetsResults says whether SetResult works on this architecture.
const SetsResults = true

// SetResult makes the call at which a thread is stopped return a value, without running it further.
func SetResult(tid int, value int64) {
	var registers unix.PtraceRegsArm64
	if unix.PtraceGetRegSetArm64(tid, unix.NT_PRSTATUS, &registers) != nil {
		return // the thread has been killed
	}
	registers.Regs[0] = uint64(value)
	_ = unix.PtraceSetRegSetArm64(tid, unix.NT_PRSTATUS, &registers) // as above

	noCall := int32(-1)
	number := unix.Iovec{Base: (*byte)(unsafe.Pointer(&noCall)), Len: uint64(unsafe.Sizeof(noCall))}
	_, _, _ = unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_SETREGSET, uintptr(tid), unix.NT_ARM_SYSTEM_CALL, uintptr(unsafe.Pointer(&number)), 0, 0) // as above
}

// SetThirdArgument changes the register with the third argument of the call at which a thread is stopped.
func SetThirdArgument(tid int, value uint64) {
	var registers unix.PtraceRegsArm64
	if unix.PtraceGetRegSetArm64(tid, unix.NT_PRSTATUS, &registers) != nil {
		return // the thread has been killed
	}
	registers.Regs[2] = value
	_ = unix.PtraceSetRegSetArm64(tid, unix.NT_PRSTATUS, &registers) // as above
}
