// Package poll lets one goroutine, an event loop, wait for many sockets and read them itself.
// That is cheaper than waking a goroutine for each socket, which then has to wake the loop.
//
// Each connection still has a reader. It lends the socket to the Poller for as long as the input
// needs no special care, and a goroutine takes over again for everything else:
// errors, deadlines, backpressure and handshakes. A reader that never lends is just as correct, which
// is how systems other than Linux work.
package poll

import (
	"net"
	"runtime"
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

	// blockAfter is the number of waits in a row that input must end before Wait blocks its
	// thread. The kernel then wakes that thread directly, and the Go scheduler stays out of it.
	// Parking is faster if other goroutines provide the work, as with compression or a slow disk.
	blockAfter = 4

	// yieldEvery limits how long Wait keeps its thread. After 10 ms the Go runtime would preempt
	// it, and then check on it every 20 µs.
	yieldEvery = 5 * time.Millisecond
)

// Poller reads the sockets that are lent to it. A nil Poller accepts no sockets.
type Poller struct {
	set     *readySet
	buffer  []byte
	parked  atomic.Bool // Wait may be in set.park
	blocked atomic.Bool // Wait may be in set.block

	mayBlock bool      // other goroutines have another processor to run on
	streak   int       // waits in a row that input has ended, up to blockAfter
	yielded  time.Time // when Wait last gave up its thread while it blocks; zero after parking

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
	return &Poller{set: set, buffer: make([]byte, bufferSize), loans: map[int]*Conn{}, mayBlock: runtime.GOMAXPROCS(0) > 1}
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
	waits := limit > 0 && idle() && !p.set.pending()
	busy := p.mayBlock && p.streak == blockAfter
	if busy {
		p.keepThread()
	}
	switch {
	case p.set.pending(): // the kernel would report the same busy sockets ahead of these again
	case !waits:
		p.set.collect(0)
	case busy:
		p.block(limit, idle)
	default:
		p.park(limit, idle)
	}
	free := p.buffer
	for len(free) >= ReadSize && p.set.pending() {
		free = free[p.read(p.set.next(), free[:ReadSize:ReadSize]):]
	}
	if len(free) < len(p.buffer) {
		p.streak = min(p.streak+1, blockAfter)
	} else if waits {
		p.streak = 0
	}
}

// keepThread prepares for waits that do not involve the Go scheduler.
func (p *Poller) keepThread() {
	p.set.connect(false)
	if now := time.Now(); now.Sub(p.yielded) >= yieldEvery {
		p.yielded = now
		runtime.Gosched() // also starts a thread to serve Go's network poller, if this one did
	}
}

func (p *Poller) block(limit time.Duration, idle func() bool) {
	if p.blocked.Store(true); idle() {
		p.set.block(min(limit, yieldEvery))
	}
	p.blocked.Store(false)
}

func (p *Poller) park(limit time.Duration, idle func() bool) {
	p.yielded = time.Time{}
	if p.prepareToPark(limit); idle() {
		p.set.park()
	}
	p.parked.Store(false)
}

// prepareToPark makes sure that the next wait ends within limit. An earlier deadline is kept,
// because changing a timer can wake another thread.
func (p *Poller) prepareToPark(limit time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if until := now.Add(limit); !p.deadline.After(now) || p.deadline.Sub(until) > deadlineSlack {
		p.deadline = until
		p.set.setDeadline(until)
	}
	p.parked.Store(true)
}

// deadlineSlack is how much later than requested Wait may return. Go's timers are no more
// precise than that.
const deadlineSlack = 100 * time.Microsecond

// Interrupt ends a blocked Wait. It is safe to call from any goroutine.
func (p *Poller) Interrupt() {
	if p.blocked.CompareAndSwap(true, false) {
		p.mu.Lock() // Close must not release the descriptor meanwhile
		defer p.mu.Unlock()
		p.set.ring()
	} else if p.parked.CompareAndSwap(true, false) {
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
	if c == nil { // it is the bell, or was recalled in the meantime
		return 0
	}
	n, err := readNow(fd, buffer)
	if err != nil {
		c.failure = err
		c.endLoan()
		return 0
	}
	if n > 0 {
		if !c.consume(buffer[:n:n]) {
			c.endLoan()
		} else {
			c.sock.detachIfBusy(p.move)
		}
	}
	return n
}

// move continues a loan with another descriptor of the same socket. The caller holds p.mu.
func (p *Poller) move(from, to int) error {
	if err := p.set.add(to); err != nil {
		return err
	}
	p.set.remove(from)
	p.loans[to] = p.loans[from]
	delete(p.loans, from)
	return nil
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
	c := &Conn{sock: descriptor{handle: tcp}, local: tcp.LocalAddr(), remote: tcp.RemoteAddr(), poller: p}
	if raw.Control(func(fd uintptr) { c.sock.fd = int(fd) }) != nil {
		return sock
	}
	return c
}
