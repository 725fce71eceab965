package artemis

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/Azure/go-amqp"

	"pestle/systems"
	"pestle/systems/internal/secure"
)

var _ systems.LoginChecker = System{}

// CheckLogin implements systems.LoginChecker.
func (System) CheckLogin(ctx context.Context, n systems.Node) error {
	return secure.Node(n).Check(ctx, func(ctx context.Context) error {
		err := manage(ctx, n, "isStarted", nil)
		if err == nil {
			return nil
		}
		failure, answered := errors.AsType[*amqp.Error](err)
		if answered {
			err = fmt.Errorf("%s: %s", failure.Condition, failure.Description)
		}
		switch text := err.Error(); {
		case strings.Contains(text, "does not have permission"):
			return secure.Rejected(err, "Give the user's role the permission manage, and let it create addresses and queues.")
		case answered && failure.Condition == amqp.ErrCondUnauthorizedAccess, strings.Contains(text, "auth failed"), strings.Contains(text, "auth mechanism"):
			return secure.Rejected(err, "")
		}
		return err
	})
}

// logIn opens a connection. Without a user, the broker may go by the client certificate.
func logIn(ctx context.Context, name string, to secure.Endpoint) (*amqp.Conn, error) {
	options := &amqp.ConnOptions{ContainerID: name, SASLType: amqp.SASLTypeAnonymous()}
	if to.User != "" {
		password, err := to.Password()
		if err != nil {
			return nil, err
		}
		options.SASLType = amqp.SASLTypePlain(to.User, password)
	}
	socket, err := to.Dial(ctx)
	if err != nil {
		return nil, err
	}
	conn, err := amqp.NewConn(ctx, socket, options)
	if err != nil {
		socket.Close()
	}
	return conn, err
}
