package systems

import (
	"path"

	"pestle/systems/target"
)

// CertificateDir returns the directory that holds the certificates of the run in runDir, or
// "" if the target does not use TLS.
func CertificateDir(t target.Target, runDir string) string {
	if !t.TLS {
		return ""
	}
	return path.Join(runDir, "tls")
}
