package peer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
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
	defer t.supersede(from, sock)() // register first: once the handshake is accepted, the peer may open a newer connection
	t.peerConnected(from)
	if err := socket.DetectDeadPeer(sock, t.limits.dead); err != nil {
		log.Warn("cannot set the timeout of a peer connection", "error", err)
	}
	if err = sendWelcome(sock); err == nil {
		err = t.deliver(from, sock)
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

// supersede registers sock as the connection from a peer, and closes the previous one. The
// peer has abandoned that connection, even if this machine has not noticed yet. The
// returned function unregisters sock.
func (t *Transport) supersede(from uint64, sock net.Conn) (forget func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if old := t.inputs[from]; old != nil {
		old.Close()
	}
	t.inputs[from] = sock
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.inputs[from] == sock {
			delete(t.inputs, from)
		}
	}
}

// deliver passes incoming frames to Config.Deliver until an error occurs, and returns that
// error.
func (t *Transport) deliver(from uint64, sock io.Reader) error {
	t.mu.Lock()
	counts := t.count(from)
	t.mu.Unlock()
	w := newWindow(t.limits.window)
	r := bufio.NewReaderSize(sock, readSize)
	for {
		data, err := readFrame(r, t.limits.frame)
		if err != nil {
			return err
		}
		counts.receivedFrames.Add(1)
		counts.receivedBytes.Add(uint64(headerSize + len(data)))
		if !w.acquire(len(data), t.ctx.Done()) {
			return context.Cause(t.ctx)
		}
		t.cfg.Deliver(&Frame{From: from, Data: data, window: w})
	}
}
