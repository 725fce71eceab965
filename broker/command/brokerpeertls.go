package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/spf13/pflag"

	"pestle/broker/internal/peer"
	"pestle/internal/certs"
	"pestle/internal/cli"
)

// peerTLSFlags holds the flags that make the nodes of a cluster authenticate each other.
type peerTLSFlags struct {
	files certs.Files
	mode  string
}

func (f *peerTLSFlags) define(flags *pflag.FlagSet) {
	flags.StringVar(&f.files.Cert, "peer-tls-cert", "", "PEM `file` with the certificate that this node presents to other nodes; it must have the URI name pestle://CLUSTER/node/ID")
	flags.StringVar(&f.files.Key, "peer-tls-key", "", "PEM `file` with the key of --peer-tls-cert")
	flags.StringVar(&f.files.CA, "peer-tls-ca-file", "", "PEM `file` with the authorities that sign the certificates of the nodes")
	flags.StringVar(&f.mode, "peer-tls-mode", "", "`mode` of TLS between nodes: accept, dial or require; a running cluster goes through them in that order (default require)")
}

// check validates the flags without reading the files.
func (f *peerTLSFlags) check() error {
	switch {
	case *f == peerTLSFlags{}:
	case !slices.Contains([]peer.Mode{"", peer.Accept, peer.Dial, peer.Require}, peer.Mode(f.mode)):
		return fmt.Errorf("--peer-tls-mode is %q; it must be accept, dial or require; to turn TLS off, remove the --peer-tls flags", f.mode)
	case f.files.Cert == "" || f.files.Key == "" || f.files.CA == "":
		return errors.New("TLS between nodes needs all of --peer-tls-cert, --peer-tls-key and --peer-tls-ca-file; pestle certs create makes these files")
	}
	return nil
}

// open loads the certificates of a node, and reloads them until ctx ends. It returns nil if
// no flag was given. The flags must have passed check.
func (f *peerTLSFlags) open(ctx context.Context, node uint64, log *slog.Logger) (*peer.TLS, error) {
	if f.files.Cert == "" {
		return nil, nil
	}
	credentials, err := peer.OpenTLS(cmp.Or(peer.Mode(f.mode), peer.Require), node, f.files, log)
	if err != nil {
		return nil, cli.Failure(fmt.Errorf("TLS between nodes: %w", err))
	}
	credentials.Certificates.Watch(ctx)
	return credentials, nil
}
