package poll

import (
	"errors"
	"io"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// maxReady is the largest number of sockets that one wait returns.
const maxReady = 512

// readySet is a level-triggered epoll instance. It is itself watched by Go's network poller, so
// a goroutine that waits for it does not occupy a thread.
type readySet struct {
	fd     int
	file   *os.File
	raw    syscall.RawConn
	events [maxReady]unix.EpollEvent
	ready  []unix.EpollEvent // the events that next has not returned yet
}

func newReadySet() (*readySet, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, err
	}
	err = unix.SetNonblock(fd, true) // only then does Go watch the file
	s := &readySet{fd: fd, file: os.NewFile(uintptr(fd), "epoll")}
	if err == nil {
		err = s.file.SetReadDeadline(time.Time{}) // fails if Go cannot watch it
	}
	if err == nil {
		s.raw, err = s.file.SyscallConn()
	}
	if err != nil {
		return nil, errors.Join(err, s.file.Close())
	}
	return s, nil
}

func (s *readySet) close() { _ = s.file.Close() } // it holds no data

func (s *readySet) add(fd int) error {
	return unix.EpollCtl(s.fd, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)})
}

// remove stops watching fd. That cannot fail for an open socket that was added.
func (s *readySet) remove(fd int) { _ = unix.EpollCtl(s.fd, unix.EPOLL_CTL_DEL, fd, nil) }

// setDeadline limits the current and later waits. That fails only if the set is closed.
func (s *readySet) setDeadline(t time.Time) { _ = s.file.SetReadDeadline(t) }

// wait collects the sockets that have input or have failed. If block is true, it waits for one
// until the deadline. It does nothing while sockets of the previous call are left, because the
// kernel would report the same busy sockets ahead of them again.
func (s *readySet) wait(block bool) {
	if len(s.ready) == 0 && (!block || s.raw.Read(s.check) != nil) {
		s.check(0)
	}
}

// check collects the ready sockets without blocking, and reports whether there are any.
func (s *readySet) check(uintptr) bool {
	n, err := unix.EpollWait(s.fd, s.events[:], 0)
	for errors.Is(err, unix.EINTR) {
		n, err = unix.EpollWait(s.fd, s.events[:], 0)
	}
	s.ready = s.events[:max(0, n)]
	return n > 0
}

// next returns the next collected socket, or false if there is none.
func (s *readySet) next() (fd int, ok bool) {
	if len(s.ready) == 0 {
		return 0, false
	}
	fd, s.ready = int(s.ready[0].Fd), s.ready[1:]
	return fd, true
}

// readNow reads from a socket without blocking. It returns 0 and no error if there is no input.
func readNow(fd int, buffer []byte) (int, error) {
	n, err := unix.Read(fd, buffer)
	switch {
	case errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR):
		return 0, nil
	case err != nil:
		return 0, os.NewSyscallError("read", err)
	case n == 0:
		return 0, io.EOF
	}
	return n, nil
}
