package client

import (
	"bytes"
	"runtime"
	"slices"
	"sync"
)

// role says which of the application's functions one of the client's goroutines runs.
type role uint8

const (
	outsider role = iota // the goroutine is not the client's
	runsHandlers
	runsCallbacks
)

// roles knows the goroutines that a shutdown waits for, so that none of them waits for the shutdown.
// Close has no context that could tell it who calls.
type roles struct{ byGoroutine sync.Map }

// assume gives a goroutine a role until the result is called.
func (r *roles) assume(id string, as role) (leave func()) {
	r.byGoroutine.Store(id, as)
	return func() { r.byGoroutine.Delete(id) }
}

func (r *roles) ofCaller() role {
	if as, ok := r.byGoroutine.Load(goroutineID()); ok {
		return as.(role)
	}
	return outsider
}

// goroutineID returns the number in the first line of a stack trace, "goroutine 7 [running]:".
func goroutineID() string {
	line := make([]byte, 32)
	id, _, _ := bytes.Cut(bytes.TrimPrefix(line[:runtime.Stack(line, false)], []byte("goroutine ")), []byte(" "))
	return string(id)
}

// isInCallback reports whether the caller runs a callback of any client.
func isInCallback() bool {
	return slices.ContainsFunc(listOpenClients(), func(c *Client) bool { return c.roles.ofCaller() == runsCallbacks })
}
