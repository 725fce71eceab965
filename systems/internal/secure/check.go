package secure

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"pestle/internal/setup"
	"pestle/systems"
	"pestle/systems/target"
)

const (
	loginTimeout = 4 * time.Second // limits one attempt of Check
	probeTimeout = time.Second     // limits the test whether a port expects TLS

	// TLSAdvice is the advice for a broker that does not accept plaintext.
	TLSAdvice = "Set target.auth.tls: true, or target.auth.ca for a private authority."

	// alertText starts the error for a TLS alert from the other side.
	alertText = "remote error: tls:"
)

var errHandshake = errors.New("TLS handshake")

// Rejected marks err as a broker's final answer to a login. advice may be "".
func Rejected(err error, advice string) error {
	return &systems.LoginError{Cause: err, Rejected: true, Advice: advice}
}

// Check calls login, which marks its protocol's refusals with Rejected, and explains any other
// failure. The error is a *systems.LoginError.
func (e Endpoint) Check(ctx context.Context, login func(context.Context) error) error {
	if err := e.CheckSources(); err != nil {
		return Rejected(err, "Provide it, or correct target.auth.")
	}
	attempt, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	err := login(attempt)
	if err == nil {
		return nil
	}
	if explained, ok := errors.AsType[*systems.LoginError](err); ok {
		return explained
	}
	const noTLS = "If this port has no TLS, name the one that has, or remove the TLS keys from target.auth."
	// Several client libraries keep only the text of an error.
	for _, known := range [][2]string{
		{"x509: certificate signed by unknown", "Set target.auth.ca to the certificate of the authority that signed the broker's."},
		{"x509: certificate has expired", "Renew the broker's certificate, or set target.auth.skip_verify: true."},
		{"x509: ", "Set target.auth.server_name to a name in the broker's certificate, and target.auth.ca to its authority."},
		{alertText, "Set target.auth.cert and target.auth.key to a client certificate that the broker trusts."},
		{"does not look like a TLS handshake", noTLS},
	} {
		if strings.Contains(err.Error(), known[0]) {
			return Rejected(err, known[1])
		}
	}
	switch {
	case strings.Contains(err.Error(), errHandshake.Error()):
		return &systems.LoginError{Cause: err, Advice: noTLS}
	case !e.UsesTLS() && e.expectsTLS(ctx):
		return Rejected(fmt.Errorf("the port expects TLS, and plain text failed: %w", err), TLSAdvice)
	}
	return &systems.LoginError{Cause: err}
}

// expectsTLS reports whether the port answers a TLS handshake. It sends nothing else.
func (e Endpoint) expectsTLS(ctx context.Context) bool {
	e.Auth = target.Auth{SkipVerify: true}
	conn, err := e.DialWithin(ctx, probeTimeout)
	if err != nil {
		return strings.Contains(err.Error(), alertText)
	}
	conn.Close()
	return true
}

// CreationDenied returns the error for an account that may not create a topic or one of its
// channels. It matches systems.ErrRefused.
func CreationDenied(name string, err error) error {
	return setup.Error(setup.Target, fmt.Errorf("%w: create %s: %w", systems.ErrRefused, name, err),
		"Give the account that permission, start workload.topic with a prefix that it may use, or name a topic in target.existing_topic.")
}
