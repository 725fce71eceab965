package poll

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// maxReady is the largest number of sockets that one wait returns.
const maxReady = 512

// readySet is a level-triggered epoll instance. A goroutine can wait for it in two ways: block
// keeps its thread in the kernel, and park frees the thread for other goroutines.
type readySet struct {
	fd     int
	bell   int // an eventfd in the set, which ends block
	events [maxReady]unix.EpollEvent
	ready  []unix.EpollEvent // the events that next has not returned yet

	// Go's network poller watches the set through a second epoll instance, so that the two can
	// be disconnected while no goroutine parks.
	outer     int
	file      *os.File // owns outer
	raw       syscall.RawConn
	connected bool
}

func newReadySet() (*readySet, error) {
	s := &readySet{fd: -1, bell: -1}
	if err := s.open(); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *readySet) open() (err error) {
	if s.fd, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return err
	}
	if s.bell, err = unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK); err != nil {
		return err
	}
	if s.outer, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return err
	}
	nonblocking := unix.SetNonblock(s.outer, true) // only then does Go watch the file
	s.file = os.NewFile(uintptr(s.outer), "epoll")
	s.raw, err = s.file.SyscallConn()
	return errors.Join(err, nonblocking,
		s.file.SetReadDeadline(time.Time{}), // fails if Go cannot watch it
		unix.EpollCtl(s.outer, unix.EPOLL_CTL_ADD, s.fd, &unix.EpollEvent{}),
		// The bell is edge-triggered, so it never has to be read.
		unix.EpollCtl(s.fd, unix.EPOLL_CTL_ADD, s.bell, &unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLET, Fd: int32(s.bell)}),
	)
}

// close ignores errors, because these descriptors hold no data.
func (s *readySet) close() {
	_, _, _ = s.file.Close(), unix.Close(s.fd), unix.Close(s.bell)
	s.fd, s.bell, s.outer = -1, -1, -1
}

func (s *readySet) add(fd int) error {
	return unix.EpollCtl(s.fd, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)})
}

// remove stops watching fd. That cannot fail for an open socket that was added.
func (s *readySet) remove(fd int) { _ = unix.EpollCtl(s.fd, unix.EPOLL_CTL_DEL, fd, nil) }

// setDeadline limits the current and later calls of park. That fails only if the set is closed.
func (s *readySet) setDeadline(t time.Time) { _ = s.file.SetReadDeadline(t) }

// ring ends the current or the next call of block. That fails only if the set is closed.
func (s *readySet) ring() {
	_, _ = unix.Write(s.bell, binary.NativeEndian.AppendUint64(make([]byte, 0, 8), 1))
}

// connect decides whether input wakes Go's network poller.
func (s *readySet) connect(on bool) {
	if s.connected == on {
		return
	}
	var event unix.EpollEvent
	if s.connected = on; on {
		event.Events = unix.EPOLLIN
	}
	_ = unix.EpollCtl(s.outer, unix.EPOLL_CTL_MOD, s.fd, &event) // changing an entry cannot fail
}

// park waits for input until the deadline.
func (s *readySet) park() {
	s.connect(true)
	if s.raw.Read(func(uintptr) bool { return s.collect(0) }) != nil {
		s.collect(0)
	}
}

// block waits for input for the given time, rounded up to milliseconds.
func (s *readySet) block(limit time.Duration) {
	s.collect(int((limit + time.Millisecond - 1) / time.Millisecond))
}

// collect waits for at most ms milliseconds for sockets that have input or have failed, and
// reports whether there are any. A signal ends the wait early.
func (s *readySet) collect(ms int) bool {
	n, err := unix.EpollWait(s.fd, s.events[:], ms)
	for errors.Is(err, unix.EINTR) {
		n, err = unix.EpollWait(s.fd, s.events[:], 0)
	}
	s.ready = s.events[:max(0, n)]
	return n > 0
}

// pending reports whether next has more to return.
func (s *readySet) pending() bool { return len(s.ready) > 0 }

// next returns the next collected descriptor.
func (s *readySet) next() (fd int) {
	fd, s.ready = int(s.ready[0].Fd), s.ready[1:]
	return fd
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
