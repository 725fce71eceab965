// Package stream is a minimal client for the RabbitMQ stream protocol, over one connection
// to one node.
//
// RabbitMQ's own Go client picks a node without revealing which, and retries forever. In
// this package every call honors its context, nothing is retried, and the caller knows
// which node responded. Compressed message batches are not supported.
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

// heartbeatEvery is the heartbeat interval in both directions. A peer that is silent for
// two intervals is considered dead.
const heartbeatEvery = 5 * time.Second

// Code is a response code from a node. Every code except ok is an error.
type Code uint16

// The response codes that need specific handling.
const (
	ok                 Code = 1
	NoStream           Code = 2 // the stream does not exist
	loginFailed        Code = 8
	onlyLoopback       Code = 11
	vhostRefused       Code = 12
	accessRefused      Code = 16
	preconditionFailed Code = 17
	noPublisher        Code = 18
	NoOffset           Code = 19 // the group has no stored offset
)

func (c Code) Error() string {
	names := map[Code]string{NoStream: "the stream does not exist", 6: "the stream is not available", loginFailed: "authentication failed", onlyLoopback: "the user may connect only from the same host", vhostRefused: "no access to the virtual host", accessRefused: "access refused", preconditionFailed: "precondition failed", noPublisher: "the publisher does not exist", NoOffset: "no offset was stored"}
	if name := names[c]; name != "" {
		return name
	}
	return "response code " + strconv.Itoa(int(c))
}

// Denied reports whether the code refuses a login or a permission.
func (c Code) Denied() bool {
	return c == loginFailed || c == onlyLoopback || c == vhostRefused || c == accessRefused
}

// NotStored reports whether a publish that got this code was surely rejected before it
// reached the stream. After any other code, such as an internal error, the outcome is unknown.
func (c Code) NotStored() bool {
	return c == NoStream || c == accessRefused || c == preconditionFailed || c == noPublisher
}

// errMoved ends a connection when the node announces that its replica of the stream has
// stopped, even though the socket still works.
var errMoved = errors.New("the node's replica of the stream has stopped, because of a leader change or a restart")

// call identifies a request or a published message that awaits its response.
type call struct {
	command uint16
	number  uint64
}

// Conn is a connection to one node. It is safe for concurrent use.
type Conn struct {
	Version    string // the node's release
	Advertised string // the address under which Copies lists the node; "" if it has not told

	sock  net.Conn
	ended context.Context // cancelled when the connection fails or closes; its cause is the reason
	end   context.CancelCauseFunc

	mu            sync.Mutex
	last          uint64 // correlation ID of the latest call
	waiting       map[call]chan fields
	subscriptions []*Subscription

	declaring  sync.Mutex
	publishers map[string]Publisher // declared publishers, by stream name
}

// Dial connects to a node as the default guest user. name is the connection's display name.
func Dial(ctx context.Context, name, address string) (*Conn, error) {
	sock, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return Open(ctx, sock, name, Login{User: "guest", Password: "guest", VHost: "/"})
}

// Login is a user in a virtual host.
type Login struct {
	User, Password, VHost string
	External              bool // whether to go by the client certificate instead, if the node offers that
}

// Open logs in on a new socket, which it closes after an error.
func Open(ctx context.Context, sock net.Conn, name string, login Login) (*Conn, error) {
	c := &Conn{sock: sock, waiting: map[call]chan fields{}, publishers: map[string]Publisher{}}
	c.ended, c.end = context.WithCancelCause(context.Background())
	context.AfterFunc(c.ended, func() { sock.Close() })
	go c.read()
	if err := c.handshake(ctx, name, login); err != nil {
		c.end(err)
		return nil, fmt.Errorf("connect to %s: %w", sock.RemoteAddr(), err)
	}
	go c.beat()
	return c, nil
}

// handshake sends the peer properties, authenticates, responds to the node's tune command
// with the frame and heartbeat limits, and opens the virtual host.
func (c *Conn) handshake(ctx context.Context, name string, login Login) error {
	answer, err := c.request(ctx, peerProperties, func(f frame) frame { return f.properties("connection_name", name) })
	if err == nil {
		c.Version = answer.properties()["version"]
		answer, err = c.request(ctx, saslHandshake, func(f frame) frame { return f })
	}
	if err == nil {
		mechanism, proof := "PLAIN", "\x00"+login.User+"\x00"+login.Password
		for n := answer.u32(); n > 0 && !answer.bad; n-- {
			if offered := answer.text(); offered == "EXTERNAL" && login.External {
				mechanism, proof = offered, ""
			}
		}
		_, err = c.request(ctx, saslAuthenticate, func(f frame) frame { return f.text(mechanism).bytes([]byte(proof)) })
	}
	if err == nil {
		err = c.write(newFrame(tune).u32(maxFrame).u32(uint32(heartbeatEvery / time.Second)))
	}
	if err == nil {
		answer, err = c.request(ctx, open, func(f frame) frame { return f.text(login.VHost) })
	}
	if err != nil {
		return err
	}
	if told := answer.properties(); told["advertised_host"] != "" {
		c.Advertised = net.JoinHostPort(told["advertised_host"], told["advertised_port"])
	}
	return nil
}

// Close closes the connection immediately. Commands that were already sent may still take
// effect.
func (c *Conn) Close() error {
	err := c.write(newFrame(closing).u32(0).u16(uint16(ok)).text("done")) // without a close frame, the node logs a warning
	c.end(net.ErrClosed)
	return err
}

// Ended returns a channel that is closed when the connection fails or closes. Err returns
// the reason.
func (c *Conn) Ended() <-chan struct{} { return c.ended.Done() }

// Err returns the reason that the connection failed or closed, or nil while it is usable.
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

// writeLocked writes a complete frame, and closes the connection if that fails. The caller
// holds c.mu.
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

// request sends a command and returns the response fields after the response code. A code
// other than ok is returned as the error.
func (c *Conn) request(ctx context.Context, command uint16, with func(frame) frame) (fields, error) {
	f, err := c.await(ctx, command, func(number uint64) frame { return with(newFrame(command).u32(uint32(number))) })
	if err != nil {
		return f, err
	}
	if code := Code(f.u16()); code != ok {
		return f, code
	}
	return f, f.err()
}

// await allocates a correlation ID, sends the frame that the callback builds for it, and
// waits for the response with that ID.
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
		if len(answered) > 0 { // a node hangs up right after it refuses a login
			return <-answered, nil
		}
		return fields{}, c.Err()
	case <-ctx.Done():
		return fields{}, ctx.Err()
	}
}

// completeCall passes a response to the call that waits for it, if any.
func (c *Conn) completeCall(this call, f fields) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if answered := c.waiting[this]; answered != nil {
		delete(c.waiting, this)
		answered <- f
	}
}

// read handles incoming frames until the connection fails or closes.
func (c *Conn) read() {
	from := bufio.NewReader(c.sock)
	for {
		err := c.sock.SetReadDeadline(time.Now().Add(2 * heartbeatEvery))
		var f fields
		if err == nil {
			f, err = readFrame(from)
		}
		if err == nil {
			err = c.handleFrame(f)
		}
		if err != nil {
			c.end(err)
			return
		}
	}
}

func (c *Conn) handleFrame(f fields) error {
	command := f.u16()
	f.u16() // skip the command version
	switch command {
	case publishConfirm:
		f.u8() // skip the publisher ID: message numbers are unique per connection
		for range f.u32() {
			if f.bad {
				break
			}
			c.completeCall(call{publish, f.u64()}, fields{rest: []byte{0, byte(ok)}})
		}
	case publishError:
		f.u8()
		for range f.u32() {
			if f.bad {
				break
			}
			c.completeCall(call{publish, f.u64()}, fields{rest: f.take(2)})
		}
	case deliver, consumerUpdate:
		return c.handleSubscriptionFrame(command, f)
	case metadataUpdate:
		return errMoved
	case closing:
		f.u32()
		// Format the response code as text instead of wrapping it. Callers would take a
		// wrapped Code as the result of their publish, but it does not show whether pending
		// publishes were stored.
		return fmt.Errorf("the node closed the connection: %s: %s", Code(f.u16()).Error(), f.text())
	default:
		if command&responseBit != 0 {
			c.completeCall(call{command &^ responseBit, uint64(f.u32())}, f)
		}
	}
	return f.err()
}
