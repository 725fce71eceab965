package server

import (
	"bytes"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"pestle/broker/internal/poll"
	"pestle/broker/internal/queue"
	"pestle/broker/internal/socket"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
)

const (
	// A reader goroutine's buffer starts at minRead bytes and grows up to maxRead while
	// reads fill it. Idle connections use little memory, and busy ones make few system
	// calls.
	minRead = 4 << 10
	maxRead = 64 << 10

	// A client that fills a whole read is streaming, until a read has fewer than streamRead
	// bytes. The event loop does not poll such a client: it would never wait, and so keep the
	// CPU from the goroutines that read the journal and write to consumers.
	streamRead = 16 << 10

	// maxWrite is the size limit of a socket write that may block, in bytes. Small writes let the broker
	// see that a slow client is making progress, well within a heartbeat interval.
	maxWrite = 64 << 10
	// maxBurst is the size limit of a write that does not block.
	maxBurst = 512 << 10

	// keepOut is the largest output buffer kept for the next batch.
	keepOut = 64 << 10

	// writerLinger is the time without output after which a writer goroutine ends, or up to twice that.
	writerLinger = 250 * time.Millisecond

	// hangUpGrace limits how long a closing connection may take to send its last bytes, and
	// then how long the server keeps reading from the client. Closing with unread input
	// would reset the connection, and the client might never see the error frame that
	// explains the close.
	hangUpGrace = time.Second
)

// readBuffers holds the buffers of maxRead bytes that no reader goroutine uses.
var readBuffers = sync.Pool{New: func() any { return new([maxRead]byte) }}

// conn is one client connection. It has a reader and a writer goroutine only while the event loop
// cannot do their work, because the garbage collector scans every goroutine's stack in each cycle.
type conn struct {
	id   step.ConnID
	sock net.Conn
	mail *queue.Queue[message]

	segments  *segmentTimes
	input     *share
	held      atomic.Int64 // bytes received but not yet parsed
	announced atomic.Int64 // declared size of the incomplete command

	sentStream bool // a full read has ended the polling; it belongs to whoever reads

	access   *connAccess // nil without access control
	security *security
	upgrade  atomic.Pointer[pendingUpgrade] // set by the event loop, and taken by the reader goroutine
	layers   atomic.Pointer[layers]         // nil while the connection is plain TCP

	writerGone chan struct{} // closed once nothing more can be written
	writerRuns atomic.Bool   // a writer goroutine exists, or none is needed any more
	onGone     func()        // if not nil, it is called after gone is closed
	consumed   chan struct{} // signalled each time the event loop has processed a block of input
	gone       chan struct{} // closed once the reader has exited and the socket is closed
	lifecycle  lifecycle

	closing bool // the broker has decided to close the connection; accessed only by the event loop

	inline socket.Writer // non-blocking writer used by writeNow
	wake   chan struct{}

	mu      sync.Mutex
	out     output    // output that the writer goroutine has not taken yet
	since   time.Time // when the oldest unsent byte was queued
	writing bool      // the writer goroutine has unsent output
	last    bool      // close the connection after sending the queued output

	drained chan struct{} // if set, the writer goroutine closes it once it has sent all output
}

// lifecycle signals the event loop's shutdown to the connection goroutines.
type lifecycle struct {
	ended   <-chan struct{} // closed when the loop accepts no more messages
	aborted <-chan struct{} // closed on a fatal error; nothing more may be sent
}

func newConn(id step.ConnID, sock net.Conn, mail *queue.Queue[message], segments *segmentTimes, life lifecycle, input *budget) *conn {
	c := &conn{
		id: id, sock: sock, mail: mail, segments: segments, lifecycle: life,
		inline: socket.NewWriter(sock), consumed: make(chan struct{}, 1), gone: make(chan struct{}), wake: make(chan struct{}, 1),
		writerGone: make(chan struct{}),
	}
	c.input = input.share(c.dropSlow)
	return c
}

func (c *conn) post(ev step.Event) {
	ev.Conn = c.id
	c.mail.Put(message{event: ev, conn: c})
}

// read starts reading a new connection. It may return before the connection has ended.
func (c *conn) read() { c.readFrom(c.sock, false) }

// readFrom passes input to the loop one block at a time, and waits until each block has been
// processed. A client that sends too fast is slowed by TCP backpressure. It returns when the input
// has ended, or the event loop polls the socket. If resumed is set, that has just stopped.
func (c *conn) readFrom(source net.Conn, resumed bool) {
	var block readBuffer
	defer block.release()
	if c.sentStream || c.held.Load() > smallInput {
		block.grow()
	}
	c.sentStream = false
	for streaming := resumed; ; {
		c.reserve()
		if polled := source; !c.input.counts && !streaming && poll.Leave(polled, c.forwardPolled, func() { c.readFrom(polled, true) }) {
			return
		}
		data, err := block.read(source)
		if c.upgrade.Load() != nil {
			if source, err = c.switchLayers(bytes.Clone(data)); err == nil {
				streaming = false
				continue
			}
			data = nil
		}
		if c.input.recordRead(len(data)) && len(data) > 0 {
			c.forward(data)
		}
		if err != nil {
			c.endInput()
			return
		}
		streaming = len(data) >= streamRead
		if len(data) == minRead {
			block.grow()
		}
	}
}

// readBuffer is the buffer of a reader goroutine. The zero value is ready to use.
type readBuffer struct {
	small []byte
	large *[maxRead]byte // nil before grow
}

func (b *readBuffer) read(source net.Conn) ([]byte, error) {
	if b.large != nil {
		n, err := source.Read(b.large[:])
		return b.large[:n], err
	}
	if b.small == nil {
		b.small = make([]byte, minRead)
	}
	n, err := source.Read(b.small)
	return b.small[:n], err
}

func (b *readBuffer) grow() {
	if b.large == nil {
		b.large = readBuffers.Get().(*[maxRead]byte)
	}
}

func (b *readBuffer) release() {
	if b.large != nil {
		readBuffers.Put(b.large)
	}
}

// endInput closes the connection after its input has ended.
func (c *conn) endInput() {
	c.post(step.Event{Kind: step.EvClosed})
	c.input.end()
	c.sock.Close()
	close(c.gone)
	if c.onGone != nil {
		c.onGone()
	}
}

// setUnparsed records the size of the incomplete command. The event loop calls it before it lets
// the reader goroutine continue.
func (c *conn) setUnparsed(held, announced int64) {
	c.announced.Store(announced)
	c.held.Store(held)
}

// reserve waits until the memory budget has room for the incomplete command.
func (c *conn) reserve() { c.input.reserve(c.held.Load(), c.announced.Load()) }

// forwardPolled queues input that the event loop has read itself. It leaves a stream to
// the reader goroutine.
func (c *conn) forwardPolled(data []byte) int {
	if len(data) == poll.ReadSize {
		c.sentStream = true
		return 0
	}
	c.mail.Put(message{event: step.Event{Kind: step.EvData, Conn: c.id, Data: data}, conn: c, arrived: time.Now(), polled: true})
	return len(data)
}

// dropSlow closes a connection whose client is sending a command too slowly.
func (c *conn) dropSlow() { c.post(step.Event{Kind: step.EvRefused, Text: tooSlow}) }

// forward passes data to the loop and waits until it has been processed. If the loop has
// stopped, the data is discarded, and the reader continues only to detect the end of the
// connection.
func (c *conn) forward(data []byte) {
	select {
	case <-c.lifecycle.ended:
		return
	default:
	}
	c.mail.Put(message{event: step.Event{Kind: step.EvData, Conn: c.id, Data: data}, conn: c, arrived: time.Now()})
	select {
	case <-c.consumed:
	case <-c.lifecycle.ended:
	}
}

// Release signals the reader goroutine that the event loop has processed the input it read.
func (c *conn) Release() { c.consumed <- struct{}{} }

// write is the writer goroutine. It sends the queued output in chunks, and reports each
// chunk to the event loop.
func (c *conn) write() {
	if idle := c.writeUntilIdle(); !idle {
		close(c.writerGone)
	}
}

// writeUntilIdle reports true if the next flush must start a new writer goroutine.
func (c *conn) writeUntilIdle() (idle bool) {
	linger := time.NewTicker(writerLinger)
	defer linger.Stop()
	var spare []byte
	for wrote := false; ; {
		select {
		case <-c.wake:
			wrote = true
		case <-linger.C:
			if !wrote && c.retireWriter() {
				return true
			}
			wrote = false
			continue
		case <-c.gone:
			return false
		case <-c.lifecycle.aborted:
			c.sock.Close()
			return false
		}
		out, since, last := c.take(spare)
		if spare = out.tail; cap(spare) > keepOut {
			spare = nil
		}
		for !out.empty() {
			n, err := out.writeSome(c.destination())
			if n > 0 {
				c.post(step.Event{Kind: step.EvSent, N: int(n)})
			}
			if err != nil {
				c.sock.Close() // the reader goroutine then reports EvClosed
				return false
			}
			datadir.Took(c.segments.reply, since)
		}
		c.markWritten()
		if last {
			c.hangUp()
			return false
		}
	}
}

// retireWriter reports whether the writer goroutine may end. A flush may come at any moment.
func (c *conn) retireWriter() bool {
	c.writerRuns.Store(false)
	return len(c.wake) == 0 || !c.writerRuns.CompareAndSwap(false, true)
}

// hangUp half-closes the connection after its last bytes were sent, and reports EvClosed to
// the core. The reader continues until the client closes its side or hangUpGrace has
// passed.
func (c *conn) hangUp() {
	c.post(step.Event{Kind: step.EvClosed})
	c.closeLayers()
	half, ok := c.sock.(interface{ CloseWrite() error }) // implemented by TCP connections
	if !ok || half.CloseWrite() != nil || c.sock.SetReadDeadline(time.Now().Add(hangUpGrace)) != nil {
		c.sock.Close()
	}
}

func (c *conn) take(spare []byte) (out output, since time.Time, last bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	out, c.out = c.out, output{tail: spare[:0]}
	c.writing = !out.empty()
	return out, c.since, c.last
}

// markWritten records that the writer goroutine has sent all the output it took.
func (c *conn) markWritten() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.writing = false
	if c.drained != nil && c.out.empty() {
		close(c.drained)
		c.drained = nil
	}
}

// send queues data, which was produced at the given time. The data is sent by the next
// flush or writeNow. Shared data is not copied; see step.Effect.
func (c *conn) send(data []byte, shared bool, given time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.out.empty() {
		c.since = given
	}
	c.out.add(data, shared)
}

// writeNow writes as much queued output as the socket accepts without blocking, and returns
// the number of bytes written. It wakes the writer goroutine only if work remains.
func (c *conn) writeNow() (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if tail := c.out.tail; !c.writing && !c.last && len(c.out.front) == 0 && len(tail) <= maxWrite {
		if n = c.inline.Write(tail); n > 0 {
			datadir.Took(c.segments.reply, c.since)
		}
		c.out.tail = tail[:copy(tail, tail[n:])]
	}
	if !c.out.empty() || c.last {
		c.flush()
	}
	return n
}

// flush wakes or starts the writer goroutine, which sends the queued output.
func (c *conn) flush() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
	if c.writerRuns.CompareAndSwap(false, true) {
		go c.write()
	}
}

// finish closes the connection once the queued output has been sent. It waits at most
// hangUpGrace for a client that does not read.
func (c *conn) finish() {
	c.mu.Lock()
	c.last = true
	c.mu.Unlock()
	if c.sock.SetWriteDeadline(time.Now().Add(hangUpGrace)) != nil {
		c.sock.Close()
	}
	c.flush()
}
