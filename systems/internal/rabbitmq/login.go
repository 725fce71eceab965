package rabbitmq

import (
	"cmp"
	"context"
	"errors"
	"net"
	"time"

	"github.com/rabbitmq/amqp091-go"

	"pestle/systems"
	"pestle/systems/internal/rabbitmq/stream"
	"pestle/systems/internal/secure"
	"pestle/systems/internal/web"
)

// guest is the name and the password of the default user.
const guest = "guest"

var _ systems.LoginChecker = (*System)(nil)

// CheckLogin implements systems.LoginChecker.
func (s *System) CheckLogin(ctx context.Context, n systems.Node) error {
	return checkLogin(ctx, n, func(ctx context.Context) error {
		err := s.withChannel(ctx, n, func(*amqp091.Channel) error { return nil })
		if hasCode(err, amqp091.AccessRefused) || hasCode(err, amqp091.NotAllowed) {
			return secure.Rejected(err, "")
		}
		return err
	})
}

// CheckLogin implements systems.LoginChecker.
func (*Streams) CheckLogin(ctx context.Context, n systems.Node) error {
	return checkLogin(ctx, n, func(ctx context.Context) error {
		c, err := dialStream(ctx, "harness", secure.Node(n))
		if code, _ := errors.AsType[stream.Code](err); code.Denied() {
			return secure.Rejected(err, "")
		} else if err != nil {
			return err
		}
		return c.Close()
	})
}

func checkLogin(ctx context.Context, n systems.Node, client func(context.Context) error) error {
	if err := secure.Node(n).Check(ctx, client); err != nil {
		return err
	}
	return web.CheckLogin(ctx, withAPIUser(n), "/api/overview", "The management API needs a password, and a user with the tag monitoring. Or remove http from target.running.")
}

// withAPIUser returns the node with the default user in its API's address, unless it has a user.
func withAPIUser(n systems.Node) systems.Node {
	if secure.Node(n).User == "" && n.Call != "" {
		n.Call = guest + ":" + guest + "@" + n.Call
	}
	return n
}

func hasCode(err error, code int) bool {
	failure, ok := errors.AsType[*amqp091.Error](err)
	return ok && failure.Code == code
}

func vhostOf(to secure.Endpoint) string { return cmp.Or(to.VHost, "/") }

// loginOf returns the login for either protocol. Without a user, that is the name in the client
// certificate if the node takes it, and otherwise the default user.
func loginOf(to secure.Endpoint) (stream.Login, error) {
	password, err := to.Password()
	return stream.Login{User: cmp.Or(to.User, guest), Password: cmp.Or(password, guest), VHost: vhostOf(to), External: to.User == "" && to.Cert != ""}, err
}

func dialAMQP(name string, to secure.Endpoint) (*amqp091.Connection, error) {
	login, err := loginOf(to)
	if err != nil {
		return nil, err
	}
	config := amqp091.Config{Heartbeat: heartbeat, Vhost: login.VHost, Properties: amqp091.Table{"connection_name": name}}
	if login.External {
		config.SASL = append(config.SASL, &amqp091.ExternalAuth{})
	}
	config.SASL = append(config.SASL, &amqp091.PlainAuth{Username: login.User, Password: login.Password})
	var deadline time.Time
	config.Dial = func(_, _ string) (net.Conn, error) {
		conn, err := to.DialWithin(context.Background(), dialTimeout)
		if err != nil {
			return nil, err
		}
		if deadline = time.Now().Add(dialTimeout); name == "harness" {
			deadline = deadline.Add(refusalMargin)
		}
		return conn, conn.SetDeadline(deadline) // the library clears it after the handshake
	}
	conn, err := amqp091.DialConfig("amqp://"+to.Address, config)
	if hasCode(err, amqp091.AccessRefused) && time.Now().After(deadline) { // the library takes any silence for a refusal
		err = errors.New("the node did not answer the login")
	}
	return conn, err
}

// refusalMargin lets the harness outwait the three seconds by which a node delays a refusal.
const refusalMargin = time.Second

func dialStream(ctx context.Context, name string, to secure.Endpoint) (*stream.Conn, error) {
	login, err := loginOf(to)
	if err != nil {
		return nil, err
	}
	sock, err := to.Dial(ctx)
	if err != nil {
		return nil, err
	}
	return stream.Open(ctx, sock, name, login)
}
