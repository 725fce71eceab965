package wake

import (
	"errors"
	"os"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Receiver takes the bytes that have arrived, and returns how many of them it has used. It is
// called again while it uses some. It gets nil once, when the other end has closed the socket.
type Receiver func(input []byte) (used int)

// Socket is a Unix stream socket of a Loop.
type Socket struct {
	fd            int // -1 once it is closed
	input, output []byte
	receive       Receiver
	accept        func(fd int) // set only for a listener
	closing       bool         // it is closed as soon as output is empty
}

// Add takes over a connected socket.
func (l *Loop) Add(fd int, receive Receiver) (*Socket, error) {
	return l.add(&Socket{fd: fd, receive: receive})
}

// AddListener takes over a listening socket, and passes each new connection to accept.
func (l *Loop) AddListener(fd int, accept func(fd int)) error {
	_, err := l.add(&Socket{fd: fd, accept: accept})
	return err
}

func (l *Loop) add(s *Socket) (*Socket, error) {
	const ownerIsThread = 0 // F_OWNER_TID
	owner := struct{ kind, tid int32 }{ownerIsThread, int32(l.tid)}
	_, _, errno := unix.RawSyscall(unix.SYS_FCNTL, uintptr(s.fd), unix.F_SETOWN_EX, uintptr(unsafe.Pointer(&owner)))
	_, signalErr := unix.FcntlInt(uintptr(s.fd), unix.F_SETSIG, int(Signal))
	_, flagsErr := unix.FcntlInt(uintptr(s.fd), unix.F_SETFL, unix.O_ASYNC|unix.O_NONBLOCK)
	err := errors.Join(signalErr, flagsErr)
	if errno != 0 {
		err = errno
	}
	if err != nil {
		s.Close()
		return nil, os.NewSyscallError("fcntl", err)
	}
	l.sockets = append(l.sockets, s)
	return s, nil
}

// Write queues data, and sends as much as it can. Its error is os.ErrClosed or nil.
func (s *Socket) Write(data []byte) (int, error) {
	if s.Closed() {
		return 0, os.ErrClosed
	}
	s.output = append(s.output, data...)
	s.flush()
	return len(data), nil
}

// Backlog returns the number of bytes that the other end has yet to make room for.
func (s *Socket) Backlog() int { return len(s.output) }

// Closed reports whether either end has closed the socket.
func (s *Socket) Closed() bool { return s.fd < 0 }

// Close closes the socket, and drops its backlog. It may be called again.
func (s *Socket) Close() {
	if !s.Closed() {
		_ = unix.Close(s.fd) // nothing can be done about a failure
		s.fd = -1
	}
}

// CloseWhenSent closes the socket as soon as it has no backlog.
func (s *Socket) CloseWhenSent() {
	s.closing = true
	if len(s.output) == 0 {
		s.Close()
	}
}

func (s *Socket) flush() {
	sent, err := unix.SendmsgN(s.fd, s.output, nil, nil, unix.MSG_NOSIGNAL)
	switch {
	case err == nil && sent < len(s.output):
		s.output = s.output[sent:]
	case !errors.Is(err, unix.EAGAIN): // the next read notices a broken connection
		s.output = s.output[:0]
	}
}

func (s *Socket) exchange() {
	switch {
	case s.Closed():
	case s.accept != nil:
		if fd, _, err := unix.Accept4(s.fd, unix.SOCK_CLOEXEC); err == nil {
			s.accept(fd)
		}
	default:
		if len(s.output) > 0 {
			s.flush()
		}
		s.read()
		if s.closing {
			s.CloseWhenSent()
		}
	}
}

func (s *Socket) read() {
	const blockSize = 16 << 10
	s.input = slices.Grow(s.input, blockSize)
	size, err := unix.Read(s.fd, s.input[len(s.input):cap(s.input)])
	if errors.Is(err, unix.EAGAIN) {
		return
	}
	if size <= 0 {
		s.Close()
		s.receive(nil)
		return
	}
	s.input = s.input[:len(s.input)+size]
	rest := s.input
	for len(rest) > 0 {
		used := s.receive(rest)
		if used == 0 {
			break
		}
		rest = rest[used:]
	}
	s.input = s.input[:copy(s.input, rest)]
}
