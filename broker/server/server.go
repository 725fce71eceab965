package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"time"

	"pestle/broker/internal/access"
	"pestle/broker/internal/peer"
	"pestle/broker/internal/poll"
	"pestle/broker/nsq"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
)

// Config configures a Server. Every field is required unless its comment says otherwise.
type Config struct {
	Core step.Config

	TCPAddress       string // host:port for NSQ clients; port 0 picks a free port
	HTTPAddress      string // host:port for HTTP; port 0 picks a free port
	PeerAddress      string // host:port for other cluster nodes; if empty, none can connect
	BroadcastAddress string // host that clients are told to connect to; defaults to the host name, or to a loopback TCPAddress

	// The ports that clients are told to connect to. If 0, they are those of the listeners.
	BroadcastTCPPort, BroadcastHTTPPort uint16

	// AllowHosts lists the public names, besides the node's own, under which HTTP requests need no
	// credentials. It may be empty.
	AllowHosts []string

	LookupdAddresses []string // TCP addresses of the nsqlookupd daemons to register with; may be empty

	// Access identifies clients and holds their permissions. If it is nil, every client may
	// do everything.
	Access *access.Guard

	// PeerTLS makes the nodes authenticate each other. If it is nil, they use plaintext.
	PeerTLS *peer.TLS

	// MaxConnections limits the client connections, TCP and HTTP together. If it is 0, the
	// limit is derived from the process's limit on open files.
	MaxConnections int

	// StopGrace is the longest time for which a graceful stop lets consumers finish the
	// messages that they hold. It may be 0.
	StopGrace time.Duration

	Stats StatsConfig // optional
	TLS   TLSConfig   // optional

	// Options holds the settings that /config/NAME serves, by name. It may be nil. The server
	// adds nsqlookupd_tcp_addresses.
	Options map[string]Option

	// AdminUI, if it is not nil, returns the handler of AdminUIPath. It is given the HTTP API, and
	// a function that reports whether a request names this node.
	AdminUI func(api http.Handler, knowsHost func(*http.Request) bool) http.Handler

	FS    datadir.FS
	Clock Clock
	Log   *slog.Logger
}

// stopTimeout is the time limit for a graceful stop, in addition to Config.StopGrace.
const stopTimeout = 10 * time.Second

// Server is a broker node with its listeners and its data directory.
type Server struct {
	cfg  Config
	lock io.Closer
	http *http.Server

	*listeners
	*engine
	*httpAPI
}

// Open checks and locks the data directory, and binds the ports. The caller must then call Run;
// otherwise the lock and the ports are held until the process exits.
func Open(cfg Config) (*Server, error) {
	admission, err := newAdmission(cfg)
	if err != nil {
		return nil, err
	}
	security, err := newSecurity(cfg)
	if err != nil {
		return nil, err
	}
	nsqdFiles, err := datadir.Check(cfg.FS)
	if err != nil {
		return nil, err
	}
	if len(nsqdFiles) > 0 {
		cfg.Log.Warn("the data directory also contains files written by nsqd; this broker will not deliver the messages in them",
			"file", nsqdFiles[0], "files", len(nsqdFiles), "advice", "move them to a directory of their own, and copy their messages with pestle import-nsq DIR")
	}
	lock, err := cfg.FS.Lock()
	if err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	largest := max(cfg.Core.Limits.MaxMessageSize, cfg.Core.Limits.MaxBodySize)
	if cfg.Core.Tick == 0 {
		cfg.Core.Tick = tickFor(largest)
	}
	cfg.Core.LatencyWindow = cfg.Stats.latencyWindow()
	if cfg.Core.AccessControl = cfg.Access != nil; cfg.Access != nil {
		cfg.Access.ExpectCluster()
	}
	s := &Server{cfg: cfg, lock: lock}
	s.engine = newEngine(&s.cfg)
	s.listeners = &listeners{cfg: &s.cfg, engine: s.engine, admission: admission, security: security, input: newBudget(max(maxInput, 4*largest))}
	s.httpAPI = &httpAPI{cfg: &s.cfg, engine: s.engine, listeners: s.listeners, limits: cfg.Core.Limits, started: time.Now()}
	if s.limits == (nsq.Limits{}) {
		s.limits = nsq.DefaultLimits()
	}
	s.limits.TLS = security.config != nil
	s.cfg.Core.Limits = s.limits
	if err := s.listenAll(); err != nil {
		return nil, errors.Join(err, s.closeListeners(), lock.Close())
	}
	if err := errors.Join(s.advertise(), s.prepareRegistration()); err != nil {
		return nil, errors.Join(err, s.closeListeners(), lock.Close())
	}
	s.hosts = s.ownHosts()
	if s.poller = poll.New(); s.poller != nil {
		s.mail.Notify = s.poller.Interrupt
	}
	s.peers = s.newTransport()
	s.http = s.newHTTP()
	s.addAdminUI()
	s.secureHTTP()
	admission.guard(s.http)
	return s, nil
}

// Ready returns a channel that is closed once recovery is complete and the server accepts
// clients.
func (s *Server) Ready() <-chan struct{} { return s.ready }

// Run recovers the state in the data directory and serves until ctx is cancelled. It then
// stops gracefully and returns nil. If Run returns an *ExitError, the process must exit at
// once: the sockets are closed, but the directory stays locked. Any other error is a
// failure to start.
func (s *Server) Run(ctx context.Context) error {
	s.warnOfOpenPorts(ctx)
	defer s.registration.start(ctx)()
	go s.serveHTTP()
	defer s.startTLS()()
	l, err := s.recover(ctx, s.advertised, s.registration)
	if err != nil {
		if errors.Is(err, context.Canceled) {
			s.cfg.Log.Info("stopped during the migration; the data directory is unchanged")
			err = nil
		}
		s.peers.Close()
		s.poller.Close()
		return errors.Join(err, s.http.Close(), s.tcp.Close(), s.disk.Close(), s.lock.Close())
	}
	rules := l.access
	over := s.start(l)
	s.conns.Go(func() { s.catchUpOnAccess(rules) })
	s.conns.Go(func() { s.accept(ctx) })
	s.conns.Go(s.pushToStatsd)
	s.conns.Go(s.sampleStats)
	s.conns.Go(s.awaitCatchUp)
	s.peers.Serve()
	go s.cfg.Access.Watch(s.ended)

	select {
	case err = <-over:
	case <-ctx.Done():
		err = s.stop(over)
	}
	s.tcp.Close()
	s.peers.Close()
	s.input.removeLimit()
	if err != nil {
		// Close HTTP before s.ended. A pending request has an unknown outcome, so it must
		// not receive a refusal.
		_ = s.http.Close()
		close(s.aborted)
		s.closeConns()
		close(s.ended)
		return s.asStartError(err)
	}
	close(s.ended)
	return s.close(l)
}

// asStartError turns an *ExitError into an ordinary startup error if the server never
// became ready, since no client has been acknowledged yet.
func (s *Server) asStartError(err error) error {
	var exit *ExitError
	select {
	case <-s.ready:
	default:
		if errors.As(err, &exit) {
			return errors.New(exit.Reason)
		}
	}
	return err
}

func (s *Server) serveHTTP() {
	if err := s.http.Serve(httpListener{s.web.(*net.TCPListener), s.admission}); !errors.Is(err, http.ErrServerClosed) {
		s.cfg.Log.Error("the HTTP server stopped", "error", err)
	}
}

// stop asks the core for a graceful stop and waits for it.
func (s *Server) stop(over <-chan error) error {
	s.tcp.Close()
	s.mail.Put(message{event: step.Event{Kind: step.EvStop, N: int(s.cfg.StopGrace.Milliseconds())}})
	limit := time.NewTimer(s.cfg.StopGrace + stopTimeout)
	defer limit.Stop()
	select {
	case err := <-over:
		return err
	case <-limit.C:
		return &ExitError{Reason: fmt.Sprintf("the graceful stop did not complete within %v because the disk is not responding", s.cfg.StopGrace+stopTimeout)}
	}
}

// close releases the server's resources after the loop has stopped gracefully.
func (s *Server) close(l *loop) error {
	for _, c := range l.conns {
		c.finish()
	}
	s.conns.Wait()
	s.diskWorkers.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), hangUpGrace)
	defer cancel()
	if s.http.Shutdown(ctx) != nil {
		_ = s.http.Close() // abort the requests that outlast the grace period
	}
	return errors.Join(s.disk.Close(), s.lock.Close())
}
