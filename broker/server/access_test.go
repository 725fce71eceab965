package server

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	gonsq "github.com/nsqio/go-nsq"

	"pestle/broker/internal/access"
	"pestle/broker/internal/peer"
	"pestle/broker/nsq"
	"pestle/internal/certs"
	"pestle/internal/certs/certtest"
)

// accessLog collects a broker's log.
type accessLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *accessLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *accessLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// guarded is a broker with access control.
type guarded struct {
	*broker
	t    *testing.T
	file string
	log  accessLog // warnings, errors and audit lines
}

func secretOf(name string) string { return name + "-s3cret" }

// listOf returns an access file. In a line "NAME=GRANTS", the token is secretOf(NAME).
func listOf(lines ...string) []byte {
	var text []byte
	for _, line := range lines {
		if name, grants, isToken := strings.Cut(line, "="); isToken {
			line = fmt.Sprintf("token %s sha256=%x %s", name, access.HashOf(secretOf(name)), grants)
		}
		text = append(text, line+"\n"...)
	}
	return text
}

// startGuarded starts a broker whose access file has the given lines and the admin token
// "root". The function adjust may be nil.
func startGuarded(t *testing.T, adjust func(*Config, *access.Config), lines ...string) *guarded {
	t.Helper()
	g := &guarded{t: t, file: filepath.Join(t.TempDir(), "access.list")}
	g.write(lines...)
	cfg := testConfig(openDir(t, t.TempDir()))
	cfg.Core.FileSize, cfg.Log = 1<<20, slog.New(slog.NewTextHandler(&g.log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	rules := access.Config{File: g.file, Log: cfg.Log, Hook: access.HookConfig{ConnectTimeout: patience, RequestTimeout: patience}}
	if adjust != nil {
		adjust(&cfg, &rules)
	}
	var err error
	if cfg.Access, err = access.NewGuard(rules); err != nil {
		t.Fatal(err)
	}
	g.broker = start(t, cfg)
	t.Cleanup(func() {
		if err := g.end(t); err != nil || strings.Contains(g.log.String(), "s3cret") {
			t.Errorf("the broker ended with %v, or logged a secret:\n%s", err, &g.log)
		}
	})
	return g
}

func (g *guarded) write(lines ...string) {
	if err := os.WriteFile(g.file+".new", listOf(append(lines, "root=admin:*")...), 0o600); err != nil {
		g.t.Fatal(err)
	}
	if err := os.Rename(g.file+".new", g.file); err != nil {
		g.t.Fatal(err)
	}
}

// as sends a request such as "GET /stats" with the named token, or with none. It returns the
// status and the body in one string.
func (g *guarded) as(name, request, body string, header ...string) string {
	g.t.Helper()
	return sendAs(g.t, http.DefaultClient, g.url(""), name, request, body, header...)
}

func sendAs(t *testing.T, client *http.Client, base, name, request, body string, header ...string) string {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	req, err := http.NewRequestWithContext(t.Context(), method, base+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if name != "" {
		req.Header.Set("Authorization", "Bearer "+secretOf(name))
	}
	for pair := range slices.Chunk(header, 2) {
		req.Header.Set(pair[0], pair[1])
	}
	resp, err := client.Do(req)
	if err != nil {
		return "closed"
	}
	defer resp.Body.Close()
	answer, _ := io.ReadAll(resp.Body) // the comparison shows a failure
	return fmt.Sprint(resp.StatusCode, " ", string(answer))
}

func (g *guarded) want(name, request, body, want string) {
	g.t.Helper()
	if got := g.as(name, request, body); !strings.Contains(got, want) {
		g.t.Errorf("%s %s as %q: got %.300s, want %s", request, body, name, got, want)
	}
}

// rawClient is a raw NSQ connection.
type rawClient struct{ net.Conn }

func dialRawClient(t *testing.T, addr net.Addr) rawClient {
	w := rawClient{dialRaw(t, addr)}
	_, _ = io.WriteString(w, nsq.Magic) // the next read shows a failure
	return w
}

func sized(line, body string) string {
	return line + "\n" + string(binary.BigEndian.AppendUint32(nil, uint32(len(body)))) + body
}

func authAs(name string) string { return sized("AUTH", secretOf(name)) }

// say sends commands, and returns the content of the next frame, or "closed".
func (w rawClient) say(commands string) string {
	_, _ = io.WriteString(w, commands) // the read shows a failure
	for {
		_, data, err := gonsq.ReadUnpackedResponse(w, 0)
		if err != nil {
			return "closed"
		}
		if string(data) != "_heartbeat_" {
			return string(data)
		}
		_, _ = io.WriteString(w, "NOP\n")
	}
}

func (w rawClient) want(t *testing.T, commands string, frames ...string) {
	t.Helper()
	for _, want := range frames {
		if got := w.say(commands); !strings.Contains(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
		commands = ""
	}
}

// TestAccessTable tries every kind of client against every kind of operation, on a broker
// with TLS on all of its ports.
func TestAccessTable(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	g := startGuarded(t, func(cfg *Config, _ *access.Config) {
		own := ca.Node(1)
		files := certs.Files{Cert: own.CertFile, Key: own.KeyFile, CA: ca.File}
		store, err := certs.Open("client", files, cfg.Log)
		if err != nil {
			t.Fatal(err)
		}
		cfg.TLS = TLSConfig{Certificates: store, ClientAuth: tls.VerifyClientCertIfGiven, HTTPSAddress: "127.0.0.1:0"}
		cfg.Core.Limits.TLS, cfg.Core.Node, cfg.PeerAddress = true, 1, "127.0.0.1:0"
		if cfg.PeerTLS, err = peer.OpenTLS(peer.Require, 1, files, cfg.Log); err != nil {
			t.Fatal(err)
		}
	}, "reader=read:*", "scraper=metrics", "app=publish,subscribe:t", "certificate alice admin:*", "certificate node-2 admin:*")
	expired := ca.Issue(certtest.Expired(certs.Request{Name: "node-2", Node: 2, Hosts: certtest.Loopback()}))

	const first, denied = "E_AUTH_FIRST", "E_UNAUTHORIZED"
	columns := []string{"PUB", "SUB", "POST /pub?topic=t", "GET /log?topic=t", "POST /topic/delete?topic=t", "GET /backup", "GET /metrics", "peer"}
	// These routes are for those who may take a backup, and give them the status in the map.
	likeBackup := map[string]string{"GET /access": "200", "POST /access": "400", "DELETE /access?name=nobody": "404"}
	for _, row := range []struct {
		name, token string
		tls         *tls.Config
		want        []string
	}{
		{"anonymous", "", ca.ClientConfig(), []string{first, first, "401", "401", "401", "401", "401", "closed"}},
		{"wrong token", "nobody", ca.ClientConfig(), []string{denied, denied, "401", "401", "401", "401", "401", "closed"}},
		{"read-only token", "reader", ca.ClientConfig(), []string{denied, denied, "403", "200", "403", "403", "403", "closed"}},
		{"metrics token", "scraper", ca.ClientConfig(), []string{denied, denied, "403", "403", "403", "403", "200", "closed"}},
		{"application token", "app", ca.ClientConfig(), []string{"OK", "OK", "200", "403", "403", "403", "403", "closed"}},
		{"admin token", "root", ca.ClientConfig(), []string{"OK", "OK", "200", "200", "200", "200", "200", "closed"}},
		{"listed certificate", "", ca.ClientConfig(ca.Client("alice")), []string{"OK", "OK", "200", "200", "200", "200", "200", "closed"}},
		{"unlisted certificate", "", ca.ClientConfig(ca.Client("bob")), []string{first, first, "401", "401", "401", "401", "401", "closed"}},
		{"expired certificate", "", ca.ClientConfig(expired), slices.Repeat([]string{"closed"}, len(columns))},
		{"another cluster's peer", "", ca.ClientConfig(certtest.NewCA(t, "other").Node(2)), slices.Repeat([]string{"closed"}, len(columns))},
		{"this cluster's peer, listed", "", ca.ClientConfig(ca.Node(2)), []string{"OK", "OK", "200", "200", "200", "200", "200", "OK"}},
	} {
		client := &http.Client{Transport: &http.Transport{TLSClientConfig: row.tls, DisableKeepAlives: true}}
		for i, column := range columns {
			g.want("root", "POST /pub?topic=t", "x", "200")
			var got string
			switch column {
			case "PUB":
				got = g.overTLS(row.tls, row.token, sized("PUB t", "x"))
			case "SUB":
				got = g.overTLS(row.tls, row.token, "SUB t c\n")
			case "peer":
				got = g.asPeer(row.tls)
			default:
				got = sendAs(t, client, "https://"+g.HTTPSAddr().String(), row.token, column, "x")
			}
			if got, _, _ = strings.Cut(got, " "); got != row.want[i] {
				t.Errorf("%s, %s: got %s, want %s", row.name, column, got, row.want[i])
			}
		}
		for request, allowed := range likeBackup {
			want := strings.Replace(row.want[slices.Index(columns, "GET /backup")], "200", allowed, 1)
			if got := sendAs(t, client, "https://"+g.HTTPSAddr().String(), row.token, request, "x"); !strings.HasPrefix(got, want) {
				t.Errorf("%s, %s: got %s, want %s", row.name, request, got, want)
			}
		}
	}
}

// overTLS returns the first refusal on the way to a command, or else the command's response.
func (g *guarded) overTLS(cfg *tls.Config, token, command string) string {
	w := dialRawClient(g.t, g.TCPAddr())
	defer w.Close()
	w.want(g.t, sized("IDENTIFY", `{"feature_negotiation": true, "tls_v1": true}`), `"auth_required":true`)
	w = rawClient{tls.Client(w.Conn, cfg)}
	if got := w.say(""); got != "OK" {
		return got
	}
	if token != "" {
		if got := w.say(authAs(token)); !strings.HasPrefix(got, "{") {
			return got
		}
	}
	return w.say(command)
}

// asPeer returns "OK" if the peer port accepts the handshake of node 2.
func (g *guarded) asPeer(cfg *tls.Config) string {
	hello := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte("PESTLEP\x01"), 2), 1)
	sock := tls.Client(dialRaw(g.t, g.PeerAddr()), cfg)
	defer func() { _ = sock.Close() }()
	_, _ = sock.Write(binary.BigEndian.AppendUint32(hello, crc32.Checksum(hello, crc32.MakeTable(crc32.Castagnoli)))) // the read shows a failure
	if _, err := sock.Read(make([]byte, 1)); err != nil {
		return "closed"
	}
	return "OK"
}

// TestEveryRouteDeclaresItsPermission fails for a new route that has no rule, or one that lets
// a client without the right to administer change anything.
func TestEveryRouteDeclaresItsPermission(t *testing.T) {
	g := startGuarded(t, nil, "reader=metrics read:*", "other=admin:other", "app=publish,subscribe:*")
	open := []string{"/", "GET /healthz", "GET /livez", "GET /readyz", "GET /can-stop", "GET /info", "GET /ping", "GET /whoami"}
	rules := g.routes().rules
	for _, route := range slices.Sorted(maps.Keys(rules)) {
		need, request := rules[route], route+"?topic=t&channel=c"
		if strings.HasPrefix(route, "/") {
			request = "GET " + request
		}
		switch {
		case slices.Contains(open, route):
			continue
		case need.permission == 0 || need.scope == undeclared:
			t.Errorf("%s declares no permission", route)
			continue
		}
		g.want("", request, "", `401 {"message":"UNAUTHORIZED"`)
		if need.scope != anyScope {
			g.want("other", request, "", `403 {"message":"FORBIDDEN"`)
		}
		if changes := !strings.HasPrefix(request, "GET "); changes || need.permission == access.Admin {
			g.want("reader", request, "", "403")
			if !slices.Contains([]string{"POST /pub", "POST /mpub", "POST /channel/publish", "POST /publish", "POST /channel/pull", "POST /channel/answer"}, route) {
				g.want("app", request, "", "403")
			}
			if changes && !strings.Contains(g.as("root", request, "", "Sec-Fetch-Site", "cross-site"), "CROSS_SITE") {
				t.Errorf("%s accepts a request from another site", route)
			}
		}
	}
}

func TestARouteWithoutARuleIsRefused(t *testing.T) {
	mux, w := (&httpAPI{cfg: new(testConfig(nil)), engine: &engine{}, listeners: &listeners{}}).newRouter(), httptest.NewRecorder()
	mux.handle("/new", rule{}, http.NotFoundHandler())
	if mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://localhost/new", nil)); w.Code != http.StatusForbidden {
		t.Errorf("got status %d", w.Code)
	}
}

func TestListsShowOnlyWhatTheClientMaySee(t *testing.T) {
	g := startGuarded(t, nil, "one=read:mine/visible publish:written", "consumer=subscribe:mine/visible")
	g.want("root", "POST /topic/apply", `{"topics": [{"name": "hidden"}, {"name": "written"},
		{"name": "mine", "partitions": 2, "channels": [{"name": "visible"}, {"name": "hidden"}]}]}`, "200")
	dialRawClient(t, g.TCPAddr()).want(t, authAs("root")+sized("PUB hidden", "x"), "root", "OK")
	for _, request := range []string{"one /stats", "one /stats?format=json", "consumer /lookup?topic=mine", "consumer /channels?topic=mine", "consumer /topics", "consumer /nodes"} {
		name, path, _ := strings.Cut(request, " ")
		got := g.as(name, "GET "+path, "")
		if !strings.HasPrefix(got, "200") || strings.Contains(got, "hidden") || strings.Contains(got, "written") || !strings.Contains(got, "visible") && !strings.Contains(got, "mine") {
			t.Errorf("%s: %s", request, got)
		}
	}
	g.want("one", "GET /stats?format=json&topic=hidden", "", `"topics":null`)
	g.want("one", "GET /log?topic=mine", "", "needs the grant read:mine,")
	g.want("one", "GET /whoami", "", `"kind":"token","name":"one","allow":["read:mine/visible","publish:written"]`)
	g.want("nobody", "GET /whoami", "", "401")
}

func TestDeadLetterTopicsNeedTheirOwnGrants(t *testing.T) {
	g := startGuarded(t, nil, "narrow=admin:t", "wide=admin:t*")
	const channel = "?topic=t&channel=c"
	g.want("narrow", "POST /topic/apply", `{"topics": [{"name": "t"}, {"name": "other"}]}`, "the grant admin:other")
	g.want("narrow", "POST /topic/apply", `{"topics": [{"name": "t", "channels": [{"name": "c", "policy": {}}]}]}`, "the grant publish:t.dead")
	g.want("root", "GET /topics", "", `"topics":[]`)
	g.want("narrow", "POST /topic/apply", `{"topics": [{"name": "t", "channels": [{"name": "c"}]}]}`, "200")
	g.want("narrow", "POST /channel/policy"+channel, `{}`, "the grant publish:t.dead")
	g.want("wide", "POST /channel/policy"+channel, `{"dead_letter_topic": "other"}`, "the grant publish:other")
	g.want("wide", "POST /channel/policy"+channel, `{}`, "200")
	g.want("wide", "POST /topic/create?topic=t.dead", "", "200")
	g.want("narrow", "GET /channel/peek"+channel+"&state=dead", "", "the grant read:t.dead")
	g.want("wide", "GET /channel/peek"+channel+"&state=dead", "", "200")
	g.want("narrow", "POST /channel/redrive"+channel, "", "the grant subscribe:t.dead")
	g.want("wide", "POST /channel/redrive"+channel, `{"from": "other"}`, "the grant subscribe:other")
	g.want("wide", "POST /channel/redrive"+channel+"&rate=5", "", "200")
}

func TestAUTHAnswersAsNSQD(t *testing.T) {
	g := startGuarded(t, nil, "app=publish:t subscribe:t/c")
	const welcome = `{"identity":"app","identity_url":"","permission_count":2}`
	for commands, frames := range map[string][]string{
		sized("PUB new", "x"): {"E_AUTH_FIRST AUTH required before PUB"},
		"SUB new c\n":         {"E_AUTH_FIRST AUTH required before SUB"},

		authAs("nobody") + sized("PUB t", "x"):                                       {"E_UNAUTHORIZED AUTH no authorizations found"},
		authAs("app") + authAs("root"):                                               {welcome, "E_INVALID AUTH already set"},
		authAs("app") + "SUB t new\n":                                                {welcome, `E_UNAUTHORIZED AUTH failed for SUB on "t" "new"`},
		authAs("app") + "SUB t c\n" + authAs("root"):                                 {welcome, "OK", "E_INVALID cannot AUTH in current state"},
		authAs("app") + sized("DPUB new 5", "x"):                                     {welcome, `E_UNAUTHORIZED AUTH failed for DPUB on "new" ""`},
		authAs("app") + sized("PUB_EXT new", "\x00\x00x"):                            {welcome, "E_UNAUTHORIZED AUTH failed for PUB_EXT"},
		authAs("app") + sized("PUB t", "x") + sized("MPUB new", mpubBody(1, "body")): {welcome, "OK", "E_UNAUTHORIZED AUTH failed for MPUB"},
	} {
		dialRawClient(t, g.TCPAddr()).want(t, commands, append(frames, "closed")...)
	}
	if got := g.as("root", "GET /stats", ""); strings.Contains(got, "new") {
		t.Errorf("a refused command created a topic or channel: %s", got)
	}
	if want := `action="SUB t new"`; !strings.Contains(g.log.String(), want) {
		t.Errorf("the log lacks %s:\n%s", want, &g.log)
	}
}

func TestAChangedListAppliesToOpenConnections(t *testing.T) {
	g := startGuarded(t, nil, "revoked=subscribe:t", "narrowed=subscribe:t", "kept=subscribe:t", "anonymous subscribe:t")
	consumers := map[string]rawClient{}
	for _, name := range []string{"revoked", "narrowed", "kept"} {
		consumers[name] = dialRawClient(t, g.TCPAddr())
		consumers[name].want(t, authAs(name)+"SUB t c\n", name, "OK")
	}
	anonymous := dialRawClient(t, g.TCPAddr())
	anonymous.want(t, sized("IDENTIFY", `{"feature_negotiation": true}`)+"SUB t c\n", `"auth_required":false`, "OK")
	dialRawClient(t, g.TCPAddr()).want(t, "SUB other c\n", "E_AUTH_FIRST", "closed")
	if !strings.Contains(g.log.String(), "NSQ clients do not send their token") {
		t.Errorf("the log does not explain the refusal:\n%s", &g.log)
	}
	g.want("root", "POST /pub?topic=t", "in flight", "200")
	consumers["revoked"].want(t, "RDY 1\n", "in flight")

	g.write("narrowed=subscribe:t/other", "kept=subscribe:t")
	g.want("revoked", "GET /whoami", "", "401")
	consumers["revoked"].want(t, "", "E_UNAUTHORIZED", "closed")
	consumers["narrowed"].want(t, "", `E_UNAUTHORIZED AUTH failed for SUB on "t" "c"`, "closed")
	anonymous.want(t, "", "E_AUTH_FIRST", "closed")
	consumers["kept"].want(t, "RDY 1\n", "in flight")
	g.want("root", "GET /stats?format=json", "", `"authed":true,"auth_identity":"kept"`)

	g.write("a mistake")
	g.want("root", "GET /stats", "", `503 {"message":"ACCESS_FILE_BROKEN"`)
	g.want("", "GET /ping", "", "200")
	g.want("", "GET /healthz", "", "503 the access file")
	g.want("", "GET /readyz", "", "503")
	g.want("", "GET /livez", "", "200")
	dialRawClient(t, g.TCPAddr()).want(t, authAs("root"), "E_AUTH_FAILED", "closed")
	for range 5 {
		g.cfg.Access.Poll()
	}
	consumers["kept"].want(t, "", "E_AUTH_FAILED", "closed")
}

func TestTheHookIsAskedAgainAfterItsTTL(t *testing.T) {
	t.Parallel()
	var expired atomic.Bool
	var outages atomic.Int32
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch secret := r.FormValue("secret"); {
		case expired.Load() && secret == secretOf("revoked"):
			w.WriteHeader(http.StatusForbidden)
		case expired.Load() && secret == secretOf("outage"):
			outages.Add(1)
			w.WriteHeader(http.StatusInternalServerError)
		default:
			fmt.Fprint(w, `{"ttl": 1, "identity": "bob", "authorizations": [{"topic": "^t$", "channels": [".*"], "permissions": ["publish", "subscribe"]}]}`)
		}
	}))
	defer hook.Close()
	g := startGuarded(t, func(_ *Config, rules *access.Config) { rules.Hook.Addresses = []string{hook.URL} })
	revoked, outage := dialRawClient(t, g.TCPAddr()), dialRawClient(t, g.TCPAddr())
	revoked.want(t, authAs("revoked")+"SUB t c\n", `"identity":"bob"`, "OK")
	outage.want(t, authAs("outage")+"SUB t c\n", `"identity":"bob"`, "OK")
	expired.Store(true)
	revoked.want(t, "", "E_AUTH_FAILED AUTH failed", "closed")
	pollUntil(t, "a second attempt after the outage", func() bool { return outages.Load() > 1 })

	cfg := quietNSQ()
	cfg.AuthSecret = secretOf("producer")
	producer, err := gonsq.NewProducer(g.TCPAddr().String(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Stop()
	if producer.SetLogger(nil, gonsq.LogLevelMax); producer.Publish("t", []byte("hello")) != nil {
		t.Fatal("go-nsq cannot publish")
	}
	outage.want(t, "RDY 1\n", "hello")
	outage.want(t, sized("PUB t", "x"), "E_AUTH_FAILED AUTH failed", "closed")
	g.want("producer", "POST /pub?topic=t", "x", "200")
	g.want("producer", "POST /topic/delete?topic=t", "", "which hook:bob does not have")
	g.want("outage", "POST /pub?topic=t", "x", "503")
}

func TestAdministrativeRequestsAreAudited(t *testing.T) {
	g := startGuarded(t, nil, "anonymous admin:open")
	g.want("root", "POST /pub?topic=t", "a message", "200")
	g.want("root", "GET /stats", "", "200")
	g.want("root", "POST /topic/retention?a=1&token=s3cret&topic=t", `{"max_age": "1h"}`, "200")
	g.want("", "POST /topic/delete?topic=open", "", "404")
	g.want("", "POST /topic/delete?topic=t", "", "401")
	g.want("root", "GET /backup", "", "200")
	var lines []string
	for line := range strings.Lines(g.log.String()) {
		_, line, _ = strings.Cut(line, "msg=")
		if who, rest, ok := strings.Cut(line, " from=127.0.0.1:"); ok && !strings.HasPrefix(who, `"ignored an unknown parameter`) {
			lines = append(lines, who+strings.TrimSuffix(strings.TrimLeft(rest, "0123456789"), "\n"))
		}
	}
	want := []string{
		`audit who=token:root action="POST /topic/retention?topic=t&a=1&token=REDACTED" result=ok body="{\"max_age\": \"1h\"}"`,
		`audit who=anonymous action="POST /topic/delete?topic=open" result="404 TOPIC_NOT_FOUND"`,
		`"access refused" who=anonymous action="POST /topic/delete?topic=t" reason="UNAUTHORIZED: this request needs a token with the grant admin:t`,
		`audit who=token:root action="GET /backup" result=ok`,
	}
	if !slices.EqualFunc(lines, want, strings.HasPrefix) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(lines, "\n"), strings.Join(want, "\n"))
	}
	g.want("root", "GET /metrics", "", "pestle_access_refused_total 1\n")
}

// revokingWriter revokes a token as soon as the response has begun.
type revokingWriter struct {
	*httptest.ResponseRecorder
	revoke func()
}

func (w revokingWriter) Write(data []byte) (int, error) {
	w.revoke()
	return w.ResponseRecorder.Write(data)
}

func (revokingWriter) SetWriteDeadline(time.Time) error { return nil }

func TestARevokedTokenEndsItsBackup(t *testing.T) {
	g := startGuarded(t, nil, "backup=admin:*")
	for range 12 {
		g.want("root", "POST /pub?topic=t", strings.Repeat("x", 256<<10), "200")
	}
	g.want("root", "POST /pub?topic=t", "the last message", "200")
	r := httptest.NewRequest(http.MethodGet, "http://localhost/backup", nil)
	r.SetBasicAuth("anyone", secretOf("backup"))
	w := revokingWriter{httptest.NewRecorder(), sync.OnceFunc(func() { g.write(); g.cfg.Access.Poll() })}
	defer func() {
		if recover() == nil || bytes.Contains(w.Body.Bytes(), []byte("the last message")) || !strings.Contains(g.log.String(), "result=aborted") {
			t.Errorf("the backup went on; log:\n%s", &g.log)
		}
	}()
	g.http.Handler.ServeHTTP(w, r)
}

// exposedListener pretends to listen on all interfaces.
type exposedListener struct{ net.Listener }

func (exposedListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4zero, Port: 1} }

func TestOpenPortsAreNamedAtStart(t *testing.T) {
	for _, c := range []struct {
		list string
		tls  TLSConfig
		want string // the open ports; a * marks one that only lacks encryption
	}{
		{"", TLSConfig{}, "client HTTP HTTPS"},
		{"", TLSConfig{HTTPSOnly: true, ClientAuth: tls.RequireAnyClientCert}, "client HTTPS"},
		{"", TLSConfig{HTTPSOnly: true, ClientAuth: tls.RequireAndVerifyClientCert}, ""},
		{"anonymous metrics", TLSConfig{}, "client* HTTP*"},
		{"anonymous metrics", TLSConfig{HTTPSOnly: true}, ""},
		{"anonymous read:t", TLSConfig{HTTPSOnly: true}, "HTTPS"},
	} {
		var log accessLog
		s := &listeners{tcp: exposedListener{}, web: exposedListener{}, secureWeb: exposedListener{}}
		s.cfg = &Config{TLS: c.tls, Log: slog.New(slog.NewTextHandler(&log, nil))}
		s.cfg.Core.Limits.TLSRequired = c.tls.HTTPSOnly
		if c.list != "" {
			g := &guarded{t: t, file: filepath.Join(t.TempDir(), "access.list")}
			g.write(c.list)
			s.cfg.Access, _ = access.NewGuard(access.Config{File: g.file}) // the comparison shows a failure
		}
		s.warnOfOpenPorts(t.Context())
		var got []string
		for line := range strings.Lines(log.String()) {
			_, rest, _ := strings.Cut(line, " port=")
			if got = append(got, strings.Fields(rest)[0]); strings.Contains(line, "without encryption") {
				got[len(got)-1] += "*"
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%q with %+v: got %q, want %q", c.list, c.tls, got, c.want)
		}
	}
}
