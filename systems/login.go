package systems

import "context"

// LoginChecker is a System that can tell why an external broker does not accept Pestle.
type LoginChecker interface {
	// CheckLogin connects to each of a node's addresses and logs in. It changes nothing. The
	// error is a *LoginError.
	CheckLogin(ctx context.Context, n Node) error
}

// LoginError is a failed attempt to connect and log in.
type LoginError struct {
	Cause    error  // the server's own error, if it gave one
	Rejected bool   // whether waiting cannot help, unlike with a broker that is still starting
	Advice   string // full sentences; "" if the credentials or, without Rejected, the address are to be checked
}

func (e *LoginError) Error() string { return e.Cause.Error() }
func (e *LoginError) Unwrap() error { return e.Cause }
