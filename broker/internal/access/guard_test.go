package access

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// writeFile replaces a file with a new one, so that the change shows even if the clock has
// not advanced.
func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := replaceFile(path, text); err != nil {
		t.Fatal(err)
	}
}

// newGuard returns a guard whose log shows only errors and audit lines.
func newGuard(t *testing.T, list string, hook HookConfig) (*Guard, *bytes.Buffer) {
	t.Helper()
	var log bytes.Buffer
	hook.ConnectTimeout, hook.RequestTimeout = time.Minute, time.Minute
	cfg := Config{Hook: hook, Log: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelError}))}
	if list != "" {
		cfg.File = filepath.Join(t.TempDir(), "access.list")
		writeFile(t, cfg.File, list)
	}
	g, err := NewGuard(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return g, &log
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func TestWhoAClientIs(t *testing.T) {
	g, _ := newGuard(t, tokenLine("ci", "s1", "publish:t")+tokenLine("old", "s2", "expires=2001-01-01T00:00:00Z admin:*")+"certificate alice read:*\nanonymous metrics", HookConfig{})
	certificate := func(name string, verified bool, life time.Duration) *tls.ConnectionState {
		state := &tls.ConnectionState{PeerCertificates: []*x509.Certificate{{Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(life)}}}
		if verified {
			state.VerifiedChains = [][]*x509.Certificate{state.PeerCertificates}
		}
		return state
	}
	alice := certificate("alice", true, time.Hour)
	for i, c := range []struct {
		credentials Credentials
		want        string // empty for a refusal
	}{
		{Credentials{}, "anonymous [metrics]"},
		{Credentials{Secret: "s1"}, "token:ci [publish:t metrics]"},
		{Credentials{Secret: "s2"}, ""},
		{Credentials{Secret: fmt.Sprintf("%x", HashOf("s1"))}, ""},
		{Credentials{Secret: CertificateSecret}, ""},
		{Credentials{TLS: alice}, "certificate:alice [read:* metrics]"},
		{Credentials{TLS: alice, Secret: CertificateSecret}, "certificate:alice [read:* metrics]"},
		{Credentials{TLS: alice, Secret: "s1"}, "token:ci [publish:t metrics]"},
		{Credentials{TLS: alice, Secret: "wrong"}, ""},
		{Credentials{TLS: certificate("alice", false, time.Hour)}, "anonymous [metrics]"},
		{Credentials{TLS: certificate("alice", true, -time.Hour)}, ""},
		{Credentials{TLS: certificate("ci", true, time.Hour)}, "anonymous [metrics]"},
	} {
		got := ""
		if who, err := g.Identify(t.Context(), c.credentials); err == nil {
			got = fmt.Sprint(who, " ", who.Grants)
		}
		if got != c.want {
			t.Errorf("case %d: got %q, want %q", i, got, c.want)
		}
	}
}

func TestAChangedFileAppliesAtOnceAndIsAudited(t *testing.T) {
	g, log := newGuard(t, tokenLine("a", "s1", "read:*")+"anonymous metrics", HookConfig{})
	changed := g.Changed()
	if g.Poll(); closed(changed) || log.Len() > 0 {
		t.Fatalf("an unchanged file was reloaded: %s", log)
	}
	writeFile(t, g.file, tokenLine("b", "s2", "read:*")+"anonymous lookup:*")
	if _, err := g.Identify(t.Context(), Credentials{Secret: "s1"}); !errors.Is(err, ErrUnknown) || !closed(changed) {
		t.Errorf("the revoked token: %v; connections notified: %v", err, closed(changed))
	}
	if want := "result=ok added=[token:b] changed=[anonymous] removed=[token:a]"; !strings.Contains(log.String(), want) {
		t.Errorf("the log lacks %q: %s", want, log)
	}
}

func TestABrokenFileFailsClosed(t *testing.T) {
	good := tokenLine("a", "s1", "read:*")
	for _, broken := range []string{"", "anonymous read", "missing"} {
		g, log := newGuard(t, good, HookConfig{})
		changed, client := g.Changed(), Credentials{Secret: "s1"}
		if writeFile(t, g.file, broken); broken == "missing" {
			if err := os.Remove(g.file); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := NewGuard(Config{File: g.file}); err == nil {
			t.Errorf("%q: a broker would start", broken)
		}
		if _, err := g.Identify(t.Context(), client); !errors.Is(err, ErrBrokenList) {
			t.Errorf("%q: a new client got %v", broken, err)
		}
		for range brokenPolls {
			if _, err := g.Recheck(t.Context(), client); err != nil || closed(changed) {
				t.Errorf("%q: an open connection ended early: %v", broken, err)
			}
			g.Poll()
		}
		if _, err := g.Recheck(t.Context(), client); !errors.Is(err, ErrBrokenList) || !closed(changed) || strings.Count(log.String(), "\n") != 1 {
			t.Errorf("%q: an open connection got %v; log: %s", broken, err, log)
		}
		writeFile(t, g.file, good)
		if _, err := g.Identify(t.Context(), client); err != nil {
			t.Errorf("%q: after the repair: %v", broken, err)
		}
	}
}

const hookAnswer = `{"ttl": 3600, "identity": "bob", "identity_url": "http://who/bob", "authorizations": [
	{"topic": "foo", "channels": [".*"], "permissions": ["publish"]},
	{"topic": "^bar$", "channels": ["^c"], "permissions": ["publish", "subscribe"]}]}`

func serveHook(t *testing.T, handle http.HandlerFunc) string {
	server := httptest.NewServer(handle)
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestTheHookIsAskedAsByNSQD(t *testing.T) {
	for _, method := range []string{"get", "post"} {
		var calls atomic.Int32
		address := serveHook(t, func(w http.ResponseWriter, r *http.Request) {
			calls.Add(1)
			query := r.URL.Query()
			if method == "post" {
				query = url.Values{}
				_ = json.NewDecoder(r.Body).Decode(&query) // the comparison shows a failure
			}
			if got, want := r.Method+" "+r.URL.Path+" "+query.Encode(), strings.ToUpper(method)+" /auth common_name=&remote_ip=10.0.0.7&secret=a%26b&tls=false"; got != want {
				t.Errorf("got %s, want %s", got, want)
			}
			fmt.Fprint(w, hookAnswer)
		})
		failing := serveHook(t, http.NotFound)
		g, _ := newGuard(t, "anonymous admin:*", HookConfig{Addresses: []string{failing, address}, Method: method})
		for _, step := range []struct {
			later time.Duration
			calls int32
		}{{0, 1}, {time.Minute, 1}, {2 * time.Hour, 2}} {
			g.now = func() time.Time { return time.Now().Add(step.later) }
			who, err := g.Identify(t.Context(), Credentials{Secret: "a&b", RemoteIP: "10.0.0.7", NSQ: true})
			if err != nil || calls.Load() != step.calls {
				t.Fatalf("after %v: %v, %d calls", step.later, err, calls.Load())
			}
			got := fmt.Sprint(who, who.Count(), who.MayPublish("xfoox"), who.MaySubscribe("foo", "c"), who.MayPublish("bar"), who.MaySubscribe("bar", "c1"), who.MaySubscribe("bar", "d"), who.MayAny(Read|Admin|Metrics))
			if want := "hook:bob 2 true false false true false false"; got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
		if _, err := g.Identify(t.Context(), Credentials{Secret: NewToken()}); !errors.Is(err, ErrUnknown) || calls.Load() != 2 {
			t.Errorf("an unknown token: %v, %d calls", err, calls.Load())
		}
	}
}

func TestHookErrorsHideSecrets(t *testing.T) {
	body := func(text string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, text) }
	}
	for name, c := range map[string]struct {
		handle http.HandlerFunc
		want   error
	}{
		"echo": {func(w http.ResponseWriter, r *http.Request) {
			http.Error(w, r.URL.String(), http.StatusInternalServerError)
		}, ErrHookFailed},
		"forbidden":  {func(w http.ResponseWriter, r *http.Request) { http.Error(w, r.URL.String(), http.StatusForbidden) }, ErrHookRefused},
		"redirect":   {func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, r.URL.String(), http.StatusFound) }, ErrHookFailed},
		"hang-up":    {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, ErrHookFailed},
		"not JSON":   {body("hunter2"), ErrHookFailed},
		"no TTL":     {body(`{"authorizations": [{}]}`), ErrHookFailed},
		"expression": {body(`{"ttl": 1, "authorizations": [{"topic": "(hunter2"}]}`), ErrHookFailed},
		"permission": {body(`{"ttl": 1, "authorizations": [{"permissions": ["admin"]}]}`), ErrHookFailed},
		"too long":   {body(hookAnswer + strings.Repeat(" ", maxAnswer)), ErrHookFailed},
		"nothing":    {body(`{"ttl": 1}`), ErrUnknown},
	} {
		address := "http://user:hunter2@" + serveHook(t, c.handle) + "/check?key=hunter2"
		g, _ := newGuard(t, "", HookConfig{Addresses: []string{address}})
		_, err := g.Identify(t.Context(), Credentials{Secret: "hunter2"})
		if !errors.Is(err, c.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
	if _, err := NewGuard(Config{Hook: HookConfig{Addresses: []string{"ftp://user:hunter2@host"}}}); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("a bad address: %v", err)
	}
}

func TestRefusalsAreRateLimited(t *testing.T) {
	var out bytes.Buffer
	var refusals RefusalLog
	log, start, token := slog.New(slog.NewTextHandler(&out, nil)), time.Now(), NewToken()
	for range refusalBurst + 5 {
		refusals.Add(log, start, "anonymous", "here", "PUB "+token, "no")
	}
	refusals.Add(log, start.Add(refusalWindow), "anonymous", "here", "PUB t", "no")
	if text := out.String(); strings.Count(text, "\n") != refusalBurst+1 || !strings.HasSuffix(text, "not_logged=5\n") || strings.Contains(text, token) {
		t.Error(text)
	}
}

func FuzzHookAnswer(f *testing.F) {
	f.Add(hookAnswer)
	f.Add(`{"ttl": 9223372036854775807, "authorizations": [null, {"channels": ["a{1000}"]}]}`)
	f.Fuzz(func(t *testing.T, answer string) {
		now := time.Now()
		who, err := parseAnswer([]byte(answer), now)
		if err == nil && (!who.Expires.After(now) || who.MayAny(Read|Admin|Metrics) || who.May(Publish|Subscribe|Lookup, "", "") || who.Count() > len(answer)) {
			t.Fatalf("got %+v", who)
		}
	})
}
