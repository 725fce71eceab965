package socket

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// sendNow sends some of data, which is not empty, and returns how much. The call cannot block,
// so it bypasses the Go scheduler, which would start another thread during a slow one.
func sendNow(fd uintptr, data []byte) int {
	n, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(&data[0])), uintptr(len(data)), unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL, 0, 0)
	if errno != 0 {
		return 0
	}
	return int(n)
}
