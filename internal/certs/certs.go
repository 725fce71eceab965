// Package certs creates the X.509 certificates of a cluster, and defines how a certificate
// names a node. Its Store loads certificates from files, and reloads them while the process
// runs. The package opens no connections.
//
//	ca, err := certs.NewAuthority("trial", time.Now().AddDate(10, 0, 0))
//	node, err := ca.Issue(certs.Request{Name: "node-1", Node: 1, Hosts: []string{"10.0.0.1"}})
//	client, err := ca.Issue(certs.Request{Name: "billing"})
//
// A node's certificate has a subject alternative name of the form pestle://CLUSTER/node/ID.
// Any certificate authority that can issue URI names can therefore take the place of this
// package. All keys are ECDSA P-256, which every NSQ client library supports.
package certs

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"
)

// backdate is how long before its creation a certificate becomes valid, so that a machine
// whose clock is behind accepts it.
const backdate = 24 * time.Hour

// authoritySuffix follows the cluster's name in the common name of an authority.
const authoritySuffix = " Pestle CA"

// Pair is a certificate and its private key, both in PEM format.
type Pair struct{ Cert, Key []byte }

// Authority is the certificate authority of one cluster.
type Authority struct {
	Pair
	Cluster     string // the cluster's name, which becomes part of every node certificate
	Certificate *x509.Certificate

	signer crypto.Signer
}

// NewAuthority creates a self-signed authority that is valid until notAfter.
func NewAuthority(cluster string, notAfter time.Time) (*Authority, error) {
	if err := CheckCluster(cluster); err != nil {
		return nil, err
	}
	pair, err := create(&x509.Certificate{
		Subject:   pkix.Name{CommonName: cluster + authoritySuffix},
		NotBefore: time.Now().Add(-backdate), NotAfter: notAfter,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		IsCA:     true, BasicConstraintsValid: true, MaxPathLenZero: true,
	}, nil)
	if err != nil {
		return nil, err
	}
	return LoadAuthority(pair)
}

// LoadAuthority parses an authority that NewAuthority created.
func LoadAuthority(pair Pair) (*Authority, error) {
	parsed, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil {
		return nil, err
	}
	cluster, ours := strings.CutSuffix(parsed.Leaf.Subject.CommonName, authoritySuffix)
	signer, signs := parsed.PrivateKey.(crypto.Signer)
	if !ours || !signs || !parsed.Leaf.IsCA || CheckCluster(cluster) != nil {
		return nil, fmt.Errorf("%q is not a certificate authority that Pestle created", parsed.Leaf.Subject)
	}
	return &Authority{Pair: pair, Cluster: cluster, Certificate: parsed.Leaf, signer: signer}, nil
}

// Request describes a certificate to issue.
type Request struct {
	Name string // the subject's common name; required
	Node uint64 // ID of the node that may use the certificate as a peer; 0 for none
	// Hosts lists the DNS names and IP addresses for which the certificate is valid as a
	// server. Without Node and Hosts, the certificate is for a client only.
	Hosts []string

	NotBefore time.Time // defaults to a day ago
	NotAfter  time.Time // defaults to the authority's expiry, and is limited to it
}

// Expiry returns the time at which a certificate that is issued for r expires.
func (a *Authority) Expiry(r Request) time.Time {
	if r.NotAfter.IsZero() || r.NotAfter.After(a.Certificate.NotAfter) {
		return a.Certificate.NotAfter
	}
	return r.NotAfter
}

// Issue creates a key and a certificate for it.
func (a *Authority) Issue(r Request) (Pair, error) {
	if r.Name == "" {
		return Pair{}, errors.New("a certificate needs a name")
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: r.Name}, NotBefore: r.NotBefore, NotAfter: a.Expiry(r),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}
	if r.NotBefore.IsZero() {
		template.NotBefore = time.Now().Add(-backdate)
	}
	if r.Node != 0 || len(r.Hosts) > 0 {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	if r.Node != 0 {
		template.URIs = []*url.URL{Node{Cluster: a.Cluster, ID: r.Node}.URL()}
	}
	for _, host := range r.Hosts {
		if err := CheckHost(host); err != nil {
			return Pair{}, err
		}
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return create(template, a)
}

// create makes a key and a certificate from template. If issuer is nil, the certificate is
// self-signed.
func create(template *x509.Certificate, issuer *Authority) (Pair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Pair{}, fmt.Errorf("generate a key: %w", err)
	}
	parent, signer := template, crypto.Signer(key)
	if issuer != nil {
		parent, signer = issuer.Certificate, issuer.signer
	}
	cert, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return Pair{}, fmt.Errorf("sign the certificate of %s: %w", template.Subject.CommonName, err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return Pair{}, fmt.Errorf("encode a key: %w", err)
	}
	return Pair{
		Cert: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}),
		Key:  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}),
	}, nil
}
