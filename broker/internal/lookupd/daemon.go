package lookupd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync"
	"time"
)

// The defaults of a Config. The durations are nsqlookupd's.
const (
	DefaultInactiveTimeout   = 5 * time.Minute
	DefaultTombstoneLifetime = 45 * time.Second
	DefaultMaxConnections    = 4096
	DefaultMaxRegistrations  = 500_000
)

const (
	readTimeout  = 10 * time.Second // limits reading an HTTP request
	writeTimeout = 30 * time.Second // limits writing any response
	idleTimeout  = 15 * time.Second // closes an unused HTTP connection, so that consumers that poll rarely hold none

	// maxHeaderBytes limits the line and headers of an HTTP request.
	maxHeaderBytes = 16 << 10

	// acceptPause is the delay after a failed accept, which usually means that the process is
	// out of file descriptors.
	acceptPause = 100 * time.Millisecond
)

// Config configures a Daemon. Every field is required unless its comment says otherwise.
type Config struct {
	TCPAddress        string        // host:port for brokers; port 0 picks a free port
	HTTPAddress       string        // host:port for consumers and tools; port 0 picks a free port
	BroadcastAddress  string        // host at which brokers reach the HTTP port; defaults to the host name, or to a loopback HTTPAddress
	AllowHosts        []string      // public names, besides the daemon's own, under which HTTP is served; may be empty
	Version           string        // release of nsqlookupd that the daemon reports
	InactiveTimeout   time.Duration // time without a ping after which a broker is not listed
	TombstoneLifetime time.Duration
	MaxConnections    int // for each of the two ports; further connections wait in the listen queue
	MaxRegistrations  int // number of names plus number of pairs of name and broker
	Log               *slog.Logger
}

// Daemon is a replacement for nsqlookupd.
type Daemon struct {
	cfg      Config
	self     Producer
	now      func() time.Time
	tcp, web net.Listener
	registry *registry
	large    chan struct{} // holds a token for each response in progress whose size grows with the registry
}

// maxLarge is the capacity of Daemon.large.
const maxLarge = 4

// Listen binds the daemon's ports. The caller must then call Run.
func Listen(cfg Config) (*Daemon, error) {
	hostname, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("get the host name: %w", err)
	}
	tcp, err := net.Listen("tcp", cfg.TCPAddress)
	if err != nil {
		return nil, fmt.Errorf("--tcp-address: %w", err)
	}
	web, err := net.Listen("tcp", cfg.HTTPAddress)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("--http-address: %w", err), tcp.Close())
	}
	reachedAt := hostname
	if ip := web.Addr().(*net.TCPAddr).IP; ip.IsLoopback() { // the host name would not lead to this listener
		reachedAt = ip.String()
	}
	return &Daemon{
		cfg: cfg, now: time.Now, tcp: limit(tcp, cfg), web: limit(web, cfg),
		registry: newRegistry(cfg.MaxRegistrations, cfg.TombstoneLifetime), large: make(chan struct{}, maxLarge),
		self: Producer{
			Hostname: hostname, BroadcastAddress: cmp.Or(cfg.BroadcastAddress, reachedAt), Version: cfg.Version,
			TCPPort: tcp.Addr().(*net.TCPAddr).Port, HTTPPort: web.Addr().(*net.TCPAddr).Port,
		},
	}, nil
}

// TCPAddr returns the address that brokers connect to.
func (d *Daemon) TCPAddr() net.Addr { return d.tcp.Addr() }

// HTTPAddr returns the address of the HTTP server.
func (d *Daemon) HTTPAddr() net.Addr { return d.web.Addr() }

// Run serves until ctx is done, and then closes all connections.
func (d *Daemon) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	server := &http.Server{
		Handler: d.refuseOtherSites(d.routes()), ErrorLog: slog.NewLogLogger(d.cfg.Log.Handler(), slog.LevelError),
		ReadTimeout: readTimeout, WriteTimeout: writeTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaderBytes,
	}
	var workers sync.WaitGroup
	workers.Go(func() { d.acceptBrokers(ctx, &workers) })
	workers.Go(func() {
		<-ctx.Done()
		d.tcp.Close()
		_ = server.Close() // it fails only if the listener is closed already
	})
	err := server.Serve(d.web)
	cancel()
	workers.Wait()
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

func (d *Daemon) acceptBrokers(ctx context.Context, workers *sync.WaitGroup) {
	for ctx.Err() == nil {
		sock, err := d.tcp.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		} else if err != nil {
			d.cfg.Log.Error("cannot accept a connection", "error", err)
			time.Sleep(acceptPause)
			continue
		}
		workers.Go(func() {
			defer sock.Close()
			defer context.AfterFunc(ctx, func() { sock.Close() })()
			d.serveBroker(sock)
		})
	}
}

// limitedListener accepts no connection while a given number of them is open.
type limitedListener struct {
	net.Listener
	slots  chan struct{}
	closed context.Context
	cancel context.CancelFunc
	warn   func()
}

func limit(l net.Listener, cfg Config) net.Listener {
	closed, cancel := context.WithCancel(context.Background())
	var last time.Time
	return &limitedListener{l, make(chan struct{}, cfg.MaxConnections), closed, cancel, func() {
		if time.Since(last) > time.Minute {
			last = time.Now()
			cfg.Log.Warn("too many connections; new ones wait until others close", "address", l.Addr().String(), "advice", "raise --max-connections")
		}
	}}
}

// Accept implements net.Listener. Only one goroutine may call it.
func (l *limitedListener) Accept() (net.Conn, error) {
	if len(l.slots) == cap(l.slots) {
		l.warn()
	}
	select {
	case l.slots <- struct{}{}:
	case <-l.closed.Done():
		return nil, net.ErrClosed
	}
	release := sync.OnceFunc(func() { <-l.slots })
	sock, err := l.Listener.Accept()
	if err != nil {
		release()
		return nil, err
	}
	return &limitedConn{sock, release}, nil
}

// Close implements net.Listener.
func (l *limitedListener) Close() error {
	l.cancel()
	return l.Listener.Close()
}

type limitedConn struct {
	net.Conn
	release func()
}

// Close implements net.Conn.
func (c *limitedConn) Close() error {
	c.release()
	return c.Conn.Close()
}
