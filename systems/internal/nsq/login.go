package nsq

import (
	"context"
	"errors"
	"strings"

	wire "pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
	"pestle/systems"
	"pestle/systems/internal/secure"
	"pestle/systems/internal/web"
)

var _ systems.LoginChecker = System{}

// CheckLogin implements systems.LoginChecker.
func (s System) CheckLogin(ctx context.Context, n systems.Node) error {
	to := secure.Node(n)
	if err := to.Check(ctx, func(ctx context.Context) error { return s.logIn(ctx, to) }); err != nil {
		return err
	}
	return web.CheckLogin(ctx, n, "/stats", "")
}

func (s System) logIn(ctx context.Context, to secure.Endpoint) error {
	cfg, err := to.NSQConfig()
	if err != nil {
		return err
	}
	conn, err := nsqconn.Dial(ctx, to.Address, cfg)
	if err == nil {
		defer conn.Close()
		// A broker demands TLS only at the first command. Without a subscription, CLS does nothing else than fail.
		_, err = conn.Call(ctx, (*wire.Client).StartClose)
	}
	refusal, refused := errors.AsType[*nsqconn.Refusal](err)
	kind, _ := s.Describe() // the target is valid
	switch {
	case !refused:
		return err
	case cfg.TLS == nil && strings.Contains(refusal.Text, "TLS"):
		return secure.Rejected(err, secure.TLSAdvice)
	case conn == nil:
		return secure.Rejected(err, "")
	case conn.Server.AuthRequired && cfg.Token == "" && !kind.Own: // Pestle's broker also has grants without a token
		return secure.Rejected(errors.New("the server requires AUTH"), "")
	}
	return nil
}
