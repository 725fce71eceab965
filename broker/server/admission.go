package server

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"pestle/broker/internal/socket"
	"pestle/broker/nsq"
)

const (
	// reservedDescriptors is the number of file descriptors that admitted clients cannot
	// take. It covers the open journal files (about 20), the connections of the peers
	// (about 24), twice extraConnections, the listeners and the Go runtime.
	reservedDescriptors = 96

	// extraConnections is the number of connections above the limit that each client port
	// keeps open for long enough to send a refusal or answer a health check.
	extraConnections = 16

	// Bounds of the connection limit that is derived from the descriptor limit.
	minConnections = 8
	maxConnections = 1 << 20

	// warnEvery is the least time between two log lines about the same connection problem.
	warnEvery = 10 * time.Second
)

// connectionLimit returns the limit on client connections, given the configured value (0
// for the default) and the process's limit on open files.
func connectionLimit(configured int, descriptors uint64) (int, error) {
	fit := max(minConnections, int(min(descriptors, maxConnections+reservedDescriptors))-reservedDescriptors)
	switch {
	case configured == 0:
		return fit, nil
	case configured < 0 || configured > fit:
		return 0, fmt.Errorf("--max-connections is %d, but must be 1 to %d: the process may open %d files, and %d are reserved for the journal and the other nodes; lower the flag or raise the limit (ulimit -n)",
			configured, fit, descriptors, reservedDescriptors)
	}
	return configured, nil
}

// admission limits the number of client connections, TCP and HTTP together.
type admission struct {
	limit     int64
	open      atomic.Int64
	tcp, http port
	log       *slog.Logger

	refusalLog, acceptLog throttle
}

// port holds the connections of one listener that are above the limit.
type port struct {
	extra   socket.Lobby
	refused atomic.Uint64
}

func newAdmission(cfg Config) (*admission, error) {
	var files unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &files); err != nil {
		return nil, fmt.Errorf("read the limit on open files: %w", err)
	}
	limit, err := connectionLimit(cfg.MaxConnections, files.Cur)
	if err != nil {
		return nil, err
	}
	a := &admission{limit: int64(limit), log: cfg.Log}
	a.tcp.extra.Size, a.http.extra.Size = extraConnections, extraConnections
	return a, nil
}

// admit reports whether there is room for another connection. If so, the caller must call
// release once that connection is closed.
func (a *admission) admit() bool {
	for n := a.open.Load(); n < a.limit; n = a.open.Load() {
		if a.open.CompareAndSwap(n, n+1) {
			return true
		}
	}
	return false
}

func (a *admission) release() { a.open.Add(-1) }

// refusal counts and logs a refused client, and returns the explanation to send to it.
func (a *admission) refusal(p *port, client string) string {
	p.refused.Add(1)
	if a.refusalLog.allow() {
		a.log.Warn("refusing new clients at the connection limit; look for a client that leaks connections, or raise --max-connections and the limit on open files",
			"limit", a.limit, "client", client, "refused_total", a.tcp.refused.Load()+a.http.refused.Load())
	}
	return fmt.Sprintf("the broker has reached its limit of %d client connections; try again later", a.limit)
}

// refuseTCP sends an NSQ error frame and closes the connection, which must have entered
// a.tcp.extra. It first reads what the client sends, because closing with unread input
// would reset the connection and could discard the frame.
func (a *admission) refuseTCP(sock net.Conn) {
	defer a.tcp.extra.Leave(sock)
	defer sock.Close()
	frame := nsq.AppendFrame(nil, nsq.FrameError, []byte(string(nsq.CodeTooManyConnections)+" "+a.refusal(&a.tcp, sock.RemoteAddr().String())))
	// Errors mean that the client is gone, and need no handling.
	_ = sock.SetDeadline(time.Now().Add(hangUpGrace))
	_, _ = sock.Write(frame)
	if tcp, ok := sock.(*net.TCPConn); ok {
		_ = tcp.CloseWrite()
	}
	_, _ = io.Copy(io.Discard, sock)
}

// httpListener applies the connection limit to the HTTP or HTTPS port.
type httpListener struct {
	*net.TCPListener
	admission *admission
}

// httpConn is an HTTP connection that gives up its place when it is closed.
type httpConn struct {
	*net.TCPConn
	extra bool // the connection is above the limit
	leave func()
}

// Accept returns the next connection, even if it is above the limit.
func (l httpListener) Accept() (net.Conn, error) {
	sock, err := l.AcceptTCP()
	if err != nil {
		return nil, err
	}
	a := l.admission
	if a.admit() {
		return &httpConn{TCPConn: sock, leave: sync.OnceFunc(a.release)}, nil
	}
	a.http.extra.Enter(sock)
	return &httpConn{TCPConn: sock, extra: true, leave: func() { a.http.extra.Leave(sock) }}, nil
}

// Close closes the connection and makes room for another.
func (c *httpConn) Close() error {
	defer c.leave()
	return c.TCPConn.Close()
}

// connKey is the context key of a request's *httpConn.
type connKey struct{}

// guard makes server serve one request on a connection above the limit, and only if an
// operator needs that request to monitor or repair the node.
func (a *admission) guard(server *http.Server) {
	next := server.Handler
	server.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		if secure, ok := c.(*tls.Conn); ok {
			c = secure.NetConn()
		}
		return context.WithValue(ctx, connKey{}, c)
	}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c, ok := r.Context().Value(connKey{}).(*httpConn); ok && c.extra {
			w.Header().Set("Connection", "close")
			if !servedAtLimit(r.URL.Path) {
				w.Header().Set("Retry-After", "1")
				respond(w, nil, &httpError{Status: http.StatusServiceUnavailable, Code: "TOO_MANY_CONNECTIONS", Detail: a.refusal(&a.http, r.RemoteAddr)})
				return
			}
			a.http.extra.Busy(c.TCPConn)
		}
		next.ServeHTTP(w, r)
	})
}

func servedAtLimit(path string) bool {
	switch path {
	case "/ping", "/info", "/stats", "/metrics", "/cluster":
		return true
	}
	return isProbe(path) || strings.HasPrefix(path, "/cluster/")
}

// throttle limits a log line to one in every warnEvery.
type throttle struct {
	mu   sync.Mutex
	last time.Time
}

func (t *throttle) allow() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.last) < warnEvery {
		return false
	}
	t.last = time.Now()
	return true
}
