// Package tracee reaches into a traced process: it copies a descriptor, and sets the result of a
// system call. It works on Linux, and needs no privilege beyond that of a tracer.
//
//	copied, err := tracee.Borrow(pid, fd)
//	tracee.SetResult(tid, -int64(unix.ENOSPC))
package tracee
