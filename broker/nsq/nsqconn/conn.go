// Package nsqconn runs an nsq.Client on a socket. It dials, negotiates TLS and compression,
// authenticates and answers heartbeats. It never reconnects or repeats a command.
//
// It is the connection of the library pestle/client, which applications should use instead.
// The broker's tools and benchmarks share it, which is why it is in this folder.
//
//	conn, err := nsqconn.Dial(ctx, "127.0.0.1:4150", nsqconn.Config{Token: token})
//	if err != nil {
//		return err
//	}
//	defer conn.Close()
//	_, err = conn.Call(ctx, func(c *nsq.Client) { c.Publish("orders", body) })
package nsqconn

import (
	"container/list"
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"pestle/broker/nsq"
)

const (
	// ResponseTimeout limits the wait for a response in Call, and for the server to accept more
	// bytes. The broker itself gives up on a request after 5 s.
	ResponseTimeout = 15 * time.Second

	// farewellTimeout is how long a connection is still read after a write has failed. A server
	// that refuses a large command closes the connection, but says why first.
	farewellTimeout = time.Second

	readSize  = 64 << 10
	writeSize = 256 << 10 // bytes that must be written within ResponseTimeout
)

// Conn is a connection that has completed IDENTIFY and AUTH. One goroutine at a time may call
// Receive or Call. The other methods are safe for concurrent use.
type Conn struct {
	Address string
	Server  nsq.Negotiated // the response to IDENTIFY

	socket net.Conn
	in     io.Reader // the socket, inside any TLS and compression
	block  []byte

	writing  sync.Mutex
	out      io.Writer
	writeErr error

	mu    sync.Mutex
	codec *nsq.Client
	later list.List // of func(*nsq.Client); see SendLater

	unsent   chan struct{} // wakes writeLoop
	stopped  chan struct{} // ends writeLoop
	stopOnce sync.Once
}

// IsPestle reports whether the server has confirmed the extension for headers, which nsqd lacks.
func (c *Conn) IsPestle() bool { return c.Server.Extended }

// Close closes the socket, and discards the commands that were not written.
func (c *Conn) Close() {
	c.stopWriter()
	c.socket.Close()
}

func (c *Conn) stopWriter() { c.stopOnce.Do(func() { close(c.stopped) }) }

// Send queues commands and returns at once. Commands that are queued during a write share the
// next one. If a write fails, Receive fails too.
func (c *Conn) Send(commands func(*nsq.Client)) {
	c.mu.Lock()
	commands(c.codec)
	c.mu.Unlock()
	c.wakeWriter()
}

// SendLater is like Send, but calls the function only when the socket has taken the earlier output,
// so a backlog is not held a second time in its encoded form. The commands of SendLater keep their
// order, but others may overtake them.
func (c *Conn) SendLater(commands func(*nsq.Client)) {
	c.mu.Lock()
	c.later.PushBack(commands)
	c.mu.Unlock()
	c.wakeWriter()
}

// encodeBacklog adds about one write's worth of the commands of SendLater to the output. It needs c.mu.
func (c *Conn) encodeBacklog() {
	for c.later.Len() > 0 {
		if c.codec.Unsent() >= writeSize {
			c.wakeWriter()
			return
		}
		c.later.Remove(c.later.Front()).(func(*nsq.Client))(c.codec)
	}
}

func (c *Conn) wakeWriter() {
	select {
	case c.unsent <- struct{}{}:
	default:
	}
}

// writeLoop also sends a NOP in each heartbeat interval, if the caller has chosen one. Answering
// heartbeats is not enough, because on a slow link they wait behind large messages.
func (c *Conn) writeLoop(heartbeat time.Duration) {
	for beats := time.Tick(heartbeat); ; {
		select {
		case <-beats:
			c.SendNow((*nsq.Client).Nop)
		case <-c.unsent:
			c.SendNow(nil)
		case <-c.stopped:
			return
		}
	}
}

// outputBuffers holds the buffers of finished writes, so that an idle connection keeps none.
var outputBuffers = sync.Pool{New: func() any { return new([]byte) }}

// SendNow is like Send, but returns only when these commands and those of Send are written, or the
// write has failed. The argument may be nil.
func (c *Conn) SendNow(commands func(*nsq.Client)) {
	c.writing.Lock()
	defer c.writing.Unlock()
	buffer := outputBuffers.Get().(*[]byte)
	defer outputBuffers.Put(buffer)
	c.mu.Lock()
	c.codec.UseOutput(*buffer)
	if commands != nil {
		commands(c.codec)
	}
	c.encodeBacklog()
	out := c.codec.TakeOutput()
	c.mu.Unlock()
	*buffer = out
	for len(out) > 0 && c.writeErr == nil {
		n := min(len(out), writeSize)
		_ = c.socket.SetWriteDeadline(time.Now().Add(ResponseTimeout)) // on a closed socket, the write fails too
		if _, c.writeErr = c.out.Write(out[:n]); c.writeErr != nil {
			time.AfterFunc(farewellTimeout, c.Close)
		}
		out = out[n:]
	}
}

// Receive returns the next notice. It fails if the server sends nothing, not even a heartbeat,
// for the given time; 0 sets no limit. Every error ends the connection. For NoticeRefused, it
// returns the notice together with a *Refusal.
func (c *Conn) Receive(silence time.Duration) (nsq.Notice, error) {
	for received := 0; ; {
		c.mu.Lock()
		c.codec.Feed(c.block[:received])
		queued := c.codec.Unsent()
		notice, ok := c.codec.Next()
		if c.codec.Unsent() > queued { // the answer to a heartbeat
			c.wakeWriter()
		}
		c.mu.Unlock()
		switch {
		case notice.Kind == nsq.NoticeBroken:
			return notice, errors.New(notice.Text)
		case notice.Kind == nsq.NoticeRefused:
			return notice, &Refusal{notice.Code, notice.Text}
		case ok:
			return notice, nil
		}
		var err error
		if received, err = c.read(silence); received == 0 && err != nil {
			return notice, err
		}
	}
}

func (c *Conn) read(silence time.Duration) (int, error) {
	var deadline time.Time
	if silence > 0 {
		deadline = time.Now().Add(silence)
	}
	_ = c.socket.SetReadDeadline(deadline) // on a closed socket, the read fails too
	n, err := c.in.Read(c.block)
	if errors.Is(err, io.EOF) {
		err = errors.New("the server closed the connection")
	}
	return n, err
}

// Call sends commands and returns the next notice. If the context ends first, it closes the
// connection.
func (c *Conn) Call(ctx context.Context, commands func(*nsq.Client)) (nsq.Notice, error) {
	stop := context.AfterFunc(ctx, c.Close)
	c.SendNow(commands)
	notice, err := c.Receive(ResponseTimeout)
	if !stop() {
		err = context.Cause(ctx)
	}
	return notice, err
}

// Stream gives the connection to a caller that encodes its own commands and answers heartbeats.
// The result has no deadlines. Its Close never waits for the server, as that of tls.Conn can.
func (c *Conn) Stream() *Stream {
	c.stopWriter()
	c.SendNow(nil)
	_ = c.socket.SetDeadline(time.Time{}) // on a closed socket, the first read or write fails too
	return &Stream{c.socket, c.unparsedInput(), c.out}
}

// Stream is a socket whose reads and writes pass through the negotiated TLS and compression.
type Stream struct {
	net.Conn
	in  io.Reader
	out io.Writer
}

func (s *Stream) Read(p []byte) (int, error)  { return s.in.Read(p) }
func (s *Stream) Write(p []byte) (int, error) { return s.out.Write(p) }

// CloseWrite ends the output. A compressed stream does not support it.
func (s *Stream) CloseWrite() error {
	if half, ok := s.out.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
