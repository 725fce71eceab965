package poll

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// detachAfter is the number of reads by the Poller, with no blocking call between them, after
// which a socket is detached. Detaching and attaching take about eight system calls.
const detachAfter = 64

// handle is a socket that Go's network poller watches: a *net.TCPConn or an *os.File.
type handle interface {
	io.ReadWriteCloser
	SetReadDeadline(time.Time) error
	SetWriteDeadline(time.Time) error
}

// descriptor owns a socket, and attaches it to Go's network poller only while that is useful.
// Every packet for an attached socket wakes an idle thread of the Go runtime, even if no
// goroutine waits for it. That costs about as much as handling a small publish.
//
// Go has no call that detaches a socket, so detach keeps a duplicate and closes the original.
type descriptor struct {
	mu     sync.Mutex
	fd     int    // changed only by the Poller, under its own lock too
	handle handle // nil while the socket is detached
	users  int    // calls of use in progress
	reads  int    // by the Poller since the last call of use
	closed bool

	hasWriteDeadline bool // the handle holds it, and so must be kept
}

// use attaches the socket, and runs a call that may block.
func (d *descriptor) use(call func(handle) error) error {
	d.mu.Lock()
	if d.handle == nil {
		d.handle = os.NewFile(uintptr(d.fd), "tcp") // unlike net.FileConn, this needs no free descriptor
	}
	h := d.handle
	d.users, d.reads = d.users+1, 0
	d.mu.Unlock()

	err := call(h)

	d.mu.Lock()
	d.users--
	d.mu.Unlock()
	return asNetError(err)
}

// asNetError converts the error of an *os.File to the one that a *net.TCPConn would return.
func asNetError(err error) error {
	e, ok := errors.AsType[*os.PathError](err)
	switch {
	case !ok:
		return err
	case errors.Is(e.Err, os.ErrClosed):
		return &net.OpError{Op: e.Op, Net: "tcp", Err: net.ErrClosed}
	}
	return &net.OpError{Op: e.Op, Net: "tcp", Err: e.Err}
}

// detachIfBusy counts a read by the Poller, and may detach the socket. It then calls move while
// both descriptors are open. The socket stays attached if that fails, or if no descriptor is free.
func (d *descriptor) detachIfBusy(move func(from, to int) error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.reads++; d.handle == nil || d.reads < detachAfter || d.users > 0 || d.hasWriteDeadline {
		return
	}
	d.reads = 0
	const lowest = 3 // a failed write to an *os.File with a lower number raises SIGPIPE
	fd, err := unix.FcntlInt(uintptr(d.fd), unix.F_DUPFD_CLOEXEC, lowest)
	if err != nil {
		return
	}
	if move(d.fd, fd) != nil {
		_ = unix.Close(fd) // the original keeps the socket open
		return
	}
	_ = d.handle.Close() // the duplicate keeps the socket open
	d.fd, d.handle = fd, nil
}

func (d *descriptor) setWriteDeadline(t time.Time) error {
	return d.use(func(h handle) error {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.hasWriteDeadline = !t.IsZero()
		return h.SetWriteDeadline(t)
	})
}

func (d *descriptor) close() error {
	d.mu.Lock()
	d.closed = true
	d.mu.Unlock()
	return d.use(handle.Close)
}

// control runs a system call that does not block, without attaching the socket.
func (d *descriptor) control(call func(fd uintptr)) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return net.ErrClosed
	}
	call(uintptr(d.fd))
	return nil
}
