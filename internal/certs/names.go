package certs

import (
	"crypto/x509"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
)

const (
	nodeScheme = "pestle"
	nodePath   = "/node/"

	// The limits of DNS on a name and on each of its labels, in bytes.
	maxHost  = 253
	maxLabel = 63

	// maxCluster keeps an authority's common name within the 64 bytes that X.509 allows.
	maxCluster = 64 - len(authoritySuffix)
)

// Node identifies a node of a cluster.
type Node struct {
	Cluster string
	ID      uint64
}

// URL returns the subject alternative name that stands for the node in a certificate.
func (n Node) URL() *url.URL {
	return &url.URL{Scheme: nodeScheme, Host: n.Cluster, Path: nodePath + strconv.FormatUint(n.ID, 10)}
}

// String returns the node's URL.
func (n Node) String() string { return n.URL().String() }

// NodesOf returns the nodes that cert names. It returns nil for a client's certificate.
// Only the exact form that URL returns counts as a node's name.
func NodesOf(cert *x509.Certificate) (nodes []Node) {
	for _, u := range cert.URIs {
		id, err := strconv.ParseUint(strings.TrimPrefix(u.Path, nodePath), 10, 64)
		node := Node{Cluster: u.Host, ID: id}
		if err == nil && id != 0 && u.Host != "" && node.String() == u.String() {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// CheckCluster returns an error unless name can be the name of a new cluster.
func CheckCluster(name string) error {
	if len(name) > maxCluster || !isDNSName(name) {
		return fmt.Errorf("invalid cluster name %q: use up to %d letters, digits, hyphens and dots, as in a host name", name, maxCluster)
	}
	return nil
}

// CheckHost returns an error unless host is an IP address or a DNS name, which may start
// with the wildcard "*.".
func CheckHost(host string) error {
	if net.ParseIP(host) == nil && !isDNSName(strings.TrimPrefix(host, "*.")) {
		return fmt.Errorf("invalid host %q: it must be a DNS name or an IP address, without a port", host)
	}
	return nil
}

func isDNSName(name string) bool {
	for label := range strings.SplitSeq(name, ".") {
		if label == "" || len(label) > maxLabel || label[0] == '-' || strings.ContainsFunc(label, notInLabel) {
			return false
		}
	}
	return len(name) <= maxHost
}

// notInLabel reports whether c is illegal in a host name. Underscores are legal, because the
// names of containers often have them.
func notInLabel(c rune) bool {
	return (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && c != '-' && c != '_'
}
