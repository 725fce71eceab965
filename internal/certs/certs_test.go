package certs_test

import (
	"crypto/x509"
	"net/url"
	"slices"
	"testing"
	"time"

	"pestle/internal/certs"
	"pestle/internal/certs/certtest"
)

func TestCertificatesAreValidOnlyForTheirPurpose(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	const server, client = x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth
	for _, c := range []struct {
		name  string
		id    certtest.Identity
		usage x509.ExtKeyUsage
		host  string
		valid bool
	}{
		{"node as a server", ca.Node(1), server, "127.0.0.1", true},
		{"node as a client", ca.Node(1), client, "", true},
		{"node at another host", ca.Node(1), server, "example.com", false},
		{"client", ca.Client("billing"), client, "", true},
		{"client as a server", ca.Client("billing"), server, "", false},
		{"expired client", ca.Issue(certtest.Expired(certs.Request{Name: "billing"})), client, "", false},
		{"node of another authority", certtest.NewCA(t, "trial").Node(1), client, "", false},
	} {
		_, err := c.id.TLS.Leaf.Verify(x509.VerifyOptions{Roots: ca.Pool(), DNSName: c.host, KeyUsages: []x509.ExtKeyUsage{c.usage}})
		if (err == nil) != c.valid {
			t.Errorf("%s: Verify returned %v, want valid = %v", c.name, err, c.valid)
		}
	}
}

func TestLoadedAuthorityIssuesForItsCluster(t *testing.T) {
	ca := certtest.NewCA(t, "eu.orders")
	loaded, err := certs.LoadAuthority(ca.Pair)
	if err != nil {
		t.Fatal(err)
	}
	ca.Authority = loaded
	leaf := ca.Issue(certs.Request{Name: "node-7", Node: 7, NotAfter: time.Now().AddDate(50, 0, 0)}).TLS.Leaf
	if got := certs.NodesOf(leaf); !slices.Equal(got, []certs.Node{{Cluster: "eu.orders", ID: 7}}) {
		t.Errorf("the certificate names %v", got)
	}
	if !leaf.NotAfter.Equal(loaded.Certificate.NotAfter) {
		t.Errorf("the certificate expires at %v, and its authority at %v", leaf.NotAfter, loaded.Certificate.NotAfter)
	}
	if _, err := certs.LoadAuthority(ca.Node(1).Pair); err == nil {
		t.Error("a node's certificate was loaded as an authority")
	}
}

func nodesIn(uri string) []certs.Node {
	u, err := url.Parse(uri)
	if err != nil {
		return nil
	}
	return certs.NodesOf(&x509.Certificate{URIs: []*url.URL{u}})
}

func TestOnlyTheExactFormNamesANode(t *testing.T) {
	for _, uri := range []string{
		"pestle://a/node/0", "pestle://a/node/01", "pestle://a/node/1/", "pestle://a/node/1?x", "pestle://a/node/%31",
		"pestle://u@a/node/1", "pestle:///node/1", "spiffe://a/node/1", "pestle://a/client/1", "pestle:1",
	} {
		if got := nodesIn(uri); got != nil {
			t.Errorf("%s names %v", uri, got)
		}
	}
}

func FuzzNodesOf(f *testing.F) {
	f.Add("pestle://trial/node/1")
	f.Add("pestle://u@[::1]:4/node/18446744073709551616#x")
	f.Fuzz(func(t *testing.T, uri string) {
		for _, node := range nodesIn(uri) {
			if again := nodesIn(node.String()); node.ID == 0 || !slices.Equal(again, []certs.Node{node}) {
				t.Fatalf("%q names %v, whose own name is read as %v", uri, node, again)
			}
		}
	})
}
