package command

import (
	"encoding/json"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/broker/internal/peer"
	"pestle/broker/server"
	"pestle/internal/certs"
	"pestle/internal/certs/certtest"
	"pestle/internal/cli"
)

func createCerts(t *testing.T, args ...string) (created createdCerts) {
	t.Helper()
	code, out := executeLine(t, append([]string{"certs", "create", "--json"}, args...)...)
	if err := json.Unmarshal([]byte(out), &created); code != cli.ExitPass || err != nil {
		t.Fatalf("%v: exit code %d, %v: %s", args, code, err, out)
	}
	return created
}

// certFiles returns the content of each file in dir, and checks that the keys are private.
func certFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, "*")) // the pattern is valid
	files := map[string]string{}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(path); err != nil || strings.HasSuffix(path, ".key") && info.Mode().Perm() != 0o600 {
			t.Errorf("%s is not private: %v, %v", path, info, err)
		}
		files[filepath.Base(path)] = string(data)
	}
	return files
}

func openPeerTLS(t *testing.T, args ...string) (*peer.TLS, error) {
	t.Helper()
	f, _, err := parseBroker(args...)
	if err != nil {
		t.Fatal(err)
	}
	if err := f.peerTLS.check(); err != nil {
		return nil, err
	}
	return f.peerTLS.open(t.Context(), f.node, slog.New(slog.DiscardHandler))
}

func TestCertsCreateMakesATrialClusterAndAddsToIt(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	first := createCerts(t, dir, "--cluster-name=orders")
	before := certFiles(t, dir)
	want := strings.Fields("ca.crt ca.key client.crt client.key node-1.crt node-1.key node-2.crt node-2.key node-3.crt node-3.key")
	if got := slices.Sorted(maps.Keys(before)); !slices.Equal(got, want) || len(first.Written) != len(want) {
		t.Errorf("created %v and reported %v, want %v", got, first.Written, want)
	}

	added := createCerts(t, dir, "--node=4=mq4.example.com,10.0.0.4", "--host=*.mq.example.com")
	after := certFiles(t, dir)
	maps.DeleteFunc(after, func(name, content string) bool { return before[name] == content })
	if got := slices.Sorted(maps.Keys(after)); !slices.Equal(got, []string{"node-4.crt", "node-4.key"}) {
		t.Errorf("adding a node changed %v", got)
	}
	for _, c := range append(first.Certificates[:3], added.Certificates...) {
		credentials, err := openPeerTLS(t, c.PeerFlags...)
		if err != nil || credentials.Mode() != peer.Require {
			t.Fatalf("the flags %v: %v", c.PeerFlags, err)
		}
		leaf := credentials.Certificates.Current().Certificate.Leaf
		if !slices.Equal(certs.NodesOf(leaf), []certs.Node{{Cluster: "orders", ID: c.Node}}) || !leaf.NotAfter.Equal(c.Expires) {
			t.Errorf("%s names %v and expires at %v; reported: %+v", c.Cert, leaf.URIs, leaf.NotAfter, c)
		}
		for _, host := range []string{"mq4.example.com", "10.0.0.4", "a.mq.example.com"} {
			if valid := leaf.VerifyHostname(host) == nil; valid != (c.Node == 4) {
				t.Errorf("%s is valid for %s: %v", c.Cert, host, valid)
			}
		}
	}
}

func TestCertsCreateChangesNothingWhenItRefuses(t *testing.T) {
	dir := t.TempDir()
	createCerts(t, dir, "--nodes=1")
	before := certFiles(t, dir)
	for args, want := range map[string]struct {
		code int
		text string
	}{
		"":                            {cli.ExitHarness, "already has an authority"},
		"--node=2 --node=1":           {cli.ExitHarness, "node-1.crt already exists"},
		"--node=2 --client=client":    {cli.ExitHarness, "client.crt already exists"},
		"--node=2 --node=02":          {cli.ExitUsage, "node-2 is listed twice"},
		"--node=0":                    {cli.ExitUsage, "invalid node ID"},
		"--node=2=mq:4160":            {cli.ExitUsage, "without a port"},
		"--client=../x":               {cli.ExitUsage, "invalid client name"},
		"--client=node-2":             {cli.ExitUsage, "reserved"},
		"--node=2 --days=0":           {cli.ExitUsage, "--days is 0"},
		"--node=2 --cluster-name=eu":  {cli.ExitUsage, `belongs to the cluster "trial"`},
		"--node=2 --cluster-name=a/b": {cli.ExitUsage, "invalid cluster name"},
	} {
		code, out := executeLine(t, append([]string{"certs", "create", dir}, strings.Fields(args)...)...)
		if code != want.code || !strings.Contains(out, want.text) || !maps.Equal(certFiles(t, dir), before) {
			t.Errorf("%q: exit code %d, %s; want %v and unchanged files", args, code, out, want)
		}
	}
}

func TestCertsCreateQuotesItsFlags(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "my certs")
	if code, out := executeLine(t, "certs", "create", dir); code != cli.ExitPass || !strings.Contains(out, "'--peer-tls-key="+dir+"/node-2.key'") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestPeerTLSFlags(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	id := ca.Node(1)
	all := []string{"--peer-tls-cert", id.CertFile, "--peer-tls-key", id.KeyFile, "--peer-tls-ca-file", ca.File}
	for want, args := range map[peer.Mode][]string{peer.Off: nil, peer.Require: all, peer.Dial: append(all, "--peer-tls-mode=dial")} {
		if credentials, err := openPeerTLS(t, args...); err != nil || credentials.Mode() != want {
			t.Errorf("%v: mode %s, %v; want %s", args, credentials.Mode(), err, want)
		}
	}
	for want, args := range map[string][]string{
		"needs all of":            all[:4],
		"pestle certs create":     {"--peer-tls-mode=require"},
		"accept, dial or require": append(all, "--peer-tls-mode=on"),
		"is not for node 2":       append(all, "--node-id=2"),
	} {
		if _, err := openPeerTLS(t, args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want an error with %q", args, err, want)
		}
	}
}

func TestClusterStatusShowsTheLinks(t *testing.T) {
	st := threeNodes()
	st.PeerTLS = &server.PeerTLSStatus{
		Mode: "dial", Expires: time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC),
		Links: []server.LinkStatus{{Node: 1, Outgoing: "tls", Incoming: "plaintext"}, {Node: 4, Outgoing: "down", Incoming: "down"}},
	}
	const want = `node 2 has the peer TLS mode dial; its certificate expires on 2030-01-02

PEER  OUTGOING  INCOMING
1     tls       plaintext
4     down      down

every group has a leader
`
	if _, out, _ := runCluster(t, answering(t, st), "status"); !strings.HasSuffix(out, want) {
		t.Errorf("got\n%s\nwant at the end\n%s", out, want)
	}
}
