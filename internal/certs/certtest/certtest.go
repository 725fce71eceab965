// Package certtest creates certificates for tests, in memory and as files in a temporary
// directory. Any failure ends the test.
//
//	ca := certtest.NewCA(t, "trial")
//	node, client := ca.Node(1), ca.Client("billing")
//	expired := ca.Issue(certtest.Expired(certs.Request{Name: "billing"}))
//	foreign := certtest.NewCA(t, "other").Node(2)
//	conn, err := tls.Dial("tcp", address, ca.ClientConfig(client))
package certtest

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"pestle/internal/certs"
)

// CA is a certificate authority for one test.
type CA struct {
	*certs.Authority
	File string // path of the authority's certificate

	t      testing.TB
	issued atomic.Int64
}

// Identity is a certificate with its key.
type Identity struct {
	certs.Pair
	CertFile, KeyFile string
	TLS               tls.Certificate
}

// NewCA creates the authority of the named cluster.
func NewCA(t testing.TB, cluster string) *CA {
	t.Helper()
	authority, err := certs.NewAuthority(cluster, time.Now().AddDate(1, 0, 0))
	if err != nil {
		t.Fatal(err)
	}
	ca := &CA{Authority: authority, File: filepath.Join(t.TempDir(), "ca.crt"), t: t}
	write(t, ca.File, authority.Cert)
	return ca
}

// Loopback returns the names and addresses of the local machine.
func Loopback() []string { return []string{"localhost", "127.0.0.1", "::1"} }

// Expired returns r with a validity period that ended an hour ago.
func Expired(r certs.Request) certs.Request {
	r.NotBefore, r.NotAfter = time.Now().Add(-2*time.Hour), time.Now().Add(-time.Hour)
	return r
}

// Node issues a certificate for a node. It is valid as a peer, as a client, and as a server
// on the loopback addresses.
func (ca *CA) Node(id uint64) Identity {
	ca.t.Helper()
	return ca.Issue(certs.Request{Name: fmt.Sprintf("node-%d", id), Node: id, Hosts: Loopback()})
}

// Client issues a certificate for a client with the given common name.
func (ca *CA) Client(name string) Identity {
	ca.t.Helper()
	return ca.Issue(certs.Request{Name: name})
}

// Issue issues the requested certificate and writes it to new files.
func (ca *CA) Issue(r certs.Request) Identity {
	ca.t.Helper()
	pair, err := ca.Authority.Issue(r)
	if err != nil {
		ca.t.Fatal(err)
	}
	parsed, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil {
		ca.t.Fatal(err)
	}
	base := filepath.Join(filepath.Dir(ca.File), fmt.Sprint("issued-", ca.issued.Add(1)))
	id := Identity{Pair: pair, CertFile: base + ".crt", KeyFile: base + ".key", TLS: parsed}
	id.Replace(ca.t, id)
	return id
}

// Pool returns a pool that holds only this authority.
func (ca *CA) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(ca.Certificate)
	return pool
}

// ClientConfig returns the configuration of a client that trusts this authority and expects
// the server localhost. If an identity is given, the client presents it even to a server
// that asks for another authority's certificate.
func (ca *CA) ClientConfig(identity ...Identity) *tls.Config {
	cfg := &tls.Config{RootCAs: ca.Pool(), ServerName: "localhost", MinVersion: tls.VersionTLS12}
	if len(identity) > 0 {
		cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &identity[0].TLS, nil }
	}
	return cfg
}

// Replace overwrites the identity's files with the certificate and key of next.
func (id Identity) Replace(t testing.TB, next Identity) {
	t.Helper()
	write(t, id.CertFile, next.Cert)
	write(t, id.KeyFile, next.Key)
}

func write(t testing.TB, path string, data []byte) {
	t.Helper()
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
}
