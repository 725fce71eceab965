package platform

import (
	"fmt"
	"io"
	"sync"

	"golang.org/x/sys/unix"
)

// TetherGroup makes the kernel kill a process group when this process exits for any reason,
// or when the result is closed. Unlike the parent-death signal, it also reaches the
// children of the group's leader, and it needs no watchdog process.
//
// The tether is a pipe whose ends are both held by this process. Each end is set up for
// signal-driven I/O, with the group as the receiver and SIGKILL as the signal. Closing one
// end is an I/O event on the other.
func TetherGroup(group int) (io.Closer, error) {
	t := &tether{}
	if err := unix.Pipe2(t.ends[:], unix.O_CLOEXEC); err != nil {
		return nil, fmt.Errorf("tie process group %d to this process: %w", group, err)
	}
	for _, end := range t.ends {
		for _, set := range [][2]int{{unix.F_SETOWN, -group}, {unix.F_SETSIG, int(unix.SIGKILL)}, {unix.F_SETFL, unix.O_ASYNC}} {
			if _, err := unix.FcntlInt(uintptr(end), set[0], set[1]); err != nil && err != unix.ESRCH { // ESRCH: the group is already gone
				_ = t.Close()
				return nil, fmt.Errorf("tie process group %d to this process: %w", group, err)
			}
		}
	}
	return t, nil
}

type tether struct {
	ends [2]int
	once sync.Once
}

// Close kills the group. It may be called more than once.
func (t *tether) Close() error {
	t.once.Do(func() { _, _ = unix.Close(t.ends[0]), unix.Close(t.ends[1]) })
	return nil
}
