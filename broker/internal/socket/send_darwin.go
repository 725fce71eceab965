package socket

import "golang.org/x/sys/unix"

// sendNow sends some of data without blocking, and returns how much.
func sendNow(fd uintptr, data []byte) int {
	n, _ := unix.SendmsgN(int(fd), data, nil, nil, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
	return max(0, n)
}
