package runclock

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ask sends a request with a buffer or, if that is empty, with a number.
func ask(request Request, number uintptr, buffer []byte) (result int, answered bool) {
	var value uintptr
	if len(buffer) > 0 {
		value, _, _ = unix.RawSyscall6(unix.SYS_GETPPID, Magic, uintptr(request), uintptr(unsafe.Pointer(&buffer[0])), uintptr(len(buffer)), 0, 0)
	} else {
		value, _, _ = unix.RawSyscall6(unix.SYS_GETPPID, Magic, uintptr(request), number, 0, 0, 0)
	}
	return int(value) - Answered, value >= Answered
}

// Real returns the machine's monotonic time, which no jump changes.
func Real() time.Duration {
	var now unix.Timespec
	_, _, _ = unix.RawSyscall6(unix.SYS_CLOCK_GETTIME, unix.CLOCK_MONOTONIC, uintptr(unsafe.Pointer(&now)), 0, 0, 0, Magic) // this clock always exists
	return time.Duration(now.Nano())
}
