package server

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"time"

	"pestle/broker/internal/poll"
	"pestle/broker/internal/socket"
	"pestle/broker/nsq"
	"pestle/broker/server/internal/compress"
	"pestle/broker/step"
	"pestle/internal/certs"
)

// A connection starts as plain TCP, and IDENTIFY may add TLS, compression or both:
//
//  1. The event loop queues the response to IDENTIFY, and interrupts the reader goroutine.
//  2. The writer goroutine sends the queued plain output.
//  3. The reader goroutine adds the layers, sends their OK frames, and reports EvUpgraded.
//
// The core produces no output from the first step until EvUpgraded.

// layers is a connection after an upgrade.
type layers struct {
	io.Reader
	io.Writer
	tls *poll.TLS // nil with compression alone
}

// pendingUpgrade is an upgrade that the reader goroutine has yet to perform.
type pendingUpgrade struct {
	nsq.Upgrade
	drained chan struct{} // closed once all plain output has been sent
}

// beginUpgrade queues the last plain output, which was produced at the given time, and makes
// the reader goroutine add the layers.
func (c *conn) beginUpgrade(upgrade nsq.Upgrade, data []byte, given time.Time) {
	pending := &pendingUpgrade{upgrade, make(chan struct{})}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.out.empty() {
		c.since = given
	}
	c.out.add(data, false)
	c.drained = pending.drained
	c.inline = socket.Writer{} // it would bypass the layers
	c.upgrade.Store(pending)
	if c.sock.SetReadDeadline(time.Now()) != nil {
		c.sock.Close()
	}
	c.flush()
}

// wire is the input below the compression.
type wire struct {
	io.Reader
	beforeRead func() // called before each read, which may block
}

func (w *wire) Read(p []byte) (int, error) {
	w.beforeRead()
	return w.Reader.Read(p)
}

// switchLayers adds the pending layers, and returns the connection to go on reading from. With
// compression, it reads by itself until the input ends with an error. The argument early holds the
// bytes that were read after beginUpgrade, which belong to the new layer.
func (c *conn) switchLayers(early []byte) (net.Conn, error) {
	raw := &wire{io.MultiReader(bytes.NewReader(early), c.sock), func() {}}
	source, err := c.performUpgrade(raw, early)
	if secured, alone := source.(*poll.TLS); alone || err != nil {
		return secured, err
	}
	return nil, c.readCompressed(source, raw)
}

// readCompressed does the work of read until the input ends with the returned error.
//
// A layer returns one chunk for each read, and go-nsq sends each word of a command
// as a Snappy chunk of its own. So the event loop gets the decoded input only when the block
// is full or the layer needs more from raw.
func (c *conn) readCompressed(source io.Reader, raw *wire) (err error) {
	block := make([]byte, minRead)
	var start, end int // block[start:end] is decoded, but not forwarded yet
	pass := func() {
		if start < end {
			if c.input.recordRead(end - start) {
				c.forward(block[start:end])
			}
			start = end
			c.reserve()
		}
	}
	raw.beforeRead = pass
	for err == nil {
		var n int
		n, err = source.Read(block[end:])
		if end += n; end == len(block) || err != nil {
			large := end-start > len(block)/2
			pass()
			if start, end = 0, 0; large && len(block) < maxRead {
				block = make([]byte, 4*len(block))
			}
		}
	}
	c.refuseIfCorrupt(err)
	return err
}

// performUpgrade adds the pending layers, and returns the topmost. Compression reads from raw.
func (c *conn) performUpgrade(raw *wire, early []byte) (io.Reader, error) {
	pending := c.upgrade.Swap(nil)
	if err := c.setDeadlineUnlessClosing(time.Now().Add(c.security.handshakeTimeout)); err != nil {
		return nil, err
	}
	select {
	case <-pending.drained:
	case <-c.writerGone:
		return nil, net.ErrClosed
	}
	l := &layers{Reader: raw, Writer: c.sock}
	transport := nsq.Transport{Snappy: pending.Snappy, Deflate: pending.DeflateLevel > 0}
	if pending.TLS {
		if err := c.addTLS(l, early, &transport); err != nil {
			return nil, err
		}
		raw.Reader = l.tls
	}
	if pending.TLS && !transport.Snappy && !transport.Deflate {
		c.mu.Lock()
		l.Reader, c.inline = l.tls, socket.NewWriter(l.tls)
		c.mu.Unlock()
	}
	if err := l.addCompression(pending.Upgrade); err != nil {
		return nil, err
	}
	c.layers.Store(l)
	if err := c.setDeadlineUnlessClosing(time.Time{}); err != nil {
		return nil, err
	}
	c.post(step.Event{Kind: step.EvUpgraded, Transport: &transport})
	if pending.TLS {
		c.access.secured(l.tls.ConnectionState())
	}
	return l.Reader, nil
}

// setDeadlineUnlessClosing sets the socket's deadline, but never replaces those with which
// finish and hangUp limit the life of a closing connection.
func (c *conn) setDeadlineUnlessClosing(deadline time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last {
		return net.ErrClosed
	}
	return c.sock.SetDeadline(deadline)
}

// addTLS performs the handshake, and records its result in transport.
func (c *conn) addTLS(l *layers, early []byte, transport *nsq.Transport) (err error) {
	if l.tls, err = poll.Handshake(tls.Server, c.sock, c.security.config, early); err != nil {
		c.security.handshakeFailed(&c.security.tcp, c.sock.RemoteAddr().String(), err.Error())
		return err
	}
	l.Writer = l.tls
	state := l.tls.ConnectionState()
	transport.TLS, transport.CommonName = true, certs.VerifiedName(&state)
	transport.TLSVersion = strings.ReplaceAll(tls.VersionName(state.Version), " ", "") // as nsqd writes it
	transport.CipherSuite = tls.CipherSuiteName(state.CipherSuite)
	return l.sendOK()
}

// addCompression adds the compression that the upgrade names, if any.
func (l *layers) addCompression(upgrade nsq.Upgrade) error {
	switch {
	case upgrade.Snappy:
		l.Reader, l.Writer = compress.NewSnappyReader(l.Reader), compress.NewSnappyWriter(l.Writer)
	case upgrade.DeflateLevel > 0:
		l.Reader, l.Writer = compress.NewDeflateReader(l.Reader), compress.NewDeflateWriter(l.Writer, int(upgrade.DeflateLevel))
	default:
		return nil
	}
	return l.sendOK()
}

func (l *layers) sendOK() error {
	_, err := l.Write(nsq.AppendFrame(nil, nsq.FrameResponse, []byte(nsq.OK)))
	return err
}

// destination returns where the writer goroutine must send its output.
func (c *conn) destination() io.Writer {
	if l := c.layers.Load(); l != nil {
		return l.Writer
	}
	return c.sock
}

// closeLayers tells a TLS client that the output is complete.
func (c *conn) closeLayers() {
	if l := c.layers.Load(); l != nil && l.tls != nil {
		_ = l.tls.CloseWrite() // the socket is closed next in any case
	}
}

// refuseIfCorrupt handles a read error. If the client's compressed stream is at fault, it has
// the core send an error frame, and waits for the connection to end.
func (c *conn) refuseIfCorrupt(err error) {
	if errors.Is(err, compress.ErrCorrupt) {
		c.post(step.Event{Kind: step.EvRefused, Text: err.Error()})
		_, _ = io.Copy(io.Discard, c.sock) // ends when the client or hangUp closes the connection
	}
}
