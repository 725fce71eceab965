package peer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"pestle/broker/server/socket"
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
}

// Release marks the frame as processed, which lets the connection deliver more frames. It
// must be called exactly once.
func (f *Frame) Release() { f.window.release(len(f.Data)) }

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
		t.handshakes.Enter(sock)
		t.workers.Go(func() { t.receive(sock) })
	}
}

// receive serves one incoming connection until it closes.
func (t *Transport) receive(sock net.Conn) {
	defer context.AfterFunc(t.ctx, func() { sock.Close() })()
	defer sock.Close()
	log := t.cfg.Log.With("from", sock.RemoteAddr().String())
	from, err := t.readHandshake(sock)
	t.handshakes.Leave(sock)
	if err != nil {
		if t.ctx.Err() == nil {
			log.Warn("rejected a connection to the peer address", "reason", err)
		}
		return
	}
	log.Info("peer connected", "peer", from)
	in := &input{sock: sock, opened: time.Now()}
	defer t.supersede(from, in)() // register first: once the handshake is accepted, the peer may open a newer connection
	t.peerConnected(from)
	if err := socket.DetectDeadPeer(sock, t.limits.dead); err != nil {
		log.Warn("cannot set the timeout of a peer connection", "error", err)
	}
	if err = sendWelcome(sock); err == nil {
		err = t.deliver(from, in)
	}
	if t.ctx.Err() == nil {
		log.Info("peer disconnected", "peer", from, "reason", err)
	}
}

// readHandshake reads and validates the handshake, and returns the sender's node ID.
func (t *Transport) readHandshake(sock net.Conn) (from uint64, err error) {
	if err := sock.SetDeadline(time.Now().Add(helloTimeout)); err != nil {
		return 0, err
	}
	h, err := readHello(sock)
	if err != nil {
		return 0, err
	}
	if h.to != t.cfg.Node {
		return 0, fmt.Errorf("node %d expected node %d at this address, but this is node %d: check the addresses in --cluster", h.from, h.to, t.cfg.Node)
	}
	return h.from, nil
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
	w := newWindow(t.limits.window)
	r := bufio.NewReaderSize(in.sock, readSize)
	for {
		data, err := readFrame(r, t.limits.frame)
		if err != nil {
			return err
		}
		in.lastFrame.Store(max(1, int64(time.Since(in.opened))))
		counts.receivedFrames.Add(1)
		counts.receivedBytes.Add(uint64(headerSize + len(data)))
		if !w.acquire(len(data), t.ctx.Done()) {
			return context.Cause(t.ctx)
		}
		t.cfg.Deliver(&Frame{From: from, Data: data, window: w})
	}
}
