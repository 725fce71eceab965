package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gomodule/redigo/redis"

	"pestle/systems"
	"pestle/systems/internal/secure"
)

const (
	dialTimeout = time.Second

	// blockingMargin is how long the reply to a blocking command may take beyond the command's own timeout.
	blockingMargin = 10 * time.Second
)

// conn is one connection to a server, for one goroutine at a time. It never sends a command twice,
// because the history would not record the second attempt.
type conn struct {
	socket  net.Conn
	wire    redis.Conn
	timeout time.Duration // limits each write, and each wait for a reply
}

// command is the name of a command with its arguments.
type command struct {
	name string
	args []any
}

// withConn runs the callback with a new connection to the node, and closes the connection
// afterwards.
func withConn(ctx context.Context, n systems.Node, do func(*conn) error) error {
	c, err := dial(ctx, "harness", secure.Node(n), responseTimeout)
	if err != nil {
		return err
	}
	defer c.close()
	return do(c)
}

// dial connects to a server, logs in, and gives the connection a name.
func dial(ctx context.Context, name string, to secure.Endpoint, timeout time.Duration) (*conn, error) {
	socket, err := to.DialWithin(ctx, dialTimeout)
	if err != nil {
		return nil, err
	}
	c := &conn{socket: socket, wire: redis.NewConn(socket, timeout, timeout), timeout: timeout}
	err = c.logIn(ctx, to)
	if err == nil {
		err = c.run(ctx, "CLIENT", "SETNAME", name)
	}
	if err != nil {
		c.close()
		return nil, fmt.Errorf("log in: %w", err)
	}
	return c, nil
}

func (c *conn) logIn(ctx context.Context, to secure.Endpoint) error {
	password, err := to.Password()
	if err != nil || password == "" {
		return err
	}
	// A server that needs no password accepts one only together with a user's name.
	err = c.run(ctx, "AUTH", cmp.Or(to.User, "default"), password)
	if answered(err) && to.User == "" { // a proxy may know no users
		return c.run(ctx, "AUTH", password)
	}
	return err
}

func (c *conn) close() {
	_ = c.wire.Close() // every command has had its own result
}

// usable reports whether an idle connection is still open at both ends. A send on a connection
// that the server has closed would have an unknown outcome. With TLS, only a failed command shows that.
func (c *conn) usable() bool {
	if c.wire.Err() != nil {
		return false
	}
	plain, ok := c.socket.(syscall.Conn)
	if !ok {
		return true
	}
	raw, err := plain.SyscallConn()
	if err != nil {
		return false
	}
	var peekErr error
	err = raw.Control(func(fd uintptr) {
		_, _, peekErr = syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
	})
	return err == nil && errors.Is(peekErr, syscall.EAGAIN)
}

// pipeline sends the commands together, and returns one reply for each. A server's error is a
// reply. Any other failure closes the connection, and so does the end of ctx.
func (c *conn) pipeline(ctx context.Context, timeout time.Duration, commands ...command) ([]any, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, c.close)
	replies, err := c.exchange(timeout, commands)
	if interrupted := !stop(); interrupted {
		c.close() // the callback may not have run yet, and must not hit the connection's next user
		if err != nil {
			return nil, ctx.Err()
		}
	}
	return replies, err
}

func (c *conn) exchange(timeout time.Duration, commands []command) ([]any, error) {
	for _, one := range commands {
		if err := c.wire.Send(one.name, one.args...); err != nil {
			return nil, err
		}
	}
	return redis.Values(redis.DoWithTimeout(c.wire, timeout, "")) // without a name, it reads the pending replies
}

// do sends one command and returns its reply, or the server's error.
func (c *conn) do(ctx context.Context, name string, args ...any) (any, error) {
	return onlyReply(c.pipeline(ctx, c.timeout, command{name, args}))
}

// doBlocking is do for a command that the server holds for up to the given time.
func (c *conn) doBlocking(ctx context.Context, holds time.Duration, name string, args ...any) (any, error) {
	return onlyReply(c.pipeline(ctx, holds+blockingMargin, command{name, args}))
}

// run is do for a command whose reply is not needed.
func (c *conn) run(ctx context.Context, name string, args ...any) error {
	_, err := c.do(ctx, name, args...)
	return err
}

// transact runs the commands in one transaction, and returns one reply for each, which may be an
// error. If transact returns a server's error, no command has run.
func (c *conn) transact(ctx context.Context, commands ...command) ([]any, error) {
	replies, err := c.pipeline(ctx, c.timeout, slices.Concat([]command{{name: "MULTI"}}, commands, []command{{name: "EXEC"}})...)
	if err != nil {
		return nil, err
	}
	begun, queued, executed := replies[0], replies[1:len(replies)-1], replies[len(replies)-1]
	if isError(begun) && slices.ContainsFunc(queued, func(reply any) bool { return !isError(reply) }) {
		return nil, fmt.Errorf("the server ran commands outside a transaction, after it rejected MULTI: %v", begun)
	}
	if isError(executed) {
		if !hasCode(errorIn(executed), "EXECABORT") {
			c.close() // the transaction may still be open
		}
		return nil, errorIn(replies...)
	}
	results, err := redis.Values(executed, nil)
	if err != nil || len(results) != len(commands) {
		return nil, fmt.Errorf("EXEC returned %d replies for %d commands", len(results), len(commands))
	}
	return results, nil
}

func onlyReply(replies []any, err error) (any, error) {
	if err := cmp.Or(err, errorIn(replies...)); err != nil {
		return nil, err
	}
	return replies[0], nil
}

func isError(reply any) bool { return errorIn(reply) != nil }

// errorIn returns the first of the replies that is an error, or nil.
func errorIn(replies ...any) error {
	for _, reply := range replies {
		if err, ok := reply.(redis.Error); ok {
			return err
		}
	}
	return nil
}

// answered reports whether err is a server's reply, and not a failure of the connection.
func answered(err error) bool {
	_, ok := errors.AsType[redis.Error](err)
	return ok
}

// hasCode reports whether err is a server's error that starts with one of the codes, after any "ERR".
func hasCode(err error, codes ...string) bool {
	reply, ok := errors.AsType[redis.Error](err)
	text := strings.TrimPrefix(string(reply), "ERR ")
	return ok && slices.ContainsFunc(codes, func(code string) bool { return strings.HasPrefix(text, code) })
}
