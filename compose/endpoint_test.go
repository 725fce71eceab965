package compose

import (
	"crypto/sha256"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)); err != nil {
		t.Fatal(err)
	}
}

// namedEngine starts a mock engine that reports its name as its version.
func namedEngine(t *testing.T, start func(http.Handler) *httptest.Server, name string) *httptest.Server {
	t.Helper()
	engine := start(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"OSType":"linux","ServerVersion":%q}`, name)
	}))
	t.Cleanup(engine.Close)
	return engine
}

func TestConnectFollowsDockerContexts(t *testing.T) {
	home := t.TempDir()
	hostOf := func(s *httptest.Server) string { return "tcp://" + s.Listener.Addr().String() }
	stored := func(part, name, file string) string {
		return filepath.Join(home, ".docker", "contexts", part, fmt.Sprintf("%x", sha256.Sum256([]byte(name))), file)
	}
	secure := namedEngine(t, httptest.NewTLSServer, "secure")
	writeFile(t, stored("tls", "secure", "docker/ca.pem"), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})))
	for name, host := range map[string]string{
		"first":   hostOf(namedEngine(t, httptest.NewServer, "first")),
		"second":  hostOf(namedEngine(t, httptest.NewServer, "second")),
		"secure":  hostOf(secure),
		"stopped": "unix://" + filepath.Join(home, "no.sock"),
		"remote":  "ssh://127.0.0.1",
	} {
		writeFile(t, stored("meta", name, "meta.json"), fmt.Sprintf(`{"Name":%q,"Metadata":{},"Endpoints":{"docker":{"Host":%q,"SkipTLSVerify":false}}}`, name, host))
	}
	const first = `{"auths":{},"currentContext":"first"}`
	for _, c := range []struct{ name, config, context, host, engine, failure string }{
		{name: "current context", config: first, engine: "first"},
		{name: "DOCKER_CONTEXT", config: first, context: "second", engine: "second"},
		{name: "DOCKER_HOST", config: first, context: "second", host: hostOf(namedEngine(t, httptest.NewServer, "env")), engine: "env"},
		{name: "TLS", context: "secure", engine: "secure"},
		{name: "stopped engine", context: "stopped", failure: `no.sock (Docker context "stopped")`},
		{name: "unknown context", context: "gone", failure: `read the Docker context "gone"`},
		{name: "ssh", context: "remote", failure: "only unix:// and tcp://"},
		{name: "ssh in DOCKER_HOST", host: strings.Replace(hostOf(secure), "tcp", "ssh", 1), failure: "only unix:// and tcp://"},
		{name: "damaged configuration", config: "{", failure: "config.json: unexpected end"},
	} {
		t.Run(c.name, func(t *testing.T) {
			writeFile(t, filepath.Join(home, ".docker", "config.json"), c.config)
			for name, value := range map[string]string{"HOME": home, "DOCKER_CONFIG": "", "DOCKER_CERT_PATH": "", "DOCKER_CONTEXT": c.context, "DOCKER_HOST": c.host} {
				t.Setenv(name, value)
			}
			e, err := Connect(t.Context())
			if c.failure != "" {
				if !errors.Is(err, ErrNoEngine) || !strings.Contains(err.Error(), c.failure) {
					t.Errorf("error %v, want ErrNoEngine with %q", err, c.failure)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = e.Close() }()
			if got := e.Facts().Version; got != c.engine {
				t.Errorf("connected to the engine %q, want %q", got, c.engine)
			}
		})
	}
}

func TestSameClock(t *testing.T) {
	for inContainer, same := range map[int64]bool{99: false, 100: true, 150: true, 200: true, 201: false} {
		err := sameClock(100, inContainer, 200)
		if (err == nil) != same || err != nil && !strings.Contains(err.Error(), "Docker Desktop") {
			t.Errorf("%d between 100 and 200: %v", inContainer, err)
		}
	}
}
