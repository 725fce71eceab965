package adminui_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"pestle/broker/internal/access"
	"pestle/broker/internal/adminui"
	"pestle/broker/server"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
	"pestle/internal/direct"
	"pestle/internal/testport"
)

type object = map[string]any

// patience only keeps a failing test from hanging.
const patience = 2 * time.Minute

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func toJSON(v any) string {
	text, _ := json.Marshal(v)
	return string(text)
}

// eventually polls a condition, and reports whether it became true.
func eventually(condition func() bool) bool {
	poll := time.NewTicker(10 * time.Millisecond)
	defer poll.Stop()
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); <-poll.C {
		if condition() {
			return true
		}
	}
	return false
}

// journal collects lines from several goroutines.
type journal struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (j *journal) Write(p []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(p)
}

func (j *journal) String() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.String()
}

// count returns the number of lines that have all the parts.
func (j *journal) count(parts ...string) (n int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for line := range strings.Lines(j.text.String()) {
		if containsAll(line, parts) {
			n++
		}
	}
	return n
}

func containsAll(text string, parts []string) bool {
	for _, part := range parts {
		if !strings.Contains(text, part) {
			return false
		}
	}
	return true
}

// The tokens of a protected broker.
var adminToken, readerToken = access.NewToken(), access.NewToken()

// broker is a node that runs in this process and serves the UI.
type broker struct {
	*server.Server
	t     *testing.T
	log   journal
	token string // of an administrator; empty without an access list
	stop  func()
}

// openBroker opens a node. grants is the end of its access list; without it, the node has none.
func openBroker(t *testing.T, core step.Config, grants string) (*broker, error) {
	b := &broker{t: t}
	dir, err := datadir.OpenDir(t.TempDir())
	must(t, err)
	core.FileSize, core.Durability = 1<<20, step.Memory
	cfg := server.Config{
		Core: core, TCPAddress: "127.0.0.1:0", HTTPAddress: "127.0.0.1:0", FS: dir, Clock: server.SystemClock(), Log: slog.New(slog.NewTextHandler(&b.log, nil)),
		AdminUI: func(api http.Handler, knowsHost func(*http.Request) bool) http.Handler {
			return adminui.New(adminui.Config{Local: api, KnowsHost: knowsHost, Client: direct.Client(0), BasePath: server.AdminUIPath, Timeout: patience})
		},
	}
	if len(core.Cluster) > 0 {
		cfg.PeerAddress, cfg.Core.Durability = core.Cluster[core.Node-1].Address, step.Fsync
	}
	if grants != "" {
		file := filepath.Join(t.TempDir(), "access.list")
		must(t, os.WriteFile(file, fmt.Appendf(nil, "token ops sha256=%x admin:*\ntoken viewer sha256=%x read:orders\n%s\n", access.HashOf(adminToken), access.HashOf(readerToken), grants), 0o600))
		cfg.Access, err = access.NewGuard(access.Config{File: file, Log: cfg.Log})
		must(t, err)
		b.token = adminToken
	}
	if b.Server, err = server.Open(cfg); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	over := make(chan error, 1)
	go func() { over <- b.Run(ctx) }()
	b.stop = sync.OnceFunc(func() {
		cancel()
		<-over
	})
	t.Cleanup(b.stop)
	return b, nil
}

func startBroker(t *testing.T, grants string) *broker {
	b, err := openBroker(t, step.Config{}, grants)
	must(t, err)
	b.await("/healthz", "OK")
	return b
}

// startCluster starts three nodes.
func startCluster(t *testing.T) (nodes []*broker) {
	var members []step.Member
	for id := range uint64(3) {
		members = append(members, step.Member{ID: id + 1, Address: testport.Address(t)})
	}
	for _, m := range members {
		b, err := openBroker(t, step.Config{Node: m.ID, Cluster: members, DataGroups: 2, DefaultGroups: true}, "")
		must(t, err)
		nodes = append(nodes, b)
	}
	for _, b := range nodes {
		b.await("/healthz", "OK")
	}
	return nodes
}

func (b *broker) address() string { return b.HTTPAddr().String() }

// call sends a request as an administrator. The status is 0 if there is no response.
func (b *broker) call(method, path, body string) (status int, answer string) {
	req, err := http.NewRequest(method, "http://"+b.address()+path, strings.NewReader(body))
	must(b.t, err)
	if strings.HasPrefix(path, "/pub") { // so that post can repeat it
		req.Header.Set("Idempotency-Key", fmt.Sprintf("%x", body))
	}
	if b.token != "" {
		req.Header.Set("Authorization", "Bearer "+b.token)
	}
	resp, err := direct.Client(patience).Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	data, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(data)
}

// post sends a change. It repeats it while the cluster has no leader.
func (b *broker) post(path, body string) {
	b.t.Helper()
	var status int
	var answer string
	eventually(func() bool {
		status, answer = b.call("POST", path, body)
		return status != http.StatusServiceUnavailable
	})
	if status != http.StatusOK {
		b.t.Fatalf("POST %s: %d %s", path, status, answer)
	}
}

// await waits until the response to a GET request has all the parts.
func (b *broker) await(path string, parts ...string) {
	b.t.Helper()
	var answer string
	if !eventually(func() bool {
		_, answer = b.call("GET", path, "")
		return containsAll(answer, parts)
	}) {
		b.t.Fatalf("GET %s never has %q: %s\nThe log:\n%s", path, parts, answer, &b.log)
	}
}

// serve passes a request to a handler, as if it came from a client. headers has names and values.
func serve(h http.Handler, client, method, target, body string, headers ...string) (status int, answer string) {
	req := httptest.NewRequest(method, target, strings.NewReader(body))
	req.RemoteAddr = net.JoinHostPort(client, "50000")
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, req)
	return w.Code, w.Body.String() + w.Header().Get("Location")
}

// fake is a host with fixed responses to GET requests. It accepts and records all changes.
type fake struct {
	*httptest.Server
	changes journal
	silent  atomic.Bool // it breaks every connection; a closed port could be taken by another process
}

func startFake(t *testing.T, responses func(path string) any) *fake {
	f := newFake(t, responses)
	f.Start()
	return f
}

func newFake(t *testing.T, responses func(path string) any) *fake {
	f := &fake{}
	f.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch response := responses(r.URL.Path); {
		case f.silent.Load():
			panic(http.ErrAbortHandler)
		case r.Method != http.MethodGet:
			fmt.Fprintln(&f.changes, r.URL.RequestURI(), r.Header.Get("Authorization"))
		case response != nil:
			fmt.Fprint(w, toJSON(response))
		default:
			http.Error(w, `{"message":"NOT_FOUND"}`, http.StatusNotFound)
		}
	}))
	t.Cleanup(f.Close)
	return f
}

func (f *fake) address() string { return f.Listener.Addr().String() }

// startLookupd starts a directory in which the brokers have the topic "orders", and nobody has
// the topic "old".
func startLookupd(t *testing.T, brokers ...net.Addr) *fake {
	var producers []object
	for _, a := range brokers {
		producers = append(producers, object{"broadcast_address": "127.0.0.1", "http_port": a.(*net.TCPAddr).Port, "topics": []string{"orders"}})
	}
	return startFake(t, func(path string) any {
		return object{"/nodes": object{"producers": producers}, "/topics": object{"topics": []string{"old", "orders"}}, "/channels": object{"channels": []string{"stale"}}}[path]
	})
}
