package testcluster

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"time"

	"github.com/testcontainers/testcontainers-go"

	"pestle/internal/certs"
)

// certificateLife is far longer than any test.
const certificateLife = 30 * 24 * time.Hour

// certificate is the server certificate that all brokers of a cluster share.
type certificate struct {
	certs.Pair
	authority *x509.Certificate
}

// issueCertificate creates an authority, and a certificate for all names of the nodes.
func (c *Cluster) issueCertificate() error {
	authority, err := certs.NewAuthority("test", time.Now().Add(certificateLife))
	if err != nil {
		return err
	}
	pair, err := authority.Issue(certs.Request{Name: "broker", Hosts: append(c.addresses((*Node).NetworkHost), c.engine.host)})
	if err != nil {
		return err
	}
	c.tls = &certificate{pair, authority.Certificate}
	return nil
}

// containerOptions returns the options that make a broker require TLS from NSQ clients.
func (cert *certificate) containerOptions() []testcontainers.ContainerCustomizer {
	const certPath, keyPath = "/tls.crt", "/tls.key"
	const mode = 0o644 // the files belong to root, and the broker's user must read them
	return []testcontainers.ContainerCustomizer{
		testcontainers.WithFiles(
			testcontainers.ContainerFile{Reader: bytes.NewReader(cert.Cert), ContainerFilePath: certPath, FileMode: mode},
			testcontainers.ContainerFile{Reader: bytes.NewReader(cert.Key), ContainerFilePath: keyPath, FileMode: mode}),
		testcontainers.WithCmdArgs("--tls-cert="+certPath, "--tls-key="+keyPath, "--tls-required=tcp-https"),
	}
}

// TLSConfig returns a new client configuration that trusts the brokers' certificate, or nil if
// the cluster was started without WithTLS.
func (c *Cluster) TLSConfig() *tls.Config {
	if c.tls == nil {
		return nil
	}
	roots := x509.NewCertPool()
	roots.AddCert(c.tls.authority)
	return &tls.Config{RootCAs: roots, ServerName: c.engine.host, MinVersion: tls.VersionTLS12}
}
