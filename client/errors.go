package client

import (
	"cmp"
	"errors"
	"fmt"

	"pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
)

// Every error of a publish wraps exactly one of these two, and also its cause.
var (
	// ErrNotStored means that this publish has not stored the message, and never will.
	ErrNotStored = errors.New("the message was not stored")
	// ErrOutcomeUnknown means that the message may have been stored, or may still be.
	ErrOutcomeUnknown = errors.New("the message may have been stored")
)

// Further errors to test with errors.Is. A feature that the broker lacks gives
// errors.ErrUnsupported.
var (
	// ErrInvalid means that a name, a message or an argument can never be accepted.
	ErrInvalid = errors.New("invalid argument")
	// ErrUnavailable means that the client has no connection to a cluster that it needs, or that
	// the node of a Fetch cannot reach a majority.
	ErrUnavailable = errors.New("not connected to a broker")
	// ErrLeaseLost means that a delivery can no longer be answered: it has been answered, its
	// lease has expired, or its connection has ended.
	ErrLeaseLost = errors.New("the message is no longer in flight to this consumer")
	// ErrAbandoned means that a shutdown has stopped waiting for handlers or publishes.
	ErrAbandoned = errors.New("the shutdown has abandoned work")
	// ErrClosed means that Close was called.
	ErrClosed = errors.New("the client is closed")
)

// BrokerError is an error that a broker sent. Find it with errors.As.
type BrokerError struct {
	Address string
	Code    string // the most specific code, such as TOPIC_FULL or E_UNAUTHORIZED; see docs/broker/errors.md
	Text    string

	info nsq.ErrorInfo
}

func (e *BrokerError) Error() string {
	return e.Address + ": " + (&nsqconn.Refusal{Code: nsq.Code(e.Code), Text: e.Text}).Error()
}

// Is maps the broker's codes to the errors that the client itself gives for the same reason.
func (e *BrokerError) Is(target error) bool {
	return target == ErrLeaseLost && e.Code == "LEASE_LOST" || target == errors.ErrUnsupported && e.Code == "FEATURE_LEVEL_TOO_LOW"
}

func newBrokerError(address string, f nsq.Failure) *BrokerError {
	code := cmp.Or(f.Cause, f.Code)
	switch code { // callers see the same codes as from nsqd, and for a refused connection
	case nsq.CodeForbidden:
		code = nsq.CodeUnauthorized
	case nsq.CodeNeedsToken:
		code = nsq.CodeAuthFirst
	}
	return &BrokerError{Address: address, Code: string(code), Text: f.Text, info: f.Info()}
}

// publicError replaces an error frame with a BrokerError.
func publicError(address string, err error) error {
	if refusal, ok := errors.AsType[*nsqconn.Refusal](err); ok && refusal.Code != "" {
		return newBrokerError(address, refusal.Failure())
	}
	return err
}

func unsupported(conn *nsqconn.Conn, feature string) error {
	return fmt.Errorf("%w: the broker at %s (version %.40q) does not have %s", errors.ErrUnsupported, conn.Address, conn.Server.Version, feature)
}

func checkName(kind, name string) error {
	if !nsq.ValidName(name) {
		return fmt.Errorf("%w: the %s is %.80q; a name has 1 to 64 letters, digits, dots, underscores and hyphens, and may end in #ephemeral", ErrInvalid, kind, name)
	}
	return nil
}
