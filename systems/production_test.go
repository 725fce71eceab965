package systems_test

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	natsgo "github.com/nats-io/nats.go"

	"pestle/systems"
)

// secureSides returns Pestle's broker and NATS with TLS on every link, a token, an idempotency key in
// each message, a window of two minutes for those keys, and each system's Go library.
func (c credentials) secureSides() (ours, theirs side) {
	ours, theirs = pestleSide, natsSide
	ours.open, ours.secure, ours.create = c.openLibrary, c.securePestle, c.createInPestle
	theirs.open, theirs.secure, theirs.create = c.openNATS, c.secureNATS, c.createInNATS
	return ours, theirs
}

// credentials are the certificates and the token of the servers.
type credentials struct {
	dir, token string
	tls        *tls.Config
}

func newCredentials(b *testing.B, program string) credentials {
	c := credentials{dir: b.TempDir(), tls: &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}}
	must := func(out []byte, err error) []byte {
		if err != nil {
			b.Fatal(err)
		}
		return out
	}
	must(exec.Command(program, "certs", "create", c.dir, "--nodes=3", "--host=127.0.0.1").Output())
	c.tls.RootCAs.AppendCertsFromPEM(must(os.ReadFile(c.dir + "/ca.crt")))
	must(nil, os.WriteFile(c.dir+"/access", []byte("anonymous metrics lookup:*\n"), 0o600))
	c.token = strings.TrimSpace(string(must(exec.Command(program, "token", "create", "bench", "--allow=admin:*", "--allow=publish:t", "--access-file", c.dir+"/access").Output())))
	return c
}

func (c credentials) files(n systems.Node) (cert, key, ca string) {
	stem := filepath.Join(c.dir, fmt.Sprint("node-", n.Number))
	return stem + ".crt", stem + ".key", c.dir + "/ca.crt"
}

func (c credentials) securePestle(n systems.Node, args []string) ([]string, error) {
	cert, key, ca := c.files(n)
	return append(args, "--tls-cert", cert, "--tls-key", key, "--tls-required=tcp-https", "--https-address=127.0.0.1:0",
		"--peer-tls-cert", cert, "--peer-tls-key", key, "--peer-tls-ca-file", ca, "--access-file", c.dir+"/access"), nil
}

func (c credentials) createInPestle(ctx context.Context, n systems.Node) error {
	const topics = `{"topics": [{"name": "t", "channels": [{"name": "ch"}], "deduplication": {"window": "2m", "max_keys": 1000000}}]}`
	return post(ctx, http.DefaultClient, "http://"+n.HTTP+"/topic/apply", c.token, []byte(topics), nil)
}

// secureNATS rewrites the server's configuration file.
func (c credentials) secureNATS(n systems.Node, args []string) ([]string, error) {
	file := args[len(args)-1]
	text, err := os.ReadFile(file)
	cert, key, ca := c.files(n)
	block := fmt.Sprintf("tls { cert_file: %q, key_file: %q, ca_file: %q }\n", cert, key, ca)
	config := strings.Replace(string(text), "cluster {", "cluster { "+block, 1)
	config = strings.Replace(config, "accounts {", "# accounts {", 1) // a token excludes users
	return args, errors.Join(err, os.WriteFile(file, fmt.Appendf(nil, "%s%sauthorization { token: %q }\n", config, block, c.token), 0o600))
}

func (c credentials) openNATS(to destination) (peer, error) {
	return dialNATS(to, rand.Text(), natsgo.Secure(c.tls), natsgo.Token(c.token))
}

func (c credentials) createInNATS(ctx context.Context, n systems.Node) error {
	p, err := c.openNATS(destination{node: n})
	if err != nil {
		return err
	}
	defer p.close()
	return p.(*natsPeer).create(ctx)
}
