// Package tracee reaches into a traced process: it copies a descriptor, sets the result of a
// system call, and sends a signal. It works on Linux.
//
//	copied, err := tracee.Borrow(pid, fd)
//	tracee.SetResult(tid, -int64(unix.ENOSPC))
package tracee
