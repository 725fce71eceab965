// Package outside stands in for every host outside the copy of a Compose project. It gives each host
// name an address in the copy's own networks, answers HTTP, HTTPS and SMTP there, and records the
// calls. It runs in the harness, so it is on the run's clock. It connects only to the ports that the
// copy's services would publish, and it injects no fault: the tracers do that, as for any other peer.
//
//	s, err := outside.New(outside.Options{Responses: app.Outside, Effects: patterns, ServiceAt: serviceAt})
//	err = s.Listen(addressesOfContainers)
//	defer s.Close()
//	server, ok := s.NameServerFor(addressesOfOnePod) // for that pod's network agent
//	certificate := s.Authority().PEM()               // for the services to trust
//	…
//	calls, listing, problems := s.Calls(), s.Effects(patterns[0]), s.Refusals()
//
// Calls to one URL with one idempotency key are one effect, and get the same response. A repeat with
// another query or body gets 400 and is no effect, unless the key is a MessageDeduplicationId, a
// PayPal-Request-Id or a Repeatability-Request-ID.
package outside

import (
	"bufio"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"pestle/services"
)

// Options configures a StandIn.
type Options struct {
	Responses []services.OutsideResponse
	Effects   []services.CallPattern // each selects the calls of one listing; see StandIn.Effects
	Surroundings
}

// Surroundings describes the project.
type Surroundings struct {
	ServiceAt func(netip.Addr) string // names the service that has an address, or returns ""
	TrustDir  string                  // where the services find PEMFile and JavaFile; only messages use it

	MachineNames  []string // the host names of the engine's machine
	Published     []uint16 // its ports that lead to a service
	DialPublished func(port uint16) (net.Conn, error)
}

// StandIn answers the calls to outside hosts. It is safe for concurrent use. The methods that only
// read, and Close, accept a nil StandIn.
type StandIn struct {
	options   Options
	authority *Authority
	hosts     hosts
	journal   journal
	clients   clients

	webQueue  *queue
	mailQueue *queue
	namePort  uint16
	closers   []io.Closer
	serving   sync.WaitGroup
}

// The ports with a known protocol. Any other port speaks HTTP, with or without TLS.
var (
	webPorts        = []uint16{80, 443, 8000, 8080, 8443}
	mailPorts       = []uint16{25, 587, 1025, 2525, 2587}
	secureMailPorts = []uint16{465, 2465}
	// The clients of FTP, SSH, POP3, IMAP, MySQL and NATS would wait for a greeting for ever.
	greetedPorts = []uint16{21, 22, 110, 143, 993, 995, 3306, 4222}
)

// New returns a StandIn with a new certificate authority. Listen connects it to the networks.
func New(o Options) (*StandIn, error) {
	authority, err := newAuthority()
	if err != nil {
		return nil, err
	}
	s := &StandIn{options: o, authority: authority, webQueue: newQueue(), mailQueue: newQueue()}
	s.journal.listings = map[services.CallPattern][]byte{}
	for _, pattern := range o.Effects {
		s.journal.listings[pattern] = nil
	}
	web := s.newWebServer()
	mail := s.newMailServer()
	s.closers = []io.Closer{s.webQueue, s.mailQueue, web, mail}
	// Both return when their queue is closed.
	s.serving.Go(func() { _ = web.Serve(s.webQueue) })
	s.serving.Go(func() { _ = mail.Serve(s.mailQueue) })
	return s, nil
}

// Authority returns the issuer of the stand-in's certificates.
func (s *StandIn) Authority() *Authority { return s.authority }

// Close stops answering. The calls stay readable.
func (s *StandIn) Close() {
	if s == nil {
		return
	}
	for _, c := range s.closers {
		_ = c.Close() // nothing waits to be written, and a server may have closed its queue
	}
	s.serving.Wait()
}

// accept serves the connections of a listener until Close.
func (s *StandIn) accept(listener net.Listener) {
	s.closers = append(s.closers, listener)
	s.serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err == nil {
				go s.serve(conn)
			}
		}
	})
}

func addressOf(a net.Addr) netip.AddrPort {
	address, _ := netip.ParseAddrPort(a.String()) // no host has the zero value
	return address
}

// routeOf returns the two ends of a connection.
func (s *StandIn) routeOf(conn net.Conn) route {
	return s.routeBetween(addressOf(conn.RemoteAddr()), addressOf(conn.LocalAddr()))
}

func (s *StandIn) routeBetween(client, server netip.AddrPort) route {
	return route{service: s.options.ServiceAt(client.Addr()), host: s.HostAt(server.Addr()), port: server.Port()}
}

// serve passes a new connection to the server of its protocol. It sets no deadline, because a fault
// may hold the client for any time.
func (s *StandIn) serve(conn net.Conn) {
	r := s.routeOf(conn)
	isMailHost := strings.Contains(r.host, "smtp") && !slices.Contains(webPorts, r.port)
	var served bool
	switch {
	case r.host == "":
	case s.isPublished(r):
		s.relay(conn, r.port)
		return
	case slices.Contains(greetedPorts, r.port):
		s.clients.note(r, spokeOtherProtocol)
	case slices.Contains(secureMailPorts, r.port):
		secure, ok := s.shakeHands(conn, r)
		served = ok && s.mailQueue.put(secure)
	case slices.Contains(mailPorts, r.port) || isMailHost:
		served = s.mailQueue.put(conn)
	default:
		served = s.serveWeb(conn, r)
	}
	if !served {
		_ = conn.Close() // nothing waits to be written
	}
}

// serveWeb passes a connection to the HTTP server, and reports whether it has.
func (s *StandIn) serveWeb(conn net.Conn, r route) bool {
	const tlsHandshake = 22 // the type of a connection's first TLS record
	peeked := peekedConn{conn, bufio.NewReader(conn)}
	first, err := peeked.reader.Peek(1)
	switch {
	case err != nil:
		return false
	case first[0] == tlsHandshake:
		secure, ok := s.shakeHands(peeked, r)
		return ok && s.webQueue.put(secure)
	case first[0] < 'B' || first[0] > 'Z': // no usual method begins with the A of AMQP
		s.clients.note(r, spokeOtherProtocol)
		return false
	}
	return s.webQueue.put(peeked)
}

// shakeHands begins TLS on a connection, and reports whether the client has agreed.
func (s *StandIn) shakeHands(conn net.Conn, r route) (*tls.Conn, bool) {
	secure := tls.Server(conn, s.tlsConfig())
	err := secure.Handshake()
	switch {
	case err == nil:
	case isAlert(err):
		s.clients.note(r, sentAlert)
	default:
		s.clients.note(r, hungUp)
	}
	return secure, err == nil
}

func (s *StandIn) tlsConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		NextProtos: []string{"http/1.1", "h2"}, // with HTTP/1, each request is a write of its own
		// A tracer would take a ticket for the reply to the first request.
		SessionTicketsDisabled: true,
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if hello.ServerName != "" {
				return s.authority.certificateFor(strings.ToLower(hello.ServerName))
			}
			return s.authority.certificateFor(s.routeOf(hello.Conn).host)
		},
	}
}

// peekedConn is a connection whose first bytes have been read into a buffer.
type peekedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c peekedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }

// queue is a listener for connections that have been accepted elsewhere.
type queue struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newQueue() *queue { return &queue{conns: make(chan net.Conn), closed: make(chan struct{})} }

// put reports whether the queue's server has taken a connection.
func (q *queue) put(conn net.Conn) bool {
	select {
	case q.conns <- conn:
		return true
	case <-q.closed:
		return false
	}
}

func (q *queue) Accept() (net.Conn, error) {
	select {
	case conn := <-q.conns:
		return conn, nil
	case <-q.closed:
		return nil, net.ErrClosed
	}
}

func (q *queue) Close() error {
	q.once.Do(func() { close(q.closed) })
	return nil
}

func (q *queue) Addr() net.Addr { return &net.TCPAddr{} }
