package poll

import (
	"net"
	"time"
)

// Conn is a TCP connection that its reader can lend to a Poller. Closing it, or setting a read
// deadline, ends the loan, so these calls affect Lend as they would a blocked Read.
type Conn struct {
	*net.TCPConn
	poller   *Poller
	fd       int           // valid until closed is set
	returned chan struct{} // receives a token when a loan ends

	// These fields belong to the Poller during a loan, and otherwise to the reader.
	unread  []byte // input that was read from the socket, but not consumed
	failure error  // the error that ended the input, including io.EOF

	// The remaining fields are guarded by poller.mu.
	consume     func([]byte) int // not nil during a loan
	hasDeadline bool
	closed      bool
}

// Lend lets a Poller read sock, and blocks until that ends. The caller then continues with
// Read, which returns whatever the Poller has left. Lend returns at once if sock is not a Conn
// or cannot be polled now.
//
// The Poller passes the input to consume, on the goroutine that calls Wait. That function
// returns how many bytes it has used; the loan ends if any are left. It must not block, and
// must not call any method of a Conn.
func Lend(sock net.Conn, consume func(data []byte) int) {
	if c, ok := sock.(*Conn); ok && c.beginLoan(consume) {
		<-c.returned
	}
}

// Recall ends the current loan of sock, if it has one.
func Recall(sock net.Conn) {
	if c, ok := sock.(*Conn); ok {
		c.recall(func() {})
	}
}

func (c *Conn) beginLoan(consume func([]byte) int) bool {
	p := c.poller
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.loans == nil || c.closed || c.hasDeadline || len(c.unread) > 0 || c.failure != nil || p.set.add(c.fd) != nil {
		return false
	}
	p.loans[c.fd], c.consume = c, consume
	return true
}

// endLoan returns the socket to its reader. The caller holds poller.mu.
func (c *Conn) endLoan() {
	if c.consume != nil {
		c.poller.set.remove(c.fd)
		delete(c.poller.loans, c.fd)
		c.consume = nil
		c.returned <- struct{}{}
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
func (c *Conn) Read(p []byte) (int, error) {
	if len(c.unread) > 0 {
		n := copy(p, c.unread)
		if c.unread = c.unread[n:]; len(c.unread) == 0 {
			c.unread = nil
		}
		return n, nil
	}
	if c.failure != nil {
		return 0, c.failure
	}
	return c.TCPConn.Read(p)
}

// Close ends the current loan and closes the connection.
func (c *Conn) Close() error {
	c.recall(func() { c.closed = true })
	return c.TCPConn.Close()
}

// SetReadDeadline ends the current loan. No loan begins while there is a read deadline.
func (c *Conn) SetReadDeadline(t time.Time) error {
	c.recall(func() { c.hasDeadline = !t.IsZero() })
	return c.TCPConn.SetReadDeadline(t)
}

// SetDeadline is SetReadDeadline and SetWriteDeadline together.
func (c *Conn) SetDeadline(t time.Time) error {
	c.recall(func() { c.hasDeadline = !t.IsZero() })
	return c.TCPConn.SetDeadline(t)
}
