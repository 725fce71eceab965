package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"pestle/broker/internal/access"
	"pestle/broker/step"
)

// acceptPause is the delay after a failed accept, which usually means that the process is
// out of file descriptors.
const acceptPause = 100 * time.Millisecond

// listeners owns the node's ports, accepts NSQ connections, and holds the limits that TCP and
// HTTP clients share.
type listeners struct {
	cfg    *Config
	engine *engine

	tcp          net.Listener
	web          net.Listener
	secureWeb    net.Listener // nil without HTTPS
	peerListener net.Listener // nil if Config.PeerAddress is empty

	security  *security
	admission *admission
	input     *budget
	refusals  access.RefusalLog
	clients   atomic.Int64   // number of open client connections
	open      sync.Map       // has a *conn as the key for each of them
	conns     sync.WaitGroup // waits for the accept loop and the connections
}

func (s *listeners) listenAll() (err error) {
	if s.tcp, err = listen("--tcp-address", s.cfg.TCPAddress); err != nil {
		return err
	}
	if s.web, err = listen("--http-address", s.cfg.HTTPAddress); err != nil {
		return err
	}
	if s.cfg.TLS.HTTPSAddress != "" {
		if s.secureWeb, err = listen("--https-address", s.cfg.TLS.HTTPSAddress); err != nil {
			return err
		}
	}
	if s.cfg.PeerAddress != "" {
		s.peerListener, err = listen("--peer-address", s.cfg.PeerAddress)
	}
	return err
}

func (s *listeners) closeListeners() (failed error) {
	for _, l := range []net.Listener{s.tcp, s.web, s.secureWeb, s.peerListener} {
		if l != nil {
			failed = errors.Join(failed, l.Close())
		}
	}
	return failed
}

func listen(flag, address string) (net.Listener, error) {
	if _, _, err := net.SplitHostPort(address); err != nil {
		return nil, fmt.Errorf("%s %q: %w; it must be host:port", flag, address, err)
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	return l, nil
}

// TCPAddr returns the address that NSQ clients connect to.
func (s *listeners) TCPAddr() net.Addr { return s.tcp.Addr() }

// HTTPAddr returns the address of the HTTP server.
func (s *listeners) HTTPAddr() net.Addr { return s.web.Addr() }

// PeerAddr returns the address that other nodes connect to, or nil if Config.PeerAddress is
// empty.
func (s *listeners) PeerAddr() net.Addr {
	if s.peerListener == nil {
		return nil
	}
	return s.peerListener.Addr()
}

// HTTPSAddr returns the address of the HTTPS server, or nil if there is none.
func (s *listeners) HTTPSAddr() net.Addr {
	if s.secureWeb == nil {
		return nil
	}
	return s.secureWeb.Addr()
}

// httpsPort returns the port of the HTTPS server, or 0 if there is none.
func (s *listeners) httpsPort() int {
	if address, ok := s.HTTPSAddr().(*net.TCPAddr); ok {
		return address.Port
	}
	return 0
}

// accept accepts client connections once the server is ready. Until then they wait in the
// kernel's listen queue.
func (s *listeners) accept(ctx context.Context) {
	select {
	case <-s.engine.ready:
	case <-s.engine.ended:
		return
	}
	for id := step.ConnID(1); ; id++ {
		sock, err := s.tcp.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			if s.admission.acceptLog.allow() {
				s.cfg.Log.Error("cannot accept a client connection", "error", err)
			}
			select {
			case <-time.After(acceptPause):
			case <-ctx.Done():
				return
			}
			continue
		}
		if !s.admission.admit() {
			s.admission.tcp.extra.Enter(sock)
			s.conns.Go(func() { s.admission.refuseTCP(sock) })
			continue
		}
		c := newConn(id, s.engine.poller.Adopt(sock), s.engine.mail, s.engine.segments, lifecycle{s.engine.ended, s.engine.aborted}, s.input)
		c.security = s.security
		c.post(step.Event{Kind: step.EvOpened, Text: sock.RemoteAddr().String()})
		s.guardConn(c)
		s.clients.Add(1)
		s.conns.Add(1)
		s.open.Store(c, nil)
		select {
		case <-s.engine.aborted: // closeConns may have missed it
			c.sock.Close()
		default:
		}
		s.cfg.Log.Debug("client connected", "remote", sock.RemoteAddr())
		c.onGone = func() { s.forget(c) }
		go c.read()
	}
}

// CountClients returns the number of open TCP connections of clients.
func (s *listeners) CountClients() int64 { return s.clients.Load() }

// forget frees the place of a connection that has ended.
func (s *listeners) forget(c *conn) {
	s.cfg.Log.Debug("client disconnected", "remote", c.sock.RemoteAddr())
	s.open.Delete(c)
	s.clients.Add(-1)
	s.admission.release()
	s.conns.Done()
}

// closeConns closes all client connections without sending their output.
func (s *listeners) closeConns() {
	for c := range s.open.Range {
		c.(*conn).sock.Close()
	}
}
