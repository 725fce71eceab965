package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"time"

	"pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
)

// State is the state of a connection. The client has one connection to each cluster for
// publishing, and one more for each subscription.
type State string

// The states of a connection.
const (
	Disconnected   State = "disconnected"   // a connection or an attempt has ended
	Connecting     State = "connecting"     // the socket is being opened
	Authenticating State = "authenticating" // IDENTIFY, TLS and AUTH are in progress
	Ready          State = "ready"          // the node has accepted the client
	Streaming      State = "streaming"      // the node has accepted the subscription
	Backoff        State = "backoff"        // every node has failed, and the client waits to try again
	Fatal          State = "fatal"          // every node has refused the client for a lasting reason, so calls fail
)

// StateChange describes a new state of a connection.
type StateChange struct {
	State            State
	Cluster, Address string
	Topic, Channel   string // empty for the connection that publishes
	Err              error  // the reason for Disconnected, Backoff and Fatal; nil after a clean stop
}

// firstBackoff is the wait after all nodes have failed once. A connection that lasts this long
// resets the backoff.
const firstBackoff = 500 * time.Millisecond

// link keeps one connection to some node of a cluster.
type link struct {
	*Client
	cluster, topic, channel string
	clientID                string

	// serve uses a connection until it ends, and reports whether it completed any work.
	serve func(*nsqconn.Conn) (progressed bool, err error)
	// exhausted is called when every node has failed.
	exhausted func(err error, fatal bool)

	turn int    // index of the current address, modulo their number
	used *token // by the current attempt
}

// hasOldToken reports whether the token has changed since the current attempt began.
func (l *link) hasOldToken() bool { return l.used != l.token.Load() }

func (l *link) address() string {
	addresses := l.cfg.Clusters[l.cluster]
	return addresses[l.turn%len(addresses)]
}

func (l *link) enter(state State, err error) {
	if l.cfg.OnState != nil {
		l.cfg.OnState(StateChange{state, l.cluster, l.address(), l.topic, l.channel, err})
	}
}

// run tries the nodes in turn until the context ends. It waits only after all have failed.
func (l *link) run(ctx context.Context) {
	nodes := len(l.cfg.Clusters[l.cluster])
	var failures []error
	rounds, denials := 0, 0
	for l.turn = rand.N(nodes); ctx.Err() == nil; l.turn++ {
		if l.hasOldToken() {
			l.used, failures, rounds, denials = l.token.Load(), nil, 0, 0
		}
		worked, err := l.visit(ctx)
		if isDenial(err) {
			denials++
		}
		err = publicError(l.address(), err)
		if ctx.Err() != nil {
			l.enter(Disconnected, nil)
			return
		}
		l.enter(Disconnected, err)
		if worked {
			failures, rounds, denials = nil, 0, 0
		} else if failures = append(failures, err); len(failures) == nodes && !l.hasOldToken() {
			l.backOff(ctx, rounds, fmt.Errorf("%w: %w", ErrUnavailable, errors.Join(failures...)), denials == nodes)
			failures, rounds, denials = nil, rounds+1, 0
		}
	}
}

// visit connects to the current node and serves the connection. It reports whether the node
// worked for a while.
func (l *link) visit(ctx context.Context) (worked bool, err error) {
	conn, err := l.dial(ctx)
	if err != nil {
		return false, err
	}
	defer conn.Close()
	if conn.IsPestle() && !conn.Server.Capabilities.Has(nsq.AllCapabilities&^nsq.CapRetries) {
		return false, unsupported(conn, "the protocol of release 0.10.0; upgrade it")
	}
	l.enter(Ready, nil)
	if l.topic != "" {
		if int64(l.cfg.MaxInFlightBytes) != conn.Server.MaxInFlightBytes {
			return false, unsupported(conn, "MaxInFlightBytes")
		}
		if _, err := conn.Call(ctx, func(c *nsq.Client) { c.Subscribe(l.topic, l.channel) }); err != nil {
			return false, err
		}
		l.enter(Streaming, nil)
	}
	began := time.Now()
	progressed, err := l.serve(conn)
	if ctx.Err() == nil {
		l.counters.disconnects.Add(1)
		l.cfg.Log.Warn("pestle: lost a connection; reconnecting", "address", l.address(), "error", err)
	}
	return progressed || time.Since(began) >= firstBackoff, err
}

func (l *link) dial(ctx context.Context) (*nsqconn.Conn, error) {
	cfg := &l.cfg
	ctx, cancel := context.WithTimeoutCause(ctx, cfg.DialTimeout, fmt.Errorf("no response within %v", cfg.DialTimeout))
	defer cancel()
	l.enter(Connecting, nil)
	return nsqconn.Dial(ctx, l.address(), nsqconn.Config{
		Identify: nsq.ClientConfig{
			ClientID: l.clientID, Hostname: cfg.hostname, UserAgent: "pestle-go", Extended: true, Capabilities: nsq.AllCapabilities,
			HeartbeatMS: cfg.Heartbeat.Milliseconds(), MsgTimeoutMS: cfg.MessageTimeout.Milliseconds(), MaxInFlightBytes: int64(cfg.MaxInFlightBytes),
		},
		TLS: cfg.TLS, Token: l.used.secret,
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			socket, err := cfg.Dial(ctx, network, address)
			if err == nil {
				l.enter(Authenticating, nil)
			}
			return socket, err
		},
	})
}

// backOff waits before the next round. It does so after a fatal error too, because an operator
// may repair the token or the certificate.
func (l *link) backOff(ctx context.Context, rounds int, err error, fatal bool) {
	if fatal {
		l.enter(Fatal, err)
	} else {
		l.enter(Backoff, err)
	}
	l.exhausted(err, fatal)
	select {
	case <-ctx.Done():
	case <-l.used.replaced:
	case <-time.After(backoff(firstBackoff, rounds, l.cfg.MaxBackoff)):
		l.cfg.Log.Warn("pestle: no node of a cluster has accepted the client; trying again", "cluster", l.cluster, "error", err)
	}
}

// isDenial reports whether connecting to the same node again would fail in the same way.
func isDenial(err error) bool {
	var certificate *tls.CertificateVerificationError
	return !nsqconn.IsTemporary(err) || errors.As(err, &certificate) || errors.Is(err, errors.ErrUnsupported)
}

// backoff returns first × 2ⁿ, at most limit, less a random part of up to a fifth.
func backoff(first time.Duration, n int, limit time.Duration) time.Duration {
	const maxDoublings = 20 // prevents an overflow
	delay := min(first<<min(n, maxDoublings), limit)
	return delay - rand.N(delay/5+1)
}
