package peer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"pestle/broker/internal/socket"
)

const (
	// The reconnect delay doubles from minPause to maxPause. It is reset after a connection
	// that lasted longer than maxPause.
	minPause = 20 * time.Millisecond
	maxPause = 500 * time.Millisecond

	// A connection is closed if a write of up to maxWrite bytes takes longer than
	// writeTimeout. By then the queued frames are stale.
	maxWrite     = 1 << 20
	writeTimeout = 5 * time.Second

	// closeGrace is the time limit for sending the remaining frames when a link closes.
	closeGrace = time.Second

	// maxInlineWrite is the largest write, in bytes, that bypasses the writer goroutine. Up
	// to this size, writing costs no more than waking the goroutine.
	maxInlineWrite = 64 << 10

	// keepOut is the largest buffer kept for the next frames, in bytes.
	keepOut = 1 << 20
)

// link sends frames to one peer, and reconnects when the connection breaks.
type link struct {
	node     uint64
	address  string
	self     uint64
	limits   limits
	log      *slog.Logger
	counts   *counters
	tls      *TLS
	refusals *refusals
	ctx      context.Context // cancelled when the link closes
	cancel   context.CancelFunc

	reached func(node uint64, address string) // see Config.Reached
	working string                            // address of the last successful connection; used only by the writer goroutine

	lookup    func(ctx context.Context, host string) ([]string, error)
	names     map[string]*hostName
	reachable chan struct{} // receives a token when the peer connects to this node

	mu        sync.Mutex
	others    []string      // fallback addresses of the peer
	out       []byte        // queued frames that the writer goroutine has not taken yet
	frames    int           // number of frames in l.out
	begun     int           // bytes at the start of l.out that writeNow has already sent
	pending   int           // unsent bytes, whether queued or held by the writer goroutine
	suspended bool          // waiting to reconnect; new frames are dropped
	writing   bool          // the writer goroutine has unsent frames
	inline    socket.Writer // non-blocking writer for the current connection
	state     Protection    // of the current connection
	wake      chan struct{}
}

// newLink returns a link that is idle until run is called. The caller holds t.mu.
func newLink(t *Transport, node uint64, address string) *link {
	ctx, cancel := context.WithCancel(t.ctx)
	return &link{
		node: node, address: address, self: t.cfg.Node, limits: t.limits, reached: t.cfg.Reached,
		log: t.cfg.Log.With("peer", node, "address", address), counts: t.count(node), tls: t.cfg.TLS, refusals: &t.refusals,
		ctx: ctx, cancel: cancel, state: Down, wake: make(chan struct{}, 1),
		lookup: net.DefaultResolver.LookupHost, names: map[string]*hostName{}, reachable: make(chan struct{}, 1),
	}
}

// queue appends a frame to the send queue. It drops the frame if the queue is full or the
// link is waiting to reconnect.
func (l *link) queue(frame []byte, others ...string) {
	size := headerSize + len(frame)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.others = others
	if l.suspended || l.pending+size > l.limits.queue {
		l.counts.droppedFrames.Add(1)
		return
	}
	l.grow(len(l.out) + size)
	l.out = appendFrame(l.out, frame)
	l.frames++
	l.pending += size
}

// grow moves a large queue to a buffer with room for size bytes. The caller holds l.mu.
func (l *link) grow(size int) {
	if size <= cap(l.out) || size < minPooled {
		return
	}
	old := l.out
	l.out = append(takeBuffer(max(size, min(2*size, l.limits.queue))), old...) // append would grow in small steps, and copy the queue each time
	returnBuffer(old)
}

// flush wakes the writer goroutine to send the queued frames.
func (l *link) flush() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// run is the writer goroutine. It connects, or reconnects, whenever there are frames to
// send, until the link closes.
func (l *link) run() {
	defer l.suspend()
	pause, warned := minPause, false
	for {
		select {
		case <-l.wake:
		case <-l.ctx.Done():
			return
		}
		sock, err := l.open()
		if err == nil {
			l.log.Info("connected to peer", "via", l.working, "link", string(protectionOf(sock)))
			warned = false
			l.flush() // send the frames that were queued before and while connecting
			began := time.Now()
			err = l.sendFrames(sock)
			if time.Since(began) > maxPause {
				pause = minPause
			}
		}
		if l.ctx.Err() != nil {
			return
		}
		if !warned { // log once per outage, not once per attempt
			l.log.Warn("peer is unreachable; dropping its frames until it reconnects", "error", err)
			warned = true
		}
		l.suspend()
		select {
		case <-time.After(pause):
		case <-l.reachable:
		case <-l.ctx.Done():
			return
		}
		l.resume()
		pause = min(2*pause, maxPause)
	}
}

// open connects to the peer at the first of its addresses that works, starting with the one
// that worked last. The handshake fails if another node listens at an address.
func (l *link) open() (net.Conn, error) {
	l.mu.Lock()
	addresses := append([]string{l.address}, l.others...)
	l.mu.Unlock()
	if i := slices.Index(addresses, l.working); i > 0 {
		addresses[0], addresses[i] = addresses[i], addresses[0]
	}
	var failures []error
	for _, address := range addresses {
		sock, err := l.dial(address)
		if err == nil {
			if l.working = address; l.reached != nil {
				l.reached(l.node, address)
			}
			return sock, nil
		}
		failures = append(failures, err)
	}
	return nil, errors.Join(failures...)
}

// dial connects to the peer at one address and completes the handshake.
func (l *link) dial(address string) (net.Conn, error) {
	raw, err := l.connect(address)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(l.ctx, func() { raw.Close() })()
	sock, err := l.secure(raw, address)
	if err == nil {
		err = l.handshake(sock)
	}
	if err != nil {
		raw.Close()
		if why := asRefusal(err); why != nil {
			l.refusals.report(l.log, address, why)
		}
		return nil, err
	}
	l.counts.connects.Add(1)
	return sock, nil
}

// secure starts TLS on sock if this node dials with TLS. It never falls back to plaintext,
// because anyone on the network could provoke that.
func (l *link) secure(sock net.Conn, address string) (net.Conn, error) {
	if mode := l.tls.Mode(); mode != Dial && mode != Require {
		return sock, nil
	}
	if err := sock.SetDeadline(time.Now().Add(l.limits.open)); err != nil {
		return nil, err
	}
	c, err := l.tls.client(sock, address, l.node)
	switch {
	case errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET):
		return nil, fmt.Errorf("the peer closed the connection in the TLS handshake, so it may lack --peer-tls-cert; use --peer-tls-mode accept until every node has a certificate: %w", err)
	case err != nil:
		return nil, fmt.Errorf("TLS handshake: %w", err)
	}
	return c, nil
}

// handshake introduces this node, and waits for the peer to accept it.
func (l *link) handshake(sock net.Conn) error {
	if err := sock.SetDeadline(time.Now().Add(l.limits.open)); err != nil {
		return err
	}
	if _, err := sock.Write(hello{from: l.self, to: l.node}.bytes()); err != nil {
		return err
	}
	var answer [1]byte
	if _, err := io.ReadFull(sock, answer[:]); err != nil {
		return fmt.Errorf("the peer rejected the handshake (see its log for the reason): %w", err)
	}
	if answer[0] != welcome {
		return fmt.Errorf("handshake response is %d instead of %d: this is not a Pestle peer address", answer[0], welcome)
	}
	return sock.SetDeadline(time.Time{})
}

// sendFrames sends queued frames until the link closes or the connection breaks. It returns
// the connection's error, if any.
func (l *link) sendFrames(sock net.Conn) error {
	defer context.AfterFunc(l.ctx, func() {
		time.AfterFunc(closeGrace, func() { sock.Close() })
	})()
	var watch sync.WaitGroup
	defer watch.Wait()
	defer sock.Close()
	gone := make(chan error, 1)
	watch.Go(func() { // the peer sends nothing, so the read returns only when the connection ends
		_, err := sock.Read(make([]byte, 1))
		if err == nil || errors.Is(err, io.EOF) {
			err = errors.New("the peer closed the connection")
		}
		sock.Close()
		gone <- err
	})
	defer watchCertificate(sock, l.limits.verify, l.log)()
	l.setConnection(sock)
	defer l.setConnection(nil)
	var spare []byte
	for {
		closing := false
		select {
		case <-l.wake:
		case err := <-gone:
			return err
		case <-l.reachable:
			if abandon(rawSocket(sock)) {
				return errors.New("the connection has stalled, although the peer has reconnected")
			}
		case <-l.ctx.Done():
			closing = true
		}
		out, begun, frames := l.take(spare)
		if err := l.write(sock, out, begun, frames); err != nil || closing {
			return err
		}
		if spare = out; cap(spare) > keepOut {
			returnBuffer(out)
			spare = nil
		}
	}
}

// writeNow writes the queued frames without blocking, and reports whether all were sent.
// The remainder, which may start in mid-frame, is left for the writer goroutine.
func (l *link) writeNow() (all bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.writing || l.begun > 0 || len(l.out) > maxInlineWrite {
		return false
	}
	n := l.inline.Write(l.out)
	l.pending -= n
	if n < len(l.out) {
		l.begun = n
		return false
	}
	l.counts.sentBytes.Add(uint64(n))
	l.counts.sentFrames.Add(uint64(l.frames))
	l.out, l.frames = l.out[:0], 0
	return true
}

// setConnection records the link's current connection, or nil if it has none.
func (l *link) setConnection(sock net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.inline, l.writing, l.state = socket.NewWriter(sock), false, protectionOf(sock)
}

func (l *link) protection() Protection {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state
}

// take removes the queued frames for the writer goroutine. It also returns how many of
// their leading bytes have already been sent, and the number of frames.
func (l *link) take(spare []byte) (out []byte, begun, frames int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	out, begun, frames = l.out, l.begun, l.frames
	l.out, l.begun, l.frames = spare[:0], 0, 0
	l.writing = len(out) > 0
	return out, begun, frames
}

// write sends out[begun:] in chunks, each with its own write deadline, and updates the
// counters.
func (l *link) write(sock net.Conn, out []byte, begun, frames int) (err error) {
	sent := begun
	for piece := range slices.Chunk(out[begun:], maxWrite) {
		if err = sock.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
			break
		}
		var n int
		n, err = sock.Write(piece)
		sent += n
		l.freeQueue(n)
		if err != nil {
			break
		}
	}
	if err != nil {
		whole := framesIn(out, sent)
		l.counts.droppedFrames.Add(uint64(frames - whole))
		frames = whole
		l.freeQueue(len(out) - sent)
	}
	l.counts.sentBytes.Add(uint64(sent))
	l.counts.sentFrames.Add(uint64(frames))
	if err == nil { // after an error, l.writing stays true, because the stream may have broken in mid-frame
		l.mu.Lock()
		l.writing = false
		l.mu.Unlock()
	}
	return err
}

// freeQueue releases n bytes of the send queue's capacity.
func (l *link) freeQueue(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending -= n
}

// suspend drops the queued frames, and all new frames until resume is called.
func (l *link) suspend() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.counts.droppedFrames.Add(uint64(l.frames))
	l.pending -= len(l.out) - l.begun
	l.out, l.begun, l.frames, l.suspended = nil, 0, 0, true
}

func (l *link) resume() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.suspended = false
}
