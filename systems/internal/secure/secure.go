// Package secure opens the connections of every adapter, with the credentials and TLS settings of
// target.auth, or with the run's own certificates (target.tls). It reads variables and files for
// each connection, and never stores a secret.
//
//	to := secure.Node(n) // in a client: secure.Broker(b, auth)
//	password, err := to.Password()
//	conn, err := to.Dial(ctx)
//	response, err := secure.API(n).Do(client, request)
package secure

import (
	"fmt"
	"net"
	"time"

	"pestle/internal/certs"
	"pestle/systems"
	"pestle/systems/target"
)

const (
	// clientName is the name of the certificate that the harness and the workload present.
	clientName = "harness"

	// serverName is a host name in every broker's certificate. Each run has its own
	// authority, so the name need not tell brokers apart.
	serverName = "localhost"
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

// AuthOf returns the settings for the run's own certificates in dir, or given if dir is empty.
func AuthOf(given *target.Auth, dir string) *target.Auth {
	if dir == "" {
		return given
	}
	files := certs.Directory(dir).Files(clientName)
	return &target.Auth{CA: files.CA, Cert: files.Cert, Key: files.Key, ServerName: serverName}
}
