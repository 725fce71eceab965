// Package poll lets one goroutine, an event loop, wait for many sockets and read them itself.
// That is cheaper than waking a goroutine for each socket, which then has to wake the loop.
//
// Each connection still has a reader goroutine. That goroutine lends the socket to the Poller
// for as long as the input needs no special care, and takes over again for everything else:
// errors, deadlines, backpressure and TLS. A reader that never lends is just as correct, which
// is how systems other than Linux work.
package poll

import (
	"bytes"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// bufferSize limits the bytes that one call of Wait reads from all sockets together. The
	// sockets that are left over come first in the next call.
	bufferSize = 1 << 20

	// ReadSize limits the bytes that one call of Wait reads from one socket.
	ReadSize = 64 << 10
)

// Poller reads the sockets that are lent to it. A nil Poller accepts no sockets.
type Poller struct {
	set     *readySet
	buffer  []byte
	waiting atomic.Bool // Wait may be blocked

	mu       sync.Mutex
	loans    map[int]*Conn // by file descriptor; nil once the Poller is closed
	deadline time.Time     // of set
}

// New returns a Poller, or nil if the operating system cannot provide one.
func New() *Poller {
	set, err := newReadySet()
	if err != nil {
		return nil
	}
	return &Poller{set: set, buffer: make([]byte, bufferSize), loans: map[int]*Conn{}}
}

// Close returns all sockets to their readers, and accepts no more. It must not run concurrently
// with Wait.
func (p *Poller) Close() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.loans {
		c.endLoan()
	}
	p.loans = nil
	p.set.close()
}

// Wait blocks until a socket has input, the given time has passed or Interrupt is called, and
// then passes all available input to the sockets' consumers. It may also return early. The
// input remains valid until the next call.
//
// Wait does not block if idle returns false. It calls idle late enough that work which is
// added before a call of Interrupt is never missed.
func (p *Poller) Wait(limit time.Duration, idle func() bool) {
	block := limit > 0 && idle()
	if block {
		p.prepareToBlock(limit)
		block = idle()
	}
	p.set.wait(block)
	p.waiting.Store(false)
	for free := p.buffer; len(free) >= ReadSize; {
		fd, ok := p.set.next()
		if !ok {
			return
		}
		free = free[p.read(fd, free[:ReadSize:ReadSize]):]
	}
}

// prepareToBlock makes sure that the next wait ends within limit. An earlier deadline is kept,
// because changing a timer can wake another thread.
func (p *Poller) prepareToBlock(limit time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if until := now.Add(limit); !p.deadline.After(now) || p.deadline.Sub(until) > deadlineSlack {
		p.deadline = until
		p.set.setDeadline(until)
	}
	p.waiting.Store(true)
}

// deadlineSlack is how much later than requested Wait may return. Go's timers are no more
// precise than that.
const deadlineSlack = 100 * time.Microsecond

// Interrupt ends a blocked Wait. It is safe to call from any goroutine.
func (p *Poller) Interrupt() {
	if p.waiting.CompareAndSwap(true, false) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.deadline = time.Unix(1, 0)
		p.set.setDeadline(p.deadline)
	}
}

// read passes one block of a socket's input to its consumer, and returns the number of bytes
// of buffer that it has used.
func (p *Poller) read(fd int, buffer []byte) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.loans[fd]
	if c == nil { // it was recalled in the meantime
		return 0
	}
	n, err := readNow(fd, buffer)
	if err != nil {
		c.failure = err
		c.endLoan()
		return 0
	}
	if n > 0 {
		if used := c.consume(buffer[:n:n]); used < n {
			c.unread = bytes.Clone(buffer[used:n])
			c.endLoan()
		}
	}
	return n
}

// Adopt returns a connection that can be lent to p. The caller must no longer use sock
// directly. Anything but a TCP connection is returned unchanged.
func (p *Poller) Adopt(sock net.Conn) net.Conn {
	tcp, ok := sock.(*net.TCPConn)
	if p == nil || !ok {
		return sock
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return sock
	}
	c := &Conn{TCPConn: tcp, poller: p, returned: make(chan struct{}, 1)}
	if raw.Control(func(fd uintptr) { c.fd = int(fd) }) != nil {
		return sock
	}
	return c
}
