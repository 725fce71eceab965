package server

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"pestle/broker/core"
	"pestle/broker/internal/access"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// The least and the longest pause before the AUTH hook is asked again about a
// consumer, after it has failed.
const (
	minHookRetry = time.Second
	maxHookRetry = 16 * time.Second
)

// nextHookRetry returns the pause that follows the given one, which is 0 after a success.
func nextHookRetry(last time.Duration) time.Duration {
	return min(max(2*last, minHookRetry), maxHookRetry)
}

// outlastsOutage reports whether a consumer keeps its last identity, which may be nil, although
// identifying it again has failed with err. As in nsqd, an outage of the hook does not stop consumers.
func outlastsOutage(last *access.Identity, err error) bool {
	return errors.Is(err, access.ErrHookFailed) && last != nil && last.Kind == access.FromHook
}

// connAccess keeps the core informed of what the client on one connection may do. It
// identifies the client again when its credentials expire or the access rules change.
type connAccess struct {
	listeners *listeners
	conn      *conn
	remote    string

	secret    chan string // receives the secret of the connection's one AUTH
	handshake chan tls.ConnectionState
	reported  chan struct{} // signals that the core will know of the handshake before any later input
	who       atomic.Pointer[access.Identity]

	// The remaining fields belong to the goroutine that runs watch.
	credentials access.Credentials
	changed     <-chan struct{}
	expiry      *time.Timer
	retry       time.Duration
}

// guardConn restricts a new connection, if the broker has access control. It must be called
// after EvOpened is posted and before the connection is read.
func (s *listeners) guardConn(c *conn) {
	if s.cfg.Access == nil {
		if s.engine.unguarded.Load() {
			c.post(step.Event{Kind: step.EvRefused, Text: unguardedText})
		}
		return
	}
	a := &connAccess{
		listeners: s, conn: c, remote: c.sock.RemoteAddr().String(), expiry: time.NewTimer(never),
		secret: make(chan string, 1), handshake: make(chan tls.ConnectionState), reported: make(chan struct{}, 1),
	}
	a.who.Store(&access.Identity{Kind: access.Anonymous})
	a.credentials.NSQ = true
	a.credentials.RemoteIP, _, _ = net.SplitHostPort(a.remote)
	c.access = a
	a.identify(s.cfg.Access.Identify, false) // without a secret, this does not call the hook
	go a.watch()
}

// watch runs until the connection has ended.
func (a *connAccess) watch() {
	defer a.expiry.Stop()
	guard := a.listeners.cfg.Access
	for {
		select {
		case a.credentials.Secret = <-a.secret:
			a.identify(guard.Identify, true)
		case state := <-a.handshake:
			a.credentials.TLS = &state
			a.identify(guard.Identify, false)
			a.reported <- struct{}{}
		case <-a.changed:
			a.identify(guard.Recheck, false)
		case <-a.expiry.C:
			a.identify(guard.Recheck, false)
		case <-a.conn.gone:
			return
		}
	}
}

// secured passes on the result of a TLS handshake. The reader goroutine calls it before it
// forwards any decrypted input. It does nothing on a nil connAccess.
func (a *connAccess) secured(state tls.ConnectionState) {
	if a != nil {
		a.handshake <- state
		<-a.reported
	}
}

// identify finds the client's current rights, and sends them to the core.
func (a *connAccess) identify(find func(context.Context, access.Credentials) (*access.Identity, error), answersAuth bool) {
	guard := a.listeners.cfg.Access
	a.changed = guard.Changed() // before find, so that no change is missed
	a.expiry.Stop()
	who, err := find(context.Background(), a.credentials)
	var out step.Access
	if err != nil {
		out.Code, out.Text = authError(err)
		a.listeners.refusals.Add(a.listeners.cfg.Log, time.Now(), a.name(answersAuth), a.remote, "AUTH", err.Error())
	}
	switch {
	case err == nil:
		if a.retry = 0; !who.Expires.IsZero() {
			a.expiry.Reset(time.Until(who.Expires))
		}
	case outlastsOutage(a.who.Load(), err):
		who = a.who.Load()
		a.retry = nextHookRetry(a.retry)
		a.expiry.Reset(a.retry)
	}
	if who != nil {
		a.who.Store(who)
		out.Rights, out.AnswersAuth, out.AskForAuth = who, answersAuth, asksForAuth(who)
		out.Identified, out.Identity, out.IdentityURL, out.Permissions = who.Kind != access.Anonymous, who.Name, who.URL, who.Count()
	}
	a.listeners.engine.mail.Put(message{call: func(c *core.Core, _ step.Time, fx *step.Effects) { c.SetAccess(a.conn.id, out, fx) }})
}

// asksForAuth reports whether the broker says that it requires AUTH. NSQ's clients then refuse
// to connect without a secret, and otherwise do not send theirs.
func asksForAuth(who *access.Identity) bool {
	return who.Kind != access.Anonymous || !who.MayAny(access.Publish|access.Subscribe)
}

// name returns the client's name for the log line about invalid credentials.
func (a *connAccess) name(newCredentials bool) string {
	if newCredentials {
		return "unknown"
	}
	return a.who.Load().String()
}

// authError returns nsqd's error for invalid credentials. The details are only in the log.
func authError(err error) (nsq.Code, string) {
	if errors.Is(err, access.ErrUnknown) {
		return nsq.CodeUnauthorized, "AUTH no authorizations found"
	}
	return nsq.CodeAuthFailed, "AUTH failed"
}

// accessEffect performs an FxAuthenticate or FxDenied.
func (l *loop) accessEffect(e *step.Effect) {
	c := l.conns[e.Conn]
	switch {
	case c == nil:
	case e.Kind == step.FxAuthenticate:
		c.access.secret <- string(e.Data) // never blocks: a connection has at most one AUTH
	default:
		s, who, reason := c.access.listeners, c.access.who.Load(), "the client has no grant for this"
		if !asksForAuth(who) {
			reason += "; NSQ clients do not send their token while the access file lets anonymous clients publish or subscribe"
		}
		s.refusals.Add(s.cfg.Log, time.Now(), who.String(), c.access.remote, e.Text, reason)
	}
}
