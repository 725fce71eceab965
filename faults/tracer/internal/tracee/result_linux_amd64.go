package tracee

import "golang.org/x/sys/unix"

// SetsResults says whether SetResult works on this architecture.
const SetsResults = true

// SetResult makes the call at which a thread is stopped return a value, without running it further.
func SetResult(tid int, value int64) {
	const resultAt, numberAt = 80, 120 // rax and orig_rax in struct user_regs_struct
	for offset, word := range map[uintptr]int64{resultAt: value, numberAt: -1} {
		_, _, _ = unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_POKEUSR, uintptr(tid), offset, uintptr(word), 0, 0) // fails if the thread has been killed
	}
}

// SetThirdArgument changes the register with the third argument of the call at which a thread is stopped.
func SetThirdArgument(tid int, value uint64) {
	const argumentAt = 96                                                                                            // rdx in struct user_regs_struct
	_, _, _ = unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_POKEUSR, uintptr(tid), argumentAt, uintptr(value), 0, 0) // fails if the thread has been killed
}
