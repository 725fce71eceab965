package secure

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"strings"
	"time"

	"pestle/internal/certs"
	"pestle/systems"
	"pestle/systems/target"
	"pestle/workload"
)

// handshakeTimeout ends the handshake with a broker that is paused or cut off.
const handshakeTimeout = 10 * time.Second

// Endpoint is a broker's port, with the way to log in to it.
type Endpoint struct {
	target.Auth
	Address string // host:port to dial, which may belong to the fault proxy
	Known   string // host:port of the broker itself, if that is not Address
}

// Node returns the endpoint at which the harness reaches a node's client port.
func Node(n systems.Node) Endpoint {
	return Broker(workload.Broker{Address: n.TCP}, AuthOf(n.Auth, n.Certificates))
}

// API returns the endpoint of a node's HTTP API.
func API(n systems.Node) Endpoint {
	n.TCP = n.Call[strings.LastIndexByte(n.Call, '@')+1:]
	return Node(n)
}

// Broker returns the endpoint at which a client reaches a broker. auth may be nil.
func Broker(b workload.Broker, auth *target.Auth) Endpoint {
	return Endpoint{Auth: *cmp.Or(auth, &target.Auth{}), Address: b.Address, Known: b.Known}
}

// certifiedName returns the name that the broker's certificate must have.
func (e Endpoint) certifiedName() string {
	host, _, _ := net.SplitHostPort(cmp.Or(e.Known, e.Address)) // without a host, the handshake fails
	return cmp.Or(e.ServerName, host)
}

// Config returns the TLS configuration, or nil for plaintext.
func (e Endpoint) Config() (*tls.Config, error) {
	if !e.UsesTLS() {
		return nil, nil
	}
	bundle, err := certs.Load(certs.Files{CA: e.CA, Cert: e.Cert, Key: e.Key})
	if err != nil {
		return nil, fmt.Errorf("load the certificates: %w", err)
	}
	cfg := bundle.ClientConfig()
	cfg.ServerName, cfg.InsecureSkipVerify = e.certifiedName(), e.SkipVerify
	return cfg, nil
}

// SharedConfig is Endpoint.Config for a library that has one configuration for all brokers, and
// would verify the address of the proxy. It accepts the certificate of any of the brokers.
func SharedConfig(brokers []workload.Broker, auth *target.Auth) (*tls.Config, error) {
	cfg, err := Broker(brokers[0], auth).Config()
	if cfg == nil || cfg.InsecureSkipVerify {
		return cfg, err
	}
	cfg.InsecureSkipVerify = true // VerifyConnection takes over
	cfg.VerifyConnection = func(state tls.ConnectionState) (err error) {
		options := x509.VerifyOptions{Roots: cfg.RootCAs, Intermediates: x509.NewCertPool()}
		for _, issuer := range state.PeerCertificates[1:] {
			options.Intermediates.AddCert(issuer)
		}
		for _, b := range brokers {
			options.DNSName = Broker(b, auth).certifiedName()
			if _, err = state.PeerCertificates[0].Verify(options); err == nil {
				break
			}
		}
		return err
	}
	return cfg, nil
}

// Dial opens a connection, with TLS if the endpoint has it. A failed handshake is a dial error
// too, because no request was sent.
func (e Endpoint) Dial(ctx context.Context) (net.Conn, error) {
	cfg, err := e.Config()
	if err != nil {
		return nil, err
	}
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", e.Address)
	if err != nil || cfg == nil {
		return socket, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn := tls.Client(socket, cfg)
	if err := conn.HandshakeContext(ctx); err != nil {
		socket.Close()
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: socket.RemoteAddr(), Err: fmt.Errorf("%w: %w", errHandshake, err)}
	}
	return conn, nil
}

// DialWithin is Dial with a timeout.
func (e Endpoint) DialWithin(ctx context.Context, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return e.Dial(ctx)
}
