// Package stream speaks the protocol of RabbitMQ's streams over one connection to one
// node.
//
// RabbitMQ's own client for Go chooses the node by itself and does not tell which it is,
// and tries to reach it for ever. Here every call ends with its context, nothing is tried
// twice, and who calls knows which node has answered. It reads single messages only, no
// compressed batches of them.
//
//	c, err := stream.Dial(ctx, "producer-1", "127.0.0.1:5552")
//	p, err := c.Publisher(ctx, "orders")
//	err = p.Publish(ctx, message) // waits until it is confirmed
//	s, err := c.Subscribe(ctx, "orders", stream.At(0))
//	messages, err := s.Next(ctx)
package stream

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"
)

// heartbeatEvery is how often both sides say that they are there. Who says nothing for
// twice as long is gone.
const heartbeatEvery = 5 * time.Second

// Code is the answer of a node that did not do what it was asked for.
type Code uint16

// The codes that callers tell apart.
const (
	ok                 Code = 1
	NoStream           Code = 2 // the stream does not exist
	accessRefused      Code = 16
	preconditionFailed Code = 17
	noPublisher        Code = 18
	NoOffset           Code = 19 // none was stored
)

func (c Code) Error() string {
	names := map[Code]string{NoStream: "the stream does not exist", 6: "the stream is not available", 8: "authentication failed", accessRefused: "access refused", preconditionFailed: "precondition failed", noPublisher: "there is no such publisher", NoOffset: "no offset was stored"}
	if name := names[c]; name != "" {
		return name
	}
	return "response code " + strconv.Itoa(int(c))
}

// NotStored reports whether a publish that got this code was surely rejected before it
// reached the stream. After any other code, such as an internal error, the outcome is unknown.
func (c Code) NotStored() bool {
	return c == NoStream || c == accessRefused || c == preconditionFailed || c == noPublisher
}

// errMoved is why a connection is of no use any more although it works.
var errMoved = errors.New("the node's part of the stream has ended: it follows another leader, or is started again")

// call is a request, or a message of a publisher, that waits for its answer.
type call struct {
	command uint16
	number  uint64
}

// Conn is a connection. It may be used by several goroutines.
type Conn struct {
	sock  net.Conn
	ended context.Context // its cause is why
	end   context.CancelCauseFunc

	mu            sync.Mutex
	last          uint64 // number of a call
	waiting       map[call]chan fields
	subscriptions []*Subscription

	declaring  sync.Mutex
	publishers map[string]Publisher // by stream
}

// Dial connects to a node, as its first user and under a name for people.
func Dial(ctx context.Context, name, address string) (*Conn, error) {
	sock, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	c := &Conn{sock: sock, waiting: map[call]chan fields{}, publishers: map[string]Publisher{}}
	c.ended, c.end = context.WithCancelCause(context.Background())
	context.AfterFunc(c.ended, func() { sock.Close() })
	go c.read()
	if err := c.introduce(ctx, name); err != nil {
		c.end(err)
		return nil, fmt.Errorf("connect to %s: %w", address, err)
	}
	go c.beat()
	return c, nil
}

// introduce is what a node wants to hear first. It answers to the password with its
// limits, too (tune).
func (c *Conn) introduce(ctx context.Context, name string) error {
	_, err := c.ask(ctx, peerProperties, func(f frame) frame { return f.properties("connection_name", name) })
	if err == nil {
		_, err = c.ask(ctx, saslHandshake, func(f frame) frame { return f })
	}
	if err == nil {
		_, err = c.ask(ctx, saslAuthenticate, func(f frame) frame { return f.text("PLAIN").bytes([]byte("\x00guest\x00guest")) })
	}
	if err == nil {
		err = c.write(newFrame(tune).u32(maxFrame).u32(uint32(heartbeatEvery / time.Second)))
	}
	if err == nil {
		_, err = c.ask(ctx, open, func(f frame) frame { return f.text("/") })
	}
	return err
}

// Close ends the connection at once. What was sent may still have an effect.
func (c *Conn) Close() error {
	err := c.write(newFrame(closing).u32(0).u16(uint16(ok)).text("done")) // else the node warns of it
	c.end(net.ErrClosed)
	return err
}

// Ended is closed once the connection is of no use any more; Err tells why.
func (c *Conn) Ended() <-chan struct{} { return c.ended.Done() }

// Err returns why the connection is of no use any more, nil before.
func (c *Conn) Err() error { return context.Cause(c.ended) }

func (c *Conn) beat() {
	ticker := time.NewTicker(heartbeatEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if err := c.write(newFrame(heartbeat)); err != nil {
				return
			}
		case <-c.Ended():
			return
		}
	}
}

func (c *Conn) write(f frame) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.writeLocked(f)
}

// writeLocked writes a frame whole, or ends the connection.
func (c *Conn) writeLocked(f frame) error {
	err := c.sock.SetWriteDeadline(time.Now().Add(2 * heartbeatEvery))
	if err == nil {
		_, err = c.sock.Write(f.whole())
	}
	if err != nil {
		c.end(err)
	}
	return err
}

// ask sends a request and returns what came back behind its code.
func (c *Conn) ask(ctx context.Context, command uint16, with func(frame) frame) (fields, error) {
	f, err := c.await(ctx, command, func(number uint64) frame { return with(newFrame(command).u32(uint32(number))) })
	if err != nil {
		return f, err
	}
	if code := Code(f.u16()); code != ok {
		return f, code
	}
	return f, f.err()
}

// await sends what gets a number, and waits for what comes back with it.
func (c *Conn) await(ctx context.Context, command uint16, numbered func(number uint64) frame) (fields, error) {
	answered := make(chan fields, 1)
	c.mu.Lock()
	c.last++
	this := call{command, c.last}
	c.waiting[this] = answered
	err := c.writeLocked(numbered(c.last))
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.waiting, this)
	}()
	if err != nil {
		return fields{}, err
	}
	select {
	case f := <-answered:
		return f, nil
	case <-c.Ended():
		return fields{}, c.Err()
	case <-ctx.Done():
		return fields{}, ctx.Err()
	}
}

// answers gives what has come back to who waits for it.
func (c *Conn) answers(this call, f fields) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if answered := c.waiting[this]; answered != nil {
		delete(c.waiting, this)
		answered <- f
	}
}

// read takes what the node sends until the connection ends.
func (c *Conn) read() {
	from := bufio.NewReader(c.sock)
	for {
		err := c.sock.SetReadDeadline(time.Now().Add(2 * heartbeatEvery))
		var f fields
		if err == nil {
			f, err = readFrame(from)
		}
		if err == nil {
			err = c.take(f)
		}
		if err != nil {
			c.end(err)
			return
		}
	}
}

func (c *Conn) take(f fields) error {
	command := f.u16()
	f.u16() // its version
	switch command {
	case publishConfirm:
		f.u8() // the publisher: no two messages have one number
		for range f.u32() {
			if f.bad {
				break
			}
			c.answers(call{publish, f.u64()}, fields{rest: []byte{0, byte(ok)}})
		}
	case publishError:
		f.u8()
		for range f.u32() {
			if f.bad {
				break
			}
			c.answers(call{publish, f.u64()}, fields{rest: f.take(2)})
		}
	case deliver, consumerUpdate:
		return c.subscribed(command, f)
	case metadataUpdate:
		return errMoved
	case closing:
		f.u32()
		return fmt.Errorf("the node ends the connection: %s: %s", Code(f.u16()).Error(), f.text()) // no Code: it says nothing of what was sent
	default:
		if command&answer != 0 {
			c.answers(call{command &^ answer, uint64(f.u32())}, f)
		}
	}
	return f.err()
}
