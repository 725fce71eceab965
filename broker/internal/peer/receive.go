package peer

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"pestle/broker/internal/poll"
	"pestle/broker/internal/socket"
)

const (
	// acceptPause is the delay after a failed accept, which usually means that the process
	// is out of file descriptors.
	acceptPause = 100 * time.Millisecond

	// helloTimeout is the time limit for an incoming connection's handshake.
	helloTimeout = 5 * time.Second

	// maxHandshakes is the limit on incoming connections whose handshake is incomplete.
	maxHandshakes = 8

	// readSize is the size of a connection's read buffer, in bytes.
	readSize = 64 << 10
)

// Frame is a frame received from a peer.
type Frame struct {
	From   uint64 // node ID that the sender gave in its handshake
	Data   []byte // frame content, owned by the receiver
	window *window
	size   int // bytes of the window that the frame takes
}

// Release marks the frame as processed, which lets the connection deliver more frames. It
// must be called exactly once.
func (f *Frame) Release() { f.window.release(f.size) }

// Recycle lets a later frame use the memory of Data, to which nothing may refer any more.
// Calling it is optional.
func (f *Frame) Recycle() {
	returnBuffer(f.Data)
	f.Data = nil
}

// Serve starts accepting connections and delivering their frames in the background, until
// Close is called.
func (t *Transport) Serve() {
	if t.cfg.Listener != nil {
		t.workers.Go(t.accept)
	}
}

func (t *Transport) accept() {
	for {
		sock, err := t.cfg.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			t.cfg.Log.Error("cannot accept a peer connection", "error", err)
			select {
			case <-time.After(acceptPause):
				continue
			case <-t.ctx.Done():
				return
			}
		}
		sock = t.cfg.Poller.Adopt(sock)
		t.handshakes.Enter(sock)
		t.workers.Go(func() { t.receive(sock) })
	}
}

// receive serves one incoming connection until it closes.
func (t *Transport) receive(raw net.Conn) {
	defer context.AfterFunc(t.ctx, func() { raw.Close() })()
	defer raw.Close()
	address := raw.RemoteAddr().String()
	log := t.cfg.Log.With("from", address)
	sock, from, err := t.readHandshake(raw)
	t.handshakes.Leave(raw)
	if err != nil {
		if why := asRefusal(err); why != nil {
			t.refusals.report(log, address, why)
		} else if t.ctx.Err() == nil {
			t.refusals.count(BadHandshake)
			log.Warn("rejected a connection to the peer address", "reason", err)
		}
		return
	}
	log.Info("peer connected", "peer", from, "link", string(protectionOf(sock)))
	defer watchCertificate(sock, t.limits.verify, log)()
	in := &input{sock: sock, opened: time.Now()}
	defer t.supersede(from, in)() // register first: once the handshake is accepted, the peer may open a newer connection
	t.peerConnected(from)
	if err := socket.DetectDeadPeer(raw, t.limits.dead); err != nil {
		log.Warn("cannot set the timeout of a peer connection", "error", err)
	}
	if err = sendWelcome(sock); err == nil {
		err = t.deliver(from, in)
	}
	if why := asRefusal(err); why != nil {
		t.refusals.report(log, address, why)
	} else if t.ctx.Err() == nil {
		log.Info("peer disconnected", "peer", from, "reason", err)
	}
}

// readHandshake reads and validates the handshakes of an incoming connection. It returns the
// connection to read frames from, and the sender's node ID.
func (t *Transport) readHandshake(raw net.Conn) (sock net.Conn, from uint64, err error) {
	if err := raw.SetDeadline(time.Now().Add(helloTimeout)); err != nil {
		return nil, 0, err
	}
	first := make([]byte, 1)
	if _, err := io.ReadFull(raw, first); err != nil {
		return nil, 0, fmt.Errorf("incomplete handshake (0 of %d bytes): %w", helloSize, err)
	}
	var h hello
	if first[0] == recordHandshake {
		sock, h, err = t.readTLSHello(raw)
	} else {
		sock = raw
		h, err = t.readPlaintextHello(io.MultiReader(bytes.NewReader(first), raw))
	}
	if err != nil {
		return nil, 0, err
	}
	if h.to != t.cfg.Node {
		return nil, 0, fmt.Errorf("node %d expected node %d at this address, but this is node %d: check the addresses in --cluster", h.from, h.to, t.cfg.Node)
	}
	return sock, h.from, nil
}

// readPlaintextHello reads the handshake of a connection without TLS.
func (t *Transport) readPlaintextHello(r io.Reader) (hello, error) {
	h, err := readHello(r)
	if err == nil && t.cfg.TLS.Mode() == Require {
		err = refuse(Plaintext, "a peer that claims to be node %d connected without TLS, which this node requires: start it with a certificate and --peer-tls-mode dial or require", h.from)
	}
	return h, err
}

// readTLSHello authenticates a connection that has sent the first byte of a TLS handshake.
func (t *Transport) readTLSHello(raw net.Conn) (net.Conn, hello, error) {
	if t.cfg.TLS == nil {
		return nil, hello{}, refuse(TLSOff, "the other side uses TLS, but this node has no --peer-tls-cert; run the other nodes with --peer-tls-mode accept until every node has a certificate")
	}
	t.handshakes.Busy(raw)
	c, err := t.cfg.TLS.server(raw)
	if err != nil {
		return nil, hello{}, fmt.Errorf("TLS handshake: %w", err)
	}
	h, err := readHello(c)
	if err == nil {
		err = t.cfg.TLS.bind(c, h.from)
	}
	return c, h, err
}

// sendWelcome accepts a handshake and clears the connection's deadline.
func sendWelcome(sock net.Conn) error {
	if _, err := sock.Write([]byte{welcome}); err != nil {
		return err
	}
	return sock.SetDeadline(time.Time{})
}

// input is an incoming connection.
type input struct {
	sock      net.Conn
	opened    time.Time
	lastFrame atomic.Int64 // time from opened to the last frame, in ns; 0 if there was none
}

// inUse reports whether a frame arrived within the given time.
func (in *input) inUse(within time.Duration) bool {
	last := time.Duration(in.lastFrame.Load())
	return last != 0 && time.Since(in.opened)-last < within
}

// supersede registers a connection from a peer, and closes its silent earlier connections.
// The peer has abandoned those, even if this machine has not noticed yet. The returned
// function unregisters the connection.
//
// A connection that is in use stays open. The new one may come from a node of another
// cluster or one with a duplicate ID, which must not cut off the member.
func (t *Transport) supersede(from uint64, in *input) (forget func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, old := range t.inputs[from] {
		if !old.inUse(t.limits.active) {
			old.sock.Close()
		}
	}
	t.inputs[from] = append(t.inputs[from], in)
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.inputs[from] = slices.DeleteFunc(t.inputs[from], func(x *input) bool { return x == in }); len(t.inputs[from]) == 0 {
			delete(t.inputs, from)
		}
	}
}

// deliver passes incoming frames to Config.Deliver until an error occurs, and returns that
// error.
func (t *Transport) deliver(from uint64, in *input) error {
	t.mu.Lock()
	counts := t.count(from)
	t.mu.Unlock()
	checkSender := t.cfg.Sender != nil && protectionOf(in.sock) == Protected
	forged := func(data []byte) bool {
		return checkSender && !slices.Contains([]uint64{0, from}, t.cfg.Sender(data))
	}
	w := newWindow(t.limits.window)
	r := bufio.NewReaderSize(in.sock, readSize)
	pass := func(data []byte) {
		in.lastFrame.Store(max(1, int64(time.Since(in.opened))))
		counts.receivedFrames.Add(1)
		counts.receivedBytes.Add(uint64(headerSize + len(data)))
		t.cfg.Deliver(&Frame{From: from, Data: data, window: w, size: len(data)})
	}
	passPolled := func(input []byte) (used int) { // leaves incomplete and invalid frames to the loop below
		for {
			data, ok := firstFrame(input[used:], t.limits.frame)
			if !ok || forged(data) || !w.tryAcquire(len(data)) {
				return used
			}
			used += headerSize + len(data)
			pass(bytes.Clone(data))
		}
	}
	for {
		if r.Buffered() == 0 {
			poll.Lend(in.sock, passPolled)
		}
		data, err := readFrame(r, t.limits.frame)
		if err != nil {
			return err
		}
		if forged(data) {
			return refuse(WrongNode, "node %d sent a frame in the name of node %d", from, t.cfg.Sender(data))
		}
		if !w.acquire(len(data), t.ctx.Done()) {
			return context.Cause(t.ctx)
		}
		pass(data)
	}
}
