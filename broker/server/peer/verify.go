package peer

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"pestle/internal/certs"
)

// credentials is a node's certificate together with the authorities that the node trusts.
type credentials struct {
	cert    *tls.Certificate
	roots   *x509.CertPool
	cluster string    // the cluster that cert names; every peer's certificate must name it too
	expires time.Time // end of the validity of cert's chain
}

// ownCredentials checks a node's own certificate as its peers will.
func ownCredentials(node uint64, cert *tls.Certificate, roots *x509.CertPool, now time.Time) (credentials, error) {
	if cert == nil || len(cert.Certificate) == 0 || roots == nil {
		return credentials{}, errors.New("a certificate and a certificate authority are both required")
	}
	chain, err := x509.ParseCertificates(slices.Concat(cert.Certificate...))
	if err != nil {
		return credentials{}, err
	}
	named := certs.NodesOf(chain[0])
	at := slices.IndexFunc(named, func(n certs.Node) bool { return n.ID == node })
	if at < 0 {
		return credentials{}, fmt.Errorf("%s is not for node %d: it needs a subject alternative name of the form URI:%s",
			describe(chain[0]), node, certs.Node{Cluster: "CLUSTER", ID: node})
	}
	c := credentials{cert: cert, roots: roots, cluster: named[at].Cluster}
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if c.expires, err = c.verify(chain, usage, now); err != nil {
			return credentials{}, err
		}
	}
	return c, nil
}

// verify checks that chain, whose first element is the peer's certificate, belongs to some
// node of this cluster. It returns the time until which that holds. Every error is a
// *refusal.
func (c credentials) verify(chain []*x509.Certificate, usage x509.ExtKeyUsage, now time.Time) (until time.Time, err error) {
	if len(chain) == 0 {
		return until, refuse(NoCertificate, "the other side presented no certificate")
	}
	leaf, intermediates := chain[0], x509.NewCertPool()
	for _, cert := range chain[1:] {
		intermediates.AddCert(cert)
	}
	paths, err := leaf.Verify(x509.VerifyOptions{Roots: c.roots, Intermediates: intermediates, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage}})
	var invalid x509.CertificateInvalidError
	isInvalid, named := errors.As(err, &invalid), certs.NodesOf(leaf)
	wrongUsage := isInvalid && invalid.Reason == x509.IncompatibleUsage
	switch {
	case isInvalid && invalid.Reason == x509.Expired:
		return until, outOfDate(invalid.Cert, now)
	case err != nil && !wrongUsage:
		return until, refuse(Untrusted, "%s was issued by %q, which --peer-tls-ca-file does not vouch for: %v", describe(leaf), leaf.Issuer, err)
	case len(named) == 0:
		return until, refuse(NotANode, "%s names no node, so it may be a client's: a node needs a subject alternative name of the form URI:pestle://%s/node/ID", describe(leaf), c.cluster)
	case wrongUsage:
		return until, refuse(NotANode, "%s must allow both server and client authentication (extended key usages serverAuth and clientAuth)", describe(leaf))
	case !slices.ContainsFunc(named, func(n certs.Node) bool { return n.Cluster == c.cluster }):
		return until, refuse(OtherCluster, "%s belongs to another cluster; this is cluster %q", describe(leaf), c.cluster)
	}
	for _, path := range paths {
		first := slices.MinFunc(path, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
		if first.NotAfter.After(until) {
			until = first.NotAfter
		}
	}
	return until, nil
}

// verifyNode is like verify, but accepts only the given node.
func (c credentials) verifyNode(chain []*x509.Certificate, usage x509.ExtKeyUsage, node uint64, now time.Time) error {
	if _, err := c.verify(chain, usage, now); err != nil {
		return err
	}
	if !slices.Contains(certs.NodesOf(chain[0]), certs.Node{Cluster: c.cluster, ID: node}) {
		return refuse(WrongNode, "%s is not for node %d: check the addresses in --cluster, and each node's --node-id", describe(chain[0]), node)
	}
	return nil
}

// outOfDate returns the refusal of a certificate that is not valid at the given time.
func outOfDate(cert *x509.Certificate, now time.Time) error {
	if now.Before(cert.NotBefore) {
		return refuse(Expired, "%s is not valid before %s: check the clocks", describe(cert), cert.NotBefore.UTC().Format(time.RFC3339))
	}
	return refuse(Expired, "%s expired at %s: renew it", describe(cert), cert.NotAfter.UTC().Format(time.RFC3339))
}

// describe names a certificate in a message.
func describe(cert *x509.Certificate) string {
	if named := certs.NodesOf(cert); len(named) > 0 {
		return fmt.Sprintf("the certificate of %v", named[0])
	}
	return fmt.Sprintf("the certificate %q", cert.Subject)
}
