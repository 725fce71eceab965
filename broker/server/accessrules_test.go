package server

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/broker/internal/access"
	"pestle/broker/step"
	"pestle/internal/testport"
)

// ruleOf returns the body of a POST /access for the token secretOf(name).
func ruleOf(name, grant string) string {
	return fmt.Sprintf(`{"name": %q, "sha256": "%x", "allow": [%q]}`, name, access.HashOf(secretOf(name)), grant)
}

// until repeats a request of root until its response contains want.
func (g *guarded) until(request, body, want string) {
	g.t.Helper()
	g.untilAs("root", request, body, want)
}

func (g *guarded) untilAs(name, request, body, want string) {
	g.t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		if got := g.as(name, request, body); strings.Contains(got, want) {
			return
		} else if time.Now().After(deadline) {
			g.t.Fatalf("%s: got %.300s, want %s", request, got, want)
		}
	}
}

func TestAccessRulesAreChecked(t *testing.T) {
	g := startGuarded(t, nil, "filed=read:*", "anonymous admin:*")
	g.want("", "POST /access", ruleOf("planted", "admin:*"), "401")
	rule := ruleOf("app", "publish:t")
	for body, want := range map[string]string{
		"": "INVALID_RULE", rule + "{}": "INVALID_RULE",
		ruleOf("a b", "read:*"):      "the token's name",
		ruleOf("app", "write:t"):     "must start with",
		ruleOf("app", "read:a read"): "a pattern has",

		`{"name": "app", "allow": ["read:*"]}`:                              "64 hexadecimal digits",
		`{"kind": "certificate", "name": "app"}`:                            "has no grant",
		`{"kind": "anonymous", "name": "app", "allow": ["read:*"]}`:         "token or certificate",
		strings.Replace(rule, "{", `{"kind": "certificate",`, 1):            "does not apply",
		strings.Replace(rule, "{", `{"token": "x",`, 1):                     "unknown field",
		strings.Replace(rule, "{", `{"expires":"2001-01-01T00:00:00Z",`, 1): "in the future",
		strings.Replace(rule, `"app"`, `"filed"`, 1):                        "NAME_USED",
		strings.Replace(ruleOf("root", "read:*"), `"root"`, `"alias"`, 1):   "TOKEN_USED",
	} {
		g.want("root", "POST /access", body, want)
	}
	g.want("root", "POST /access", rule, "200")
	g.want("root", "POST /access", rule, "200")
	g.want("root", "POST /access", ruleOf("app", "admin:*"), "NAME_USED")
	g.want("root", "POST /access", strings.Replace(rule, `"app"`, `"alias"`, 1), "TOKEN_USED")
	g.want("app", "GET /whoami", "", `"name":"app","allow":["publish:t"`)
	g.want("root", "GET /access", "", `{"kind":"token","name":"app","allow":["publish:t"],"source":"cluster"}`)
	g.want("root", "DELETE /access?name=app&kind=certificate", "", "404")
	g.want("root", "DELETE /access?nmae=app", "", "UNKNOWN_PARAMETER")

	g.want("root", "POST /access", ruleOf("filed", "read:*"), "200")
	g.write()
	g.want("filed", "GET /stats", "", "200")

	old := startGuarded(t, func(cfg *Config, _ *access.Config) { cfg.Core.InitialLevel = 2 })
	old.want("root", "POST /access", rule, "FEATURE_LEVEL_TOO_LOW")
	old.want("root", "GET /access", "", `"source":"file"`)
}

func TestATokenThatIsRevokedAtOneNodeIsRefusedAtAll(t *testing.T) {
	t.Parallel()
	var members []step.Member
	for i, address := range testport.Addresses(t, 3) {
		members = append(members, step.Member{ID: uint64(i + 1), Address: address})
	}
	dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	boot := func(i int) *guarded {
		return startGuarded(t, func(cfg *Config, _ *access.Config) {
			cfg.FS, cfg.PeerAddress, cfg.Core.Node, cfg.Core.Cluster = openDir(t, dirs[i]), members[i].Address, members[i].ID, members
		})
	}
	nodes := []*guarded{boot(0), boot(1), boot(2)}
	const confirmed = `"unconfirmed_nodes":[],"unprotected_nodes":[]`
	nodes[0].until("POST /topic/apply", `{"topics": [{"name": "t", "channels": [{"name": "c"}]}]}`, `"changes"`)
	for _, name := range []string{"app", "missed", "kept"} {
		nodes[0].until("POST /access", ruleOf(name, "subscribe,read:t"), confirmed)
	}
	var consumers []rawClient
	for _, n := range nodes {
		n.untilAs("app", "GET /whoami", "", `"name":"app"`)
		w := dialRawClient(t, n.TCPAddr())
		w.want(t, authAs("app"), "app")
		consumers = append(consumers, w)
	}

	if got := nodes[1].as("root", "DELETE /access?name=app", ""); !strings.Contains(got, confirmed) { // an election got in the way
		nodes[1].until("DELETE /access?name=app", "", "RULE_NOT_FOUND")
		nodes[1].until("GET /access", "", confirmed)
	}
	for i, n := range nodes {
		n.want("app", "GET /log?topic=t", "", "401")
		consumers[i].want(t, "", "E_UNAUTHORIZED", "closed")
	}

	// A node that was down during a revocation does not accept the token, even without a majority.
	stop := func(i int) {
		if err := nodes[i].end(t); err != nil {
			t.Fatal(err)
		}
		nodes[i].over <- nil // for the cleanup
	}
	stop(2)
	nodes[0].until("DELETE /access?name=missed", "", "RULE_NOT_FOUND")
	nodes[0].until("GET /access", "", `"unconfirmed_nodes":[3]`)
	stop(0)
	stop(1)
	nodes[2] = boot(2)
	if got := sendAs(t, &http.Client{Timeout: 300 * time.Millisecond}, nodes[2].url(""), "missed", "GET /whoami", ""); strings.HasPrefix(got, "200") {
		t.Errorf("a node that is behind answers %s", got)
	}
	nodes[2].want("root", "GET /whoami", "", "200")
	nodes[0] = boot(0)
	nodes[0].until("GET /access", "", `"unconfirmed_nodes":[2]`)
	nodes[2].untilAs("kept", "GET /whoami", "", `"name":"kept"`)
	nodes[2].want("missed", "GET /whoami", "", "401")

	files, _ := filepath.Glob(filepath.Join(dirs[1], "*")) // the pattern is valid
	for _, file := range files {
		if data, _ := os.ReadFile(file); strings.Contains(string(data), "s3cret") {
			t.Errorf("%s contains a token", file)
		}
	}
}

func FuzzAccessRule(f *testing.F) {
	f.Add(ruleOf("app", "publish,subscribe:t*"))
	f.Add(`{"kind": "certificate", "name": "Night Reports", "expires": "2099-01-01T00:00:00+02:00", "allow": ["metrics", "read:a/b"]}`)
	f.Fuzz(func(t *testing.T, body string) {
		e, err := parseAccessRule([]byte(body), time.Unix(1e9, 0))
		if err != nil {
			return
		}
		if stored, err := entryOf(storedRule(e)); err != nil || stored.Hash != e.Hash || stored.Expires.Unix() != e.Expires.Unix() || fmt.Sprint(stored.Grants) != fmt.Sprint(e.Grants) {
			t.Fatalf("%v is stored as %v: %v", e, stored, err)
		}
	})
}

func TestANodeWithoutAccessControlDoesNotBypassTheClustersRules(t *testing.T) {
	dir := t.TempDir()
	t.Run("with an access file", func(t *testing.T) {
		g := startGuarded(t, func(cfg *Config, _ *access.Config) { cfg.FS = openDir(t, dir) })
		g.want("root", "POST /pub?topic=t", "private", "200")
		g.want("root", "POST /access", ruleOf("app", "publish:t"), "200")
	})
	b := startIn(t, dir)
	for _, path := range []string{"/log?topic=t", "/backup", "/readyz", "/healthz"} {
		if status, body := b.call(t, "GET", path, ""); status != 503 || path == "/backup" && !strings.Contains(body, "--access-file") {
			t.Errorf("%s: %d %.200s", path, status, body)
		}
	}
	dialRawClient(t, b.TCPAddr()).want(t, "SUB t c\n", "--access-file")
}
