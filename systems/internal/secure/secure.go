// Package secure connects to brokers that run with TLS on every link (the scenario key
// target.tls). Its functions take the path of the run's certificates, which
// systems.CertificateDir gives, and use plaintext if that path is empty.
//
//	err := secure.CreateCertificates(dir, nodes)
//	conn, err := secure.UpgradeNSQ(ctx, socket, dir)
//	response, err := secure.Do(client, request, dir)
package secure

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"pestle/internal/certs"
	"pestle/systems"
)

const (
	// clientName is the name of the certificate that the harness and the workload present.
	clientName = "harness"

	// serverName is a host name in every broker's certificate. Each run has its own
	// authority, so the name need not tell brokers apart.
	serverName = "localhost"

	// handshakeTimeout ends the handshake with a broker that is paused or cut off.
	handshakeTimeout = 10 * time.Second

	// maxResponse is the longest response that UpgradeNSQ reads, in bytes.
	maxResponse = 4 << 10
)

// CreateCertificates writes a new authority, and certificates for the nodes and the
// harness, to dir.
func CreateCertificates(dir string, nodes []systems.Node) error {
	ca, err := certs.NewAuthority("run", time.Now().AddDate(1, 0, 0))
	if err != nil {
		return err
	}
	requests := []certs.Request{{Name: clientName}}
	for _, n := range nodes {
		host, _, err := net.SplitHostPort(n.TCP) // go-nsq verifies the host that it dials
		if err != nil {
			return fmt.Errorf("address of %s: %w", n.Name, err)
		}
		requests = append(requests, certs.Request{Name: certs.NodeName(uint64(n.Number)), Node: uint64(n.Number), Hosts: []string{serverName, host}})
	}
	_, err = certs.Directory(dir).Issue(ca, requests)
	return err
}

// NodeFiles returns the files of a node's certificate.
func NodeFiles(dir string, n systems.Node) certs.Files {
	return certs.Directory(dir).Files(certs.NodeName(uint64(n.Number)))
}

// Config returns the TLS configuration of a client, or nil if dir is empty.
func Config(dir string) (*tls.Config, error) {
	if dir == "" {
		return nil, nil
	}
	bundle, err := certs.Load(certs.Directory(dir).Files(clientName))
	if err != nil {
		return nil, err
	}
	cfg := bundle.ClientConfig()
	cfg.ServerName = serverName
	return cfg, nil
}

// Start runs the TLS handshake on socket, and returns the connection to use from then on.
// The caller closes socket, also after an error.
func Start(ctx context.Context, socket net.Conn, dir string) (net.Conn, error) {
	cfg, err := Config(dir)
	if cfg == nil {
		return socket, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn := tls.Client(socket, cfg)
	return conn, conn.HandshakeContext(ctx)
}

// UpgradeNSQ negotiates TLS on a new NSQ connection. The caller uses the result as if it
// were new: it starts with the protocol's magic bytes, and may send its own IDENTIFY. The
// caller closes socket, also after an error.
func UpgradeNSQ(ctx context.Context, socket net.Conn, dir string) (net.Conn, error) {
	if dir == "" {
		return socket, nil
	}
	defer context.AfterFunc(ctx, func() { socket.Close() })()
	const body = `{"feature_negotiation":true,"tls_v1":true}`
	if _, err := socket.Write(append(binary.BigEndian.AppendUint32([]byte(magic+"IDENTIFY\n"), uint32(len(body))), body...)); err != nil {
		return nil, err
	}
	response, err := readResponse(socket)
	if err != nil {
		return nil, err
	}
	var agreed struct {
		TLS bool `json:"tls_v1"`
	}
	if json.Unmarshal(response, &agreed) != nil || !agreed.TLS {
		return nil, fmt.Errorf("the broker declined TLS: %.200s", response)
	}
	conn, err := Start(ctx, socket, dir)
	if err != nil {
		return nil, err
	}
	if response, err = readResponse(conn); err != nil {
		return nil, err
	}
	if string(response) != "OK" {
		return nil, fmt.Errorf("the broker's response to the TLS handshake is %.200q instead of OK", response)
	}
	return &upgraded{Conn: conn.(*tls.Conn), skip: len(magic)}, nil
}

// readResponse reads one NSQ frame, and returns its data without the frame type.
func readResponse(r io.Reader) ([]byte, error) {
	var header [8]byte // the size, which includes the type, and the type
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(header[:])
	if size < 4 || size > maxResponse {
		return nil, fmt.Errorf("the broker sent a frame of %d bytes while negotiating TLS", size)
	}
	data := make([]byte, size-4)
	_, err := io.ReadFull(r, data)
	return data, err
}

// magic starts every NSQ connection.
const magic = "  V2"

// upgraded is an NSQ connection inside TLS. It drops the magic bytes that its user writes
// first, because they were sent before the handshake.
type upgraded struct {
	*tls.Conn
	skip int
}

func (c *upgraded) Write(p []byte) (int, error) {
	skipped := min(c.skip, len(p))
	c.skip -= skipped
	n, err := c.Conn.Write(p[skipped:])
	return skipped + n, err
}

// Close closes the socket without TLS's closing message, which would wait for a broker that
// does not read.
func (c *upgraded) Close() error { return c.NetConn().Close() }

// dirKey is the context key under which Do passes the certificates to the transport.
type dirKey struct{}

// transport is shared by all runs of this process. Like the clients of package direct, it
// ignores HTTP_PROXY.
var transport = &http.Transport{
	MaxIdleConns: 100, IdleConnTimeout: 90 * time.Second,
	DialTLSContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		socket, err := (&net.Dialer{Timeout: handshakeTimeout}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		conn, err := Start(ctx, socket, ctx.Value(dirKey{}).(string))
		if err != nil {
			socket.Close()
			return nil, err
		}
		return conn, nil
	},
}

// Do sends a request with client. Unless dir is empty, it uses HTTPS, whatever the scheme of
// the request's URL is.
func Do(client *http.Client, request *http.Request, dir string) (*http.Response, error) {
	if dir == "" {
		return client.Do(request)
	}
	request = request.Clone(context.WithValue(request.Context(), dirKey{}, dir))
	request.URL.Scheme = "https"
	return (&http.Client{Transport: transport, Timeout: client.Timeout}).Do(request)
}
