package nats

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
	"pestle/systems/internal/secure"
	"pestle/systems/internal/web"
	"pestle/systems/target"
	"pestle/workload"
)

var _ systems.LoginChecker = System{}

// CheckLogin implements systems.LoginChecker.
func (System) CheckLogin(ctx context.Context, n systems.Node) error {
	err := secure.Node(n).Check(ctx, func(ctx context.Context) error {
		err := pingJetStream(ctx, n)
		says := func(text string) bool { return err != nil && strings.Contains(strings.ToLower(err.Error()), text) }
		switch {
		case errors.Is(err, nats.ErrSecureConnWanted):
			return secure.Rejected(err, "The server has no TLS. Remove the TLS keys from target.auth.")
		case errors.Is(err, nats.ErrPermissionViolation):
			return secure.Rejected(err, "Let the user publish to $JS.API.INFO, and subscribe to _INBOX.>.")
		case errors.Is(err, jetstream.ErrJetStreamNotEnabled), errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount):
			return &systems.LoginError{Cause: err, Advice: "Enable JetStream on the server (-js), and for the user's account."}
		case slices.ContainsFunc([]string{"authorization", "authentication", "nkey"}, says):
			return secure.Rejected(err, "")
		}
		return err
	})
	if err != nil {
		return err
	}
	return web.CheckLogin(ctx, web.Anonymous(n), "/varz", "")
}

// pingJetStream returns nil if JetStream answers the user through a node.
func pingJetStream(ctx context.Context, n systems.Node) error {
	return withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) error {
		_, err := js.AccountInfo(ctx)
		return err
	})
}

// withJetStream calls do with a new connection. A server does not answer a request that the user
// may not make, but reports it separately. That report ends the call, and becomes its error.
func withJetStream(ctx context.Context, n systems.Node, do func(context.Context, jetstream.JetStream) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	js, err := dial(n, nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { cancel(err) }))
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	if err := do(ctx, js); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

// login returns the option that applies target.auth, which may be nil.
func login(auth *target.Auth) nats.Option {
	return func(o *nats.Options) error {
		e := secure.Broker(workload.Broker{}, auth) // the library verifies the host of each server's URL
		var errs [4]error
		o.User, o.Secure = e.User, e.UsesTLS()
		o.Password, errs[0] = e.Password()
		o.Token, errs[1] = e.Token()
		o.TLSConfig, errs[2] = e.Config()
		if e.CredentialsFile != "" {
			errs[3] = nats.UserCredentials(e.CredentialsFile)(o)
		}
		return errors.Join(errs[:]...)
	}
}

// redirects maps the servers' own addresses to those that a client dials.
type redirects map[string]string

// Dial implements nats.CustomDialer.
func (r redirects) Dial(network, address string) (net.Conn, error) {
	return net.DialTimeout(network, r[address], time.Second)
}
