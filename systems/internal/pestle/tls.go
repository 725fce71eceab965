package pestle

import (
	"context"
	"fmt"

	"pestle/systems"
	"pestle/systems/internal/secure"
)

// Prepare implements systems.System. With target.tls, it creates the run's certificates.
func (s System) Prepare(_ context.Context, at systems.Site) error {
	dir := systems.CertificateDir(s.Target, at.Dir)
	if dir == "" {
		return nil
	}
	if err := secure.CreateCertificates(dir, at.Nodes); err != nil {
		return fmt.Errorf("create the certificates for target.tls: %w", err)
	}
	return nil
}

// listenFlags returns the flags for a node's client ports and, with target.tls, the flags
// that make it refuse every connection without a certificate.
func (s System) listenFlags(n systems.Node, at systems.Site) []string {
	dir := systems.CertificateDir(s.Target, at.Dir)
	if dir == "" {
		return []string{"--tcp-address=" + n.TCP, "--http-address=" + n.HTTP}
	}
	files := secure.NodeFiles(dir, n)
	return []string{
		// HTTPS takes the usual place of HTTP. The plain port refuses requests, but must exist.
		"--tcp-address=" + n.TCP, "--https-address=" + n.HTTP, "--http-address=127.0.0.1:0",
		"--tls-cert=" + files.Cert, "--tls-key=" + files.Key, "--tls-root-ca-file=" + files.CA,
		"--tls-required=true", "--tls-client-auth-policy=require-verify",
		"--peer-tls-cert=" + files.Cert, "--peer-tls-key=" + files.Key, "--peer-tls-ca-file=" + files.CA,
	}
}
