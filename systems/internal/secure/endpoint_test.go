package secure

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"pestle/internal/certs"
	"pestle/internal/certs/certtest"
	"pestle/systems"
	"pestle/systems/target"
	"pestle/workload"
)

func TestTheBrokerIsVerifiedAndNotTheProxy(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{ca.Issue(certs.Request{Name: "mq", Hosts: []string{"mq.test"}}).TLS}}
	server.StartTLS()
	defer server.Close()
	for _, c := range []struct {
		known  string
		auth   target.Auth
		advice string
	}{
		{"mq.test:1", target.Auth{CA: ca.File}, ""},
		{"other.test:1", target.Auth{CA: ca.File}, "server_name"},
		{"other.test:1", target.Auth{CA: ca.File, ServerName: "mq.test"}, ""},
		{"mq.test:1", target.Auth{CA: certtest.NewCA(t, "other").File}, "Set target.auth.ca"},
		{"other.test:1", target.Auth{SkipVerify: true}, ""},
	} {
		b := workload.Broker{Address: server.Listener.Addr().String(), Known: c.known}
		e := Broker(b, &c.auth)
		shared, err := SharedConfig([]workload.Broker{b}, &c.auth)
		if err != nil {
			t.Fatal(err)
		}
		byLibrary := func(context.Context) (net.Conn, error) { return tls.Dial("tcp", b.Address, shared) }
		for _, dial := range []func(context.Context) (net.Conn, error){e.Dial, byLibrary} {
			err := e.Check(t.Context(), func(ctx context.Context) error {
				conn, err := dial(ctx)
				if err == nil {
					conn.Close()
				}
				return err
			})
			if got, failed := errors.AsType[*systems.LoginError](err); failed != (c.advice != "") || failed && (!got.Rejected || !strings.Contains(got.Advice, c.advice)) {
				t.Errorf("%+v: %#v", c, got)
			}
		}
	}
}

func TestCredentialsNeverFallBackToPlaintext(t *testing.T) {
	t.Setenv("SECRET", "hunter2")
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	for auth, arrives := range map[target.Auth]bool{
		{TLS: true}:                                      true,
		{TLS: true, TokenEnv: "SECRET"}:                  false,
		{TLS: true, User: "qa", PasswordEnv: "SECRET"}:   false,
		{TLS: true, TokenEnv: "SECRET", PlainHTTP: true}: true,
	} {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
		response, err := Endpoint{Auth: auth, Address: request.Host}.Do(server.Client(), request)
		if err == nil {
			response.Body.Close()
		}
		if (err == nil) != arrives {
			t.Errorf("%+v: %v", auth, err)
		}
	}
}
