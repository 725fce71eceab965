package poll

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Conn is a TCP connection that its reader can lend to a Poller. Closing it, or setting a read
// deadline, ends the loan, so these calls affect Lend as they would a blocked Read.
type Conn struct {
	sock          descriptor
	local, remote net.Addr
	poller        *Poller

	// These fields belong to the Poller during a loan, and otherwise to the reader.
	unread  []byte // input that was read from the socket, but not consumed
	failure error  // the error that ended the input, including io.EOF

	// The remaining fields are guarded by poller.mu.
	consume     func([]byte) (goOn bool) // not nil during a loan
	returned    func()                   // called when the loan ends
	hasDeadline bool
	closed      bool
}

// Lend lets a Poller read sock, and blocks until that ends. The caller then continues with
// Read, which returns whatever the Poller has left. Lend returns at once if sock is neither a
// Conn nor a TLS on one, or cannot be polled now.
//
// The Poller passes the input to consume, on the goroutine that calls Wait. That function
// returns how many bytes it has used; the loan ends if any are left. It must not block, and
// must not call any method of a Conn.
func Lend(sock net.Conn, consume func(data []byte) int) {
	returned := make(chan struct{})
	if tryLoan(sock, consume, func() { close(returned) }) {
		<-returned
	}
}

// Leave is like Lend, but does not wait, so that the caller's goroutine can end. It reports whether a
// loan has begun. If so, resume runs on a new goroutine when the loan ends, and becomes the reader.
func Leave(sock net.Conn, consume func(data []byte) int, resume func()) (lent bool) {
	return tryLoan(sock, consume, func() { go resume() })
}

// lender is a Conn, a TLS, or a type that embeds one of them.
type lender interface {
	lend(consume func([]byte) int, returned func()) bool
}

func tryLoan(sock net.Conn, consume func([]byte) int, returned func()) bool {
	c, ok := sock.(lender)
	return ok && c.lend(consume, returned)
}

func (c *Conn) lend(consume func([]byte) int, returned func()) bool {
	return c.beginLoan(returned, func(data []byte) bool {
		c.unread = append([]byte(nil), data[consume(data):]...)
		return len(c.unread) == 0
	})
}

// Recall ends the current loan of sock, if it has one.
func Recall(sock net.Conn) {
	if c, ok := sock.(*Conn); ok {
		c.recall(func() {})
	}
}

// beginLoan starts a loan that lasts until consume returns false, or the socket is recalled.
func (c *Conn) beginLoan(returned func(), consume func([]byte) bool) bool {
	p := c.poller
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.loans == nil || c.closed || c.hasDeadline || len(c.unread) > 0 || c.failure != nil || p.set.add(c.sock.fd) != nil {
		return false
	}
	p.loans[c.sock.fd], c.consume, c.returned = c, consume, returned
	return true
}

// endLoan returns the socket to its reader. The caller holds poller.mu.
func (c *Conn) endLoan() {
	if c.consume != nil {
		c.poller.set.remove(c.sock.fd)
		delete(c.poller.loans, c.sock.fd)
		c.consume = nil
		c.returned()
	}
}

// recall ends the current loan, and makes a change before the next loan can begin.
func (c *Conn) recall(change func()) {
	c.poller.mu.Lock()
	defer c.poller.mu.Unlock()
	change()
	c.endLoan()
}

// Read first returns what the last loan has left, and then reads from the socket.
func (c *Conn) Read(p []byte) (n int, err error) {
	if len(c.unread) > 0 {
		n = copy(p, c.unread)
		if c.unread = c.unread[n:]; len(c.unread) == 0 {
			c.unread = nil
		}
		return n, nil
	}
	if c.failure != nil {
		return 0, c.failure
	}
	err = c.sock.use(func(h handle) error { n, err = h.Read(p); return err })
	return n, err
}

func (c *Conn) Write(p []byte) (n int, err error) {
	err = c.sock.use(func(h handle) error { n, err = h.Write(p); return err })
	return n, err
}

// WriteBuffers is like buffers.WriteTo(w), which gathers them into one system call only for the
// types of package net.
func WriteBuffers(w io.Writer, buffers net.Buffers) (n int64, err error) {
	c, ok := w.(*Conn)
	if !ok {
		return buffers.WriteTo(w)
	}
	err = c.sock.use(func(h handle) error {
		n = writeGathered(h, &buffers)
		rest, err := buffers.WriteTo(h)
		n += rest
		return err
	})
	return n, err
}

// WriteWithoutWaiting writes as much of buffers as w accepts at once, and modifies them. That is nothing
// unless w is a Conn. It leaves errors to the next write.
func WriteWithoutWaiting(w io.Writer, buffers net.Buffers) (n int64) {
	if c, ok := w.(*Conn); ok {
		_ = c.sock.use(func(h handle) error {
			n = writeGathered(h, &buffers)
			return nil
		})
	}
	return n
}

// writeGathered writes as much as the socket accepts without blocking, and removes that from buffers. It
// leaves errors to the write of the rest.
func writeGathered(h handle, buffers *net.Buffers) (n int64) {
	socket, ok := h.(syscall.Conn)
	if !ok {
		return 0
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0
	}
	_ = raw.Write(func(fd uintptr) bool {
		sent, _ := unix.SendmsgBuffers(int(fd), *buffers, nil, nil, 0)
		n = int64(max(0, sent))
		return true
	})
	for left := int(n); left > 0; {
		first := &(*buffers)[0]
		written := min(left, len(*first))
		*first, left = (*first)[written:], left-written
		if len(*first) == 0 {
			*buffers = (*buffers)[1:]
		}
	}
	return n
}

// Control runs a system call on the socket. The call must not block.
func (c *Conn) Control(call func(fd uintptr)) error { return c.sock.control(call) }

// CloseWrite shuts down the sending side of the connection.
func (c *Conn) CloseWrite() error {
	var failed error
	err := c.Control(func(fd uintptr) { failed = syscall.Shutdown(int(fd), syscall.SHUT_WR) })
	return errors.Join(err, os.NewSyscallError("shutdown", failed))
}

// LocalAddr returns the address of this end.
func (c *Conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr returns the address of the other end.
func (c *Conn) RemoteAddr() net.Addr { return c.remote }

// SetKeepAliveConfig is like the method of net.TCPConn. Call it before the first loan.
func (c *Conn) SetKeepAliveConfig(config net.KeepAliveConfig) error {
	return c.sock.use(func(h handle) error {
		if tcp, ok := h.(*net.TCPConn); ok {
			return tcp.SetKeepAliveConfig(config)
		}
		return errors.New("keepalive must be configured before a connection is polled")
	})
}

// Close ends the current loan and closes the connection.
func (c *Conn) Close() error {
	c.recall(func() { c.closed = true })
	return c.sock.close()
}

// SetReadDeadline ends the current loan. No loan begins while there is a read deadline.
func (c *Conn) SetReadDeadline(t time.Time) error {
	c.recall(func() { c.hasDeadline = !t.IsZero() })
	return c.sock.use(func(h handle) error { return h.SetReadDeadline(t) })
}

// SetWriteDeadline limits the current and later writes.
func (c *Conn) SetWriteDeadline(t time.Time) error { return c.sock.setWriteDeadline(t) }

// SetDeadline is SetReadDeadline and SetWriteDeadline together.
func (c *Conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}
