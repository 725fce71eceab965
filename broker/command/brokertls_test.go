package command

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"pestle/broker/nsq"
	"pestle/broker/server"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
	"pestle/internal/certs/certtest"
	"pestle/internal/cli"
)

// openTransport parses a line of transportFlags, in which CERT stands for the flags of a
// certificate of ca and CA for the flag that trusts ca.
func openTransport(ca *certtest.CA, line string, log io.Writer) (cfg server.Config, err error) {
	var f transportFlags
	flags, node := pflag.NewFlagSet("", pflag.ContinueOnError), ca.Node(1)
	f.define(flags)
	var args []string
	for arg := range strings.FieldsSeq(line) {
		switch arg {
		case "CERT":
			args = append(args, "--tls-cert", node.CertFile, "--tls-key", node.KeyFile)
		case "CA":
			args = append(args, "--tls-root-ca-file", ca.File)
		default:
			args = append(args, arg)
		}
	}
	if err := flags.Parse(args); err != nil {
		return cfg, err
	}
	cfg.Core = step.Config{Limits: nsq.DefaultLimits(), FileSize: 512 << 10}
	if err := f.set(&cfg.Core.Limits); err != nil {
		return cfg, err
	}
	cfg.Log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	cfg.TLS, err = f.open(flags, cfg.Log)
	return cfg, err
}

func TestTLSFlagsMeanWhatTheyMeanInNSQ(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	for _, c := range []struct {
		line      string
		tcp, http bool
		says      string // part of the warning or the error
	}{
		{"", false, false, ""},
		{"CERT", false, false, ""},
		{"CERT --tls-required", true, true, ""},
		{"CERT --tls-required=1", true, true, ""},
		{"CERT --tls-required=tcp-https --https-address=", true, false, ""},
		{"CERT CA --tls-client-auth-policy=require-verify", true, true, ""},
		{"CERT CA --tls-client-auth-policy=require-verify --tls-required=tcp-https", true, false, ""},
		{"CERT CA --tls-client-auth-policy=verify-if-given", false, false, ""},
		{"CERT --tls-client-auth-policy=require", true, true, "accepts any certificate"},
		{"CERT --tls-min-version=tls1.0", false, false, "before TLS 1.2 are not accepted"},
		{"CERT --tls-min-version=", false, false, ""},
		{"CERT CA", false, false, "not asked for a certificate"},
		{"--https-address=:1", false, false, "no effect without --tls-cert"},
		{"CERT --tls-client-auth-policy=require-verify", false, false, "needs --tls-root-ca-file"},
		{"CERT --tls-required --https-address=", false, false, "no HTTP request could be served"},
		{"--tls-cert=absent --tls-key=absent", false, false, "read the certificate: open absent"},
	} {
		var said strings.Builder
		cfg, err := openTransport(ca, c.line, &said)
		if err != nil {
			said.WriteString(err.Error())
		}
		if cfg.Core.Limits.TLSRequired != c.tcp || cfg.TLS.HTTPSOnly != c.http || !strings.Contains(said.String(), c.says) || c.says == "" && said.Len() > 0 {
			t.Errorf("%q: required for TCP %v, for HTTP %v; said %q", c.line, cfg.Core.Limits.TLSRequired, cfg.TLS.HTTPSOnly, &said)
		}
	}
}

// serveSecurely runs a broker with the flags of openTransport until the test ends.
func serveSecurely(t *testing.T, ca *certtest.CA, line string) (plain, secure string) {
	t.Helper()
	cfg, err := openTransport(ca, line+" --https-address=127.0.0.1:0", io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	cfg.TCPAddress, cfg.HTTPAddress, cfg.Clock = "127.0.0.1:0", "127.0.0.1:0", server.SystemClock()
	if cfg.FS, err = datadir.OpenDir(t.TempDir()); err != nil {
		t.Fatal(err)
	}
	s, err := server.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	over := make(chan error, 1)
	go func() { over <- s.Run(ctx) }()
	select {
	case <-s.Ready():
	case err := <-over:
		t.Fatal(err)
	}
	t.Cleanup(func() { cancel(); <-over })
	return s.HTTPAddr().String(), s.HTTPSAddr().String()
}

func TestCommandsReachTheHTTPSPort(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	operator := ca.Client("operator")
	trust := []string{"--tls-root-ca-file", ca.File}
	identified := append([]string{"--tls-cert", operator.CertFile, "--tls-key", operator.KeyFile}, trust...)
	run := func(code int, want, line string, flags ...string) {
		t.Helper()
		wantCommand(t, code, want, append(strings.Fields(line), flags...)...)
	}

	plain, secure := serveSecurely(t, ca, "CERT CA --tls-client-auth-policy=require-verify")
	run(0, "orders", "topic create orders --http "+plain, identified...)
	for _, address := range []string{plain, secure, "https://" + secure + "/"} {
		run(0, "orders", "topic list --http "+address, identified...)
	}
	run(0, "", "cluster status --http "+plain, identified...)
	run(0, "1 topic", "broker backup --http "+plain, append(identified, filepath.Join(t.TempDir(), "backup"))...)
	run(cli.ExitHarness, "certificate", "topic list --http "+plain) // the wording depends on the system
	run(cli.ExitHarness, "--tls-server-name", "topic list --tls-server-name other --http "+secure, identified...)
	run(cli.ExitHarness, "cannot reach", "topic list --http "+secure, trust...)
	run(cli.ExitUsage, "must be given together", "topic list --tls-cert x --http "+secure)

	plain, secure = serveSecurely(t, ca, "CERT")
	run(0, "orders", "topic create orders --http "+plain, trust...)
	run(0, "orders", "topic list --tls-insecure-skip-verify --http "+secure)
	run(cli.ExitHarness, "--tls-root-ca-file", "topic list --http "+plain, "--tls-root-ca-file", certtest.NewCA(t, "other").File)
	run(cli.ExitHarness, "is an HTTPS port", "topic list --http "+secure)
}

func TestTLSFlagsNeverSendARequestInPlainText(t *testing.T) {
	plain := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/info" || r.Header.Get("Authorization") != "" {
			t.Errorf("the plain port received %s %v", r.URL, r.Header)
		}
	}))
	defer plain.Close()
	req := httptest.NewRequest(http.MethodPost, plain.URL+"/pub?topic=t", strings.NewReader("secret"))
	req.Header.Set("Authorization", "Bearer secret")
	transport := &httpsTransport{next: &http.Transport{TLSClientConfig: &tls.Config{}}, always: true}
	resp, err := transport.RoundTrip(req)
	if err == nil {
		resp.Body.Close()
		t.Error("the request succeeded")
	}
}
