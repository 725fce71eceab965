package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"pestle/systems"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
)

// loginTimeout replaces dialTimeout with target.auth, whose handshakes take several round trips.
const loginTimeout = 3 * time.Second

var _ systems.LoginChecker = (*System)(nil)

// CheckLogin implements systems.LoginChecker.
func (s *System) CheckLogin(ctx context.Context, n systems.Node) error {
	to := secure.Node(n)
	return to.Check(ctx, func(ctx context.Context) error {
		_, err := describe(ctx, s.direct(), n.TCP)
		if !to.UsesTLS() && isSilence(err) {
			return &systems.LoginError{Cause: err} // or Check would try TLS, which a broker that is starting logs as an error
		}
		if err == nil || to.User != "" {
			return err
		}
		// A broker hangs up on a client that skips SASL. Asked for no mechanism, it lists its own.
		if answer, failed := s.direct().roundTrip(ctx, n.TCP, &kmsg.SASLHandshakeRequest{Version: 1}); failed == nil {
			if offered := answer.(*kmsg.SASLHandshakeResponse).SupportedMechanisms; len(offered) > 0 {
				return secure.Rejected(fmt.Errorf("the listener requires SASL authentication with %s", strings.Join(offered, " or ")), "")
			}
		}
		return err
	})
}

// isSilence reports whether a port was closed or gave no answer in time. A port that expects TLS
// rejects a request in plain text at once.
func isSilence(err error) bool {
	failure, ofNetwork := errors.AsType[*net.OpError](err)
	late := errors.Is(err, context.DeadlineExceeded) || errors.Is(err, net.ErrClosed)
	return late || ofNetwork && (failure.Timeout() || errors.Is(err, syscall.ECONNREFUSED))
}

func mechanismOf(to secure.Endpoint) (sasl.Mechanism, error) {
	password, err := to.Password()
	switch to.Mechanism {
	case target.SCRAMSHA256:
		return scram.Auth{User: to.User, Pass: password}.AsSha256Mechanism(), err
	case target.SCRAMSHA512:
		return scram.Auth{User: to.User, Pass: password}.AsSha512Mechanism(), err
	}
	return plain.Auth{User: to.User, Pass: password}.AsMechanism(), err
}

// logIn runs SASL on a new connection. Doing that below the client libraries serves kafka-go,
// franz-go and this package's own requests alike.
func logIn(ctx context.Context, conn net.Conn, to secure.Endpoint) error {
	mechanism, err := mechanismOf(to)
	if err != nil {
		return err
	}
	answer, err := exchange(ctx, conn, loginTimeout, &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: mechanism.Name()})
	if err != nil {
		return err
	}
	offer := answer.(*kmsg.SASLHandshakeResponse)
	if err := errorOf(offer.ErrorCode, nil); errors.Is(err, kerr.IllegalSaslState) {
		return secure.Rejected(err, "This listener has no SASL. Remove the user and password from target.auth, or name another listener.")
	} else if err != nil {
		return secure.Rejected(err, "Set target.auth.mechanism; the listener offers "+strings.ToLower(strings.Join(offer.SupportedMechanisms, ", "))+".")
	}
	session, message, err := mechanism.Authenticate(ctx, to.Address)
	for done := false; err == nil && !done; {
		if answer, err = exchange(ctx, conn, loginTimeout, &kmsg.SASLAuthenticateRequest{SASLAuthBytes: message}); err != nil {
			return err
		}
		step := answer.(*kmsg.SASLAuthenticateResponse)
		if err := errorOf(step.ErrorCode, step.ErrorMessage); err != nil {
			return secure.Rejected(err, "")
		}
		done, message, err = session.Challenge(step.SASLAuthBytes)
	}
	return cmp.Or(err, conn.SetDeadline(time.Time{}))
}
