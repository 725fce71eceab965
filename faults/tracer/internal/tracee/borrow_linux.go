package tracee

import "golang.org/x/sys/unix"

// Borrow returns a copy of a process's descriptor. The caller closes the copy soon, because the file
// stays open until then. Borrow needs Linux 5.6.
func Borrow(pid, fd int) (copied int, err error) {
	handle, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return -1, err
	}
	defer func() { _ = unix.Close(handle) }() // it has no data
	return unix.PidfdGetfd(handle, fd, 0)
}
