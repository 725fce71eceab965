package peer

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"pestle/internal/certs"
)

// trust is what a node expects of its peers' certificates.
type trust struct {
	roots   *x509.CertPool
	cluster string // the cluster that the node's own certificate names; "" if it names none
}

func trustOf(node uint64, b *certs.Bundle) trust {
	for _, named := range certs.NodesOf(b.Certificate.Leaf) {
		if named.ID == node {
			return trust{b.CAs, named.Cluster}
		}
	}
	return trust{roots: b.CAs}
}

// checkOwn checks a node's own certificate as its peers will.
func checkOwn(node uint64, b *certs.Bundle, now time.Time) error {
	if b.Certificate == nil || b.CAs == nil {
		return errors.New("a certificate and a certificate authority are both required")
	}
	chain, err := x509.ParseCertificates(slices.Concat(b.Certificate.Certificate...))
	if err != nil {
		return err
	}
	c := trustOf(node, b)
	if c.cluster == "" {
		return fmt.Errorf("%s is not for node %d: it needs a subject alternative name of the form URI:%s",
			describe(chain[0]), node, certs.Node{Cluster: "CLUSTER", ID: node})
	}
	return cmp.Or(c.verify(chain, x509.ExtKeyUsageServerAuth, now), c.verify(chain, x509.ExtKeyUsageClientAuth, now))
}

// verify checks that chain, whose first element is the peer's certificate, belongs to some
// node of this cluster. Every error is a *refusal.
func (c trust) verify(chain []*x509.Certificate, usage x509.ExtKeyUsage, now time.Time) error {
	if len(chain) == 0 {
		return refuse(NoCertificate, "the other side presented no certificate")
	}
	leaf, intermediates := chain[0], x509.NewCertPool()
	for _, cert := range chain[1:] {
		intermediates.AddCert(cert)
	}
	_, err := leaf.Verify(x509.VerifyOptions{Roots: c.roots, Intermediates: intermediates, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage}})
	var invalid x509.CertificateInvalidError
	isInvalid, named := errors.As(err, &invalid), certs.NodesOf(leaf)
	wrongUsage := isInvalid && invalid.Reason == x509.IncompatibleUsage
	switch {
	case isInvalid && invalid.Reason == x509.Expired:
		return outOfDate(invalid.Cert, now)
	case err != nil && !wrongUsage:
		return refuse(Untrusted, "%s was issued by %q, which --peer-tls-ca-file does not vouch for: %v", describe(leaf), leaf.Issuer, err)
	case len(named) == 0:
		return refuse(NotANode, "%s names no node, so it may be a client's: a node needs a subject alternative name of the form URI:pestle://%s/node/ID", describe(leaf), c.cluster)
	case wrongUsage:
		return refuse(NotANode, "%s must allow both server and client authentication (extended key usages serverAuth and clientAuth)", describe(leaf))
	case !slices.ContainsFunc(named, func(n certs.Node) bool { return n.Cluster == c.cluster }):
		return refuse(OtherCluster, "%s belongs to another cluster; this is cluster %q", describe(leaf), c.cluster)
	}
	return nil
}

// verifyNode is like verify, but accepts only the given node.
func (c trust) verifyNode(chain []*x509.Certificate, usage x509.ExtKeyUsage, node uint64, now time.Time) error {
	if err := c.verify(chain, usage, now); err != nil {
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
