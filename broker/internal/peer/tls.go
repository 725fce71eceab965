package peer

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"pestle/broker/internal/poll"
	"pestle/internal/certs"
)

// Mode says how far a node has come in turning on TLS between peers. Nodes in adjacent
// modes can talk to each other, so a cluster moves through the modes by rolling restarts.
type Mode string

// The modes, in the order in which a running cluster passes through them.
const (
	Off     Mode = "off"     // the node has no certificate
	Accept  Mode = "accept"  // the node accepts TLS and plaintext, and dials in plaintext
	Dial    Mode = "dial"    // the node accepts TLS and plaintext, and dials with TLS
	Require Mode = "require" // the node accepts and dials only TLS
)

// recordHandshake is the first byte of every TLS connection. A plaintext connection starts
// with the letter P.
const recordHandshake = 0x16

// TLS holds a node's credentials for mutual TLS. A nil *TLS stands for the mode Off.
type TLS struct {
	// Certificates holds the node's files. The caller makes it watch them, and exports its
	// metrics.
	Certificates *certs.Store

	mode Mode
	node uint64
	now  func() time.Time
}

// OpenTLS loads the credentials of a node for a mode other than Off. It returns an error if
// the node's peers would refuse them. A renewal that they would refuse is ignored, so that a
// wrong file cannot cut the node off.
func OpenTLS(mode Mode, node uint64, files certs.Files, log *slog.Logger) (*TLS, error) {
	s := &TLS{mode: mode, node: node, now: time.Now}
	var cluster string // of the first certificate; the store never runs two checks at once
	var err error
	s.Certificates, err = certs.OpenChecked("peer", files, log, func(b *certs.Bundle) error {
		if err := checkOwn(node, b, s.now()); err != nil {
			return fmt.Errorf("%s: %w", files.Cert, err)
		}
		named := trustOf(node, b).cluster
		if cluster = cmp.Or(cluster, named); named != cluster {
			return fmt.Errorf("%s is for the cluster %q, but this node runs in the cluster %q", files.Cert, named, cluster)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return s, nil
}

// Mode returns the node's mode.
func (s *TLS) Mode() Mode {
	if s == nil {
		return Off
	}
	return s.mode
}

// current returns what peers are verified against at present.
func (s *TLS) current() trust { return trustOf(s.node, s.Certificates.Current()) }

// config returns the settings that both ends of a connection share.
func (s *TLS) config(check func([]*x509.Certificate) error) *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		SessionTicketsDisabled: true, // every connection presents a certificate
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.Certificates.Current().Certificate, nil },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return s.Certificates.Current().Certificate, nil
		},

		// A peer is identified by its node ID, because its address may change. So check
		// replaces the standard verification, which is based on host names.
		InsecureSkipVerify: true,
		ClientAuth:         tls.RequestClientCert,
		VerifyConnection:   func(state tls.ConnectionState) error { return check(state.PeerCertificates) },
	}
}

// client runs the TLS handshake with the given node, which this node has dialled at address.
func (s *TLS) client(sock net.Conn, address string, node uint64) (*secured, error) {
	check := func(chain []*x509.Certificate) error {
		return s.current().verifyNode(chain, x509.ExtKeyUsageServerAuth, node, s.now())
	}
	cfg := s.config(check)
	cfg.ServerName, _, _ = net.SplitHostPort(address) // only for proxies that route by this name
	c, err := poll.Handshake(tls.Client, sock, cfg, nil)
	return &secured{c, check}, err
}

// server runs the TLS handshake on an incoming connection whose first byte has been read.
// Any node of the cluster passes it; the caller must then call bind.
func (s *TLS) server(sock net.Conn) (*secured, error) {
	cfg := s.config(func(chain []*x509.Certificate) error {
		return s.current().verify(chain, x509.ExtKeyUsageClientAuth, s.now())
	})
	c, err := poll.Handshake(tls.Server, sock, cfg, []byte{recordHandshake})
	return &secured{TLS: c}, err
}

// bind checks that the certificate of an incoming connection belongs to the given node.
func (s *TLS) bind(c *secured, node uint64) error {
	c.check = func(chain []*x509.Certificate) error {
		return s.current().verifyNode(chain, x509.ExtKeyUsageClientAuth, node, s.now())
	}
	return c.verify()
}

// secured is a TLS connection to or from a peer. It closes without TLS's closing message. Frames carry
// their length, so the peer notices a truncated one anyway.
type secured struct {
	*poll.TLS
	check func([]*x509.Certificate) error
}

// verify checks the peer's certificate against the current time and authorities.
func (c *secured) verify() error { return c.check(c.ConnectionState().PeerCertificates) }

// rawSocket returns the TCP connection under sock.
func rawSocket(sock net.Conn) net.Conn {
	if c, ok := sock.(*secured); ok {
		return c.Conn
	}
	return sock
}

// watchCertificate closes sock once its peer's certificate has expired or its authority is
// no longer trusted. Links last for months, so a check at the handshake alone would let
// such a peer stay. The returned function ends the watch.
func watchCertificate(sock net.Conn, every time.Duration, log *slog.Logger) (stop func()) {
	c, ok := sock.(*secured)
	if !ok {
		return func() {}
	}
	done := make(chan struct{})
	var watch sync.WaitGroup
	watch.Go(func() {
		tick := time.NewTicker(every)
		defer tick.Stop()
		for {
			select {
			case <-done:
				return
			case <-tick.C:
			}
			if err := c.verify(); err != nil {
				log.Info("closing a peer connection so that the peer presents its current certificate", "reason", err)
				_ = c.Close() // the connection's own goroutine reports the end
				return
			}
		}
	})
	return func() {
		close(done)
		watch.Wait()
	}
}
