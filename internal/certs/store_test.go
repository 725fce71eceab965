package certs_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"pestle/internal/certs"
	"pestle/internal/certs/certtest"
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func filesOf(id certtest.Identity) certs.Files {
	return certs.Files{Cert: id.CertFile, Key: id.KeyFile}
}

func copyFile(from, to string) { check(os.WriteFile(to, must(os.ReadFile(from)), 0o600)) }

func servedName(s *certs.Store) string { return s.Current().Certificate.Leaf.Subject.CommonName }

// gauges returns the store's metrics by name and first label.
func gauges(s *certs.Store) map[string]int64 {
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(s)
	values := map[string]int64{}
	for _, family := range must(registry.Gather()) {
		for _, m := range family.Metric {
			values[family.GetName()+"/"+m.Label[0].GetValue()] = int64(m.Gauge.GetValue())
		}
	}
	return values
}

func TestLoadExplainsBadFiles(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	a, b := filesOf(ca.Client("a")), filesOf(ca.Client("b"))
	file := func(data []byte) string {
		path := filepath.Join(t.TempDir(), "file.pem")
		check(os.WriteFile(path, data, 0o600))
		return path
	}
	cert := must(os.ReadFile(a.Cert))
	cut := file(append(bytes.Clone(cert), cert[:100]...))
	both := file(append(must(os.ReadFile(a.Key)), cert...))
	for _, c := range []struct {
		name  string
		files certs.Files
		want  string
	}{
		{"one file for both", certs.Files{Cert: both, Key: both}, ""},
		{"byte order mark", certs.Files{CA: file(append([]byte("\ufeff"), cert...))}, ""},
		{"expired", filesOf(ca.Issue(certtest.Expired(certs.Request{Name: "old"}))), ""},
		{"no key", certs.Files{Cert: a.Cert}, "must be given together"},
		{"missing", certs.Files{Cert: a.Cert, Key: a.Key + "x"}, "read the key: open " + a.Key + "x"},
		{"swapped", certs.Files{Cert: a.Key, Key: a.Cert}, "certificate " + a.Key + ": it contains no certificate"},
		{"wrong key", certs.Files{Cert: a.Cert, Key: b.Key}, "private key does not match"},
		{"half a chain", certs.Files{Cert: cut, Key: a.Key}, "incomplete"},
		{"half a CA file", certs.Files{CA: cut}, "incomplete"},
		{"empty CA file", certs.Files{CA: file(nil)}, "contains no certificate"},
		{"endless", certs.Files{CA: "/dev/zero"}, "larger than 4 MiB"},
	} {
		_, err := certs.Load(c.files)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

func TestBadFilesKeepTheOldCertificate(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	expiry := time.Now().Add(time.Hour)
	files, next := filesOf(ca.Client("old")), filesOf(ca.Issue(certs.Request{Name: "new", NotAfter: expiry}))
	var log bytes.Buffer
	s := must(certs.Open("client", files, slog.New(slog.NewTextHandler(&log, nil))))

	copyFile(next.Cert, files.Cert) // the key follows later
	for range 3 {
		if err := s.Poll(); err == nil || servedName(s) != "old" {
			t.Fatalf("with the old key: error %v, serving %s", err, servedName(s))
		}
	}
	if n := strings.Count(log.String(), "private key does not match"); n != 1 || gauges(s)["pestle_tls_reload_failed/client"] != 1 {
		t.Errorf("the problem was logged %d times; metrics: %v", n, gauges(s))
	}

	copyFile(next.Key, files.Key)
	check(s.Poll())
	check(s.Poll())
	got := gauges(s)
	if servedName(s) != "new" || got["pestle_tls_reload_failed/client"] != 0 || got["pestle_tls_certificate_expiry_timestamp_seconds/certificate"] != expiry.Unix() {
		t.Errorf("serving %s; metrics: %v", servedName(s), got)
	}
	if n := strings.Count(log.String(), "reloaded"); n != 1 {
		t.Errorf("one reload was logged %d times", n)
	}
}

func TestSymbolicLinkSwapIsNoticed(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	data := filepath.Join(t.TempDir(), "..data")
	point := func(name string) {
		dir := t.TempDir()
		certtest.Identity{CertFile: dir + "/cert.pem", KeyFile: dir + "/key.pem"}.Replace(t, ca.Client(name))
		check(os.Symlink(dir, data+"_tmp"))
		check(os.Rename(data+"_tmp", data))
	}
	point("old")
	s := must(certs.Open("client", certs.Files{Cert: data + "/cert.pem", Key: data + "/key.pem"}, slog.New(slog.DiscardHandler)))
	point("new")
	if check(s.Poll()); servedName(s) != "new" {
		t.Errorf("serving %s", servedName(s))
	}
}

type lines chan string

func (l lines) Write(p []byte) (int, error) {
	l <- string(p)
	return len(p), nil
}

// The files do not change, so only the signal can cause the second log line.
func TestHangUpSignalReloads(t *testing.T) {
	log := make(lines, 2)
	s := must(certs.Open("client", filesOf(certtest.NewCA(t, "trial").Client("a")), slog.New(slog.NewTextHandler(log, nil))))
	<-log
	s.Watch(t.Context())
	check(syscall.Kill(os.Getpid(), syscall.SIGHUP))
	if line := <-log; !strings.Contains(line, "reloaded") {
		t.Errorf("logged %s", line)
	}
}

func TestVerifiedName(t *testing.T) {
	named := must(certs.Load(filesOf(certtest.NewCA(t, "trial").Client("billing")))).Certificate.Leaf
	verified := func(c *x509.Certificate) *tls.ConnectionState {
		return &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{c}}}
	}
	for _, c := range []struct {
		state *tls.ConnectionState
		want  string
	}{
		{nil, ""},
		{&tls.ConnectionState{PeerCertificates: []*x509.Certificate{named}}, ""},
		{verified(named), "billing"},
		{verified(&x509.Certificate{DNSNames: []string{"a.example"}}), "a.example"},
		{verified(&x509.Certificate{URIs: []*url.URL{{Scheme: "spiffe", Host: "example", Path: "/a"}}}), "spiffe://example/a"},
	} {
		if got := certs.VerifiedName(c.state); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func FuzzParseCertificates(f *testing.F) {
	f.Add(must(os.ReadFile(certtest.NewCA(f, "trial").File)))
	f.Add([]byte("-----BEGIN CERTIFICATE-----\nAAAA\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		list, err := certs.ParseCertificates(data)
		size := 0
		for _, cert := range list {
			size += len(cert.Raw)
		}
		if (err == nil) != (len(list) > 0) || size > len(data) {
			t.Errorf("%d certificates of %d bytes from %d bytes; error: %v", len(list), size, len(data), err)
		}
	})
}
