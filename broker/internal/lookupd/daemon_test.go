package lookupd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// patience only keeps a failing test from hanging.
const patience = 2 * time.Minute

var quiet = slog.New(slog.DiscardHandler)

// testDaemon is a running daemon with a manual clock.
type testDaemon struct {
	*Daemon
	elapsed atomic.Int64
	stop    func()
	latest  atomic.Pointer[net.Conn] // the newest connection of a broker
}

// recorder is a listener that records its newest connection.
type recorder struct {
	net.Listener
	d *testDaemon
}

func (r recorder) Accept() (net.Conn, error) {
	sock, err := r.Listener.Accept()
	r.d.latest.Store(&sock)
	return sock, err
}

func testConfig() Config {
	return Config{
		TCPAddress: "127.0.0.1:0", HTTPAddress: "127.0.0.1:0", BroadcastAddress: "127.0.0.1", Version: "1.3.0", Log: quiet,
		InactiveTimeout: DefaultInactiveTimeout, TombstoneLifetime: DefaultTombstoneLifetime, MaxConnections: 16, MaxRegistrations: 10_000,
	}
}

func startDaemon(t *testing.T, cfg Config) *testDaemon {
	t.Helper()
	made, err := Listen(cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	over := make(chan struct{})
	d := &testDaemon{Daemon: made, stop: func() { cancel(); <-over }}
	d.now = func() time.Time { return time.Unix(1, d.elapsed.Load()) }
	d.tcp = recorder{d.tcp, d}
	go func() {
		defer close(over)
		if err := d.Run(ctx); err != nil {
			t.Error(err)
		}
	}()
	t.Cleanup(d.stop)
	return d
}

// call returns the status and body of a request such as "GET /topics".
func (d *Daemon) call(request string) string {
	method, path, _ := strings.Cut(request, " ")
	r, w := httptest.NewRequest(method, path, nil), httptest.NewRecorder()
	r.Header.Set("Accept", acceptV1)
	d.routes().ServeHTTP(w, r)
	return strings.TrimSpace(fmt.Sprint(w.Code, " ", w.Body))
}

// hosts returns the broadcast addresses that a lookup gives.
func (d *Daemon) hosts(topic string) string {
	found, _ := d.registry.lookup(topic, d.now())
	var hosts []string
	for _, p := range found.Producers {
		hosts = append(hosts, p.BroadcastAddress)
	}
	return strings.Join(hosts, " ")
}

func waitFor(t *testing.T, get func() string, want string) {
	t.Helper()
	for deadline := time.Now().Add(patience); get() != want; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("got %s, want %s", get(), want)
		}
	}
}

func hello(body string) string { return string(appendSized([]byte(magic+"IDENTIFY\n"), []byte(body))) }

func helloOf(host, more string) string {
	return hello(`{"broadcast_address":"` + host + `","hostname":"h","tcp_port":4150,"http_port":4151,"version":"1.3.0"` + more + `}`)
}

// dial connects as a broker, and waits until the daemon has accepted the commands.
func (d *Daemon) dial(t *testing.T, hello string, commands ...string) net.Conn {
	t.Helper()
	sock, err := net.Dial("tcp", d.TCPAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sock.Close() })
	if response := exchange(t, sock, hello); !strings.Contains(response, `"version":"1.3.0"`) {
		t.Fatalf("IDENTIFY: %s", response)
	}
	for _, c := range commands {
		if response := exchange(t, sock, c+"\n"); response != "OK" {
			t.Fatalf("%s: %s", c, response)
		}
	}
	return sock
}

func exchange(t *testing.T, sock net.Conn, command string) string {
	t.Helper()
	_, err := io.WriteString(sock, command)
	response, readErr := readSized(sock)
	if err = errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	return string(response)
}

func TestHTTPAnswersAsNsqlookupd(t *testing.T) {
	d := startDaemon(t, testConfig())
	sock := d.dial(t, helloOf("a", ""), "REGISTER t c", "REGISTER t e#ephemeral", "REGISTER u", "UNREGISTER t e#ephemeral", "REGISTER gone x", "UNREGISTER gone")
	producer := fmt.Sprintf(`"remote_address":%q,"hostname":"h","broadcast_address":"a","tcp_port":4150,"http_port":4151,"version":"1.3.0"`, sock.LocalAddr())
	for _, c := range [][2]string{
		{"GET /ping", "200 OK"},
		{"GET /info", `200 {"version":"1.3.0"}`},
		{"GET /topics", `200 {"topics":["gone","t","u"]}`},
		{"GET /lookup?topic=t", `200 {"channels":["c"],"producers":[{` + producer + `}]}`},
		{"GET /lookup?topic=gone", `200 {"channels":["x"],"producers":[]}`},
		{"GET /lookup?topic=none", `404 {"message":"TOPIC_NOT_FOUND"}`},
		{"GET /lookup", `400 {"message":"MISSING_ARG_TOPIC"}`},
		{"GET /lookup?%zz", `400 {"message":"INVALID_REQUEST"}`},
		{"GET /channels?topic=none", `200 {"channels":[]}`},
		{"POST /topic/tombstone?topic=u", `400 {"message":"MISSING_ARG_NODE"}`},
		{"POST /topic/tombstone?topic=u&node=a:4151", "200"},
		{"GET /nodes", `200 {"producers":[{` + producer + `,"tombstones":[false,true],"topics":["t","u"]}]}`},
		{"POST /topic/create?topic=a!", `400 {"message":"INVALID_ARG_TOPIC"}`},
		{"POST /channel/create?topic=n", `400 {"message":"MISSING_ARG_CHANNEL"}`},
		{"POST /channel/create?topic=n&channel=", `400 {"message":"INVALID_ARG_CHANNEL"}`},
		{"POST /channel/create?topic=n&channel=c", "200"},
		{"GET /lookup?topic=n", `200 {"channels":["c"],"producers":[]}`},
		{"POST /channel/delete?topic=n&channel=c", "200"},
		{"POST /channel/delete?topic=n&channel=c", `404 {"message":"CHANNEL_NOT_FOUND"}`},
		{"POST /topic/delete?topic=t", "200"},
		{"POST /topic/delete?topic=t", "200"},
		{"GET /channels?topic=t", `200 {"channels":[]}`},
		{"GET /topic/delete?topic=u", `405 {"message":"METHOD_NOT_ALLOWED"}`},
		{"GET /none", `404 {"message":"NOT_FOUND"}`},
	} {
		if got := d.call(c[0]); got != c[1] {
			t.Errorf("%s:\n got %s\nwant %s", c[0], got, c[1])
		}
	}
	if got := d.call("GET /debug"); !strings.Contains(got, `"client::":[{`) || !strings.Contains(got, `"topic:u:":[{`) {
		t.Errorf("GET /debug: %s", got)
	}
}

func TestOtherSitesCannotUseTheRegistry(t *testing.T) {
	cfg := testConfig()
	cfg.AllowHosts = []string{"lookup.example"}
	d := startDaemon(t, cfg)
	for _, c := range []struct {
		method, path, host, site string
		want                     int
	}{
		{"POST", "/topic/create?topic=t", "localhost", "cross-site", 403},
		{"GET", "/nodes", "localhost", "cross-site", 403},
		{"GET", "/nodes", "other.example", "", 403},
		{"POST", "/topic/create?topic=t", "other.example", "same-origin", 403},
		{"GET", "/nodes", "lookup.example:4161", "", 200},
		{"GET", "/nodes", "lookupd:4161", "", 200},
	} {
		r, _ := http.NewRequest(c.method, "http://"+d.HTTPAddr().String()+c.path, nil)
		r.Host = c.host
		r.Header.Set("Sec-Fetch-Site", c.site)
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != c.want {
			t.Errorf("%+v: status %d", c, resp.StatusCode)
		}
	}
}

func TestBrokersLeaveTheList(t *testing.T) {
	d := startDaemon(t, testConfig())
	nsqd := d.dial(t, helloOf("nsqd", ""), "REGISTER t", "REGISTER e#ephemeral")
	pestle := d.dial(t, helloOf("pestle", `,"ping_interval_ms":1000`), "REGISTER t")
	after := func(pass time.Duration, want string) {
		t.Helper()
		if d.elapsed.Add(int64(pass)); d.hosts("t") != want {
			t.Fatalf("after %v more: %q, want %q", pass, d.hosts("t"), want)
		}
	}
	after(5*time.Second, "nsqd pestle")
	after(1, "nsqd")
	after(DefaultInactiveTimeout, "")
	exchange(t, nsqd, "PING\n")
	exchange(t, pestle, "PING\n")
	after(0, "nsqd pestle")
	d.call("POST /topic/tombstone?topic=t&node=nsqd:4151")
	exchange(t, nsqd, "REGISTER t\n")
	after(0, "pestle")
	after(DefaultTombstoneLifetime, "nsqd")
	nsqd.Close()
	waitFor(t, func() string { return d.hosts("t") + d.call("GET /topics") }, `200 {"topics":["t"]}`)
}

func TestAFullRegistryDropsAbandonedNamesFirst(t *testing.T) {
	cfg := testConfig()
	cfg.MaxRegistrations = 4
	d := startDaemon(t, cfg)
	sock := d.dial(t, helloOf("a", ""), "REGISTER old", "UNREGISTER old", "REGISTER t", "REGISTER u", "REGISTER u")
	if got := exchange(t, sock, "REGISTER v\n"); !strings.HasPrefix(got, "E_REGISTER_FAILED") {
		t.Errorf("REGISTER over the limit: %s", got)
	}
	if got := exchange(t, sock, "PING\n") + d.call("GET /topics") + d.call("POST /topic/create?topic=v")[:3]; got != `OK200 {"topics":["t","u"]}503` {
		t.Errorf("afterwards: %s", got)
	}
}

// script is a connection that reads a fixed input.
type script struct {
	net.Conn
	in  io.Reader
	out bytes.Buffer
}

func (s *script) Read(p []byte) (int, error)     { return s.in.Read(p) }
func (s *script) Write(p []byte) (int, error)    { return s.out.Write(p) }
func (*script) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (*script) SetDeadline(time.Time) error      { return nil }
func (*script) SetReadDeadline(time.Time) error  { return nil }
func (*script) SetWriteDeadline(time.Time) error { return nil }

// play feeds input to a daemon that has no sockets, and returns its last response.
func play(input string, limit int) (last string, r *registry) {
	d := &Daemon{cfg: testConfig(), now: time.Now, registry: newRegistry(limit, time.Minute)}
	sock := &script{in: strings.NewReader(input)}
	d.serveBroker(sock)
	for {
		response, err := readSized(&sock.out)
		if err != nil {
			return last, d.registry
		}
		last = string(response)
	}
}

var badInputs = [][2]string{
	{"  V2", "E_BAD_PROTOCOL"},
	{magic + "PING\r\n", "OK"},
	{magic + "\n", "E_INVALID invalid command "},
	{magic + "REGISTER t\n", "E_INVALID client must IDENTIFY"},
	{magic + strings.Repeat("x", maxLine), "E_INVALID command is longer than 4096 bytes"},
	{magic + "IDENTIFY\n\xff\xff\xff\xff", "E_BAD_BODY IDENTIFY failed to read body: size -1 is not in 0..16384"},
	{magic + "IDENTIFY\n\x7f\xff\xff\xff", "E_BAD_BODY IDENTIFY failed to read body: size 2147483647 is not in 0..16384"},
	{hello("["), "E_BAD_BODY IDENTIFY failed to decode JSON body"},
	{hello("{}"), "E_BAD_BODY IDENTIFY missing fields"},
	{helloOf(strings.Repeat("a", 256), ""), "E_BAD_BODY IDENTIFY a field is longer than 255 bytes"},
	{helloOf("a", "") + "IDENTIFY\n", "E_INVALID cannot IDENTIFY again"},
	{helloOf("a", "") + "REGISTER\n", "E_INVALID REGISTER insufficient number of params"},
	{helloOf("a", "") + "REGISTER t!\n", "E_BAD_TOPIC REGISTER topic name 't!' is not valid"},
	{helloOf("a", "") + "UNREGISTER t c!\n", "E_BAD_CHANNEL UNREGISTER channel name 'c!' is not valid"},
}

func TestBadInputGetsNsqlookupdsErrors(t *testing.T) {
	for _, c := range badInputs {
		if got, _ := play(c[0], 10); got != c[1] {
			t.Errorf("%.60q: %q, want %q", c[0], got, c[1])
		}
	}
}

// Whatever a broker sends, the registry stays within its limit and keeps nothing of the broker
// after it has gone.
func FuzzBrokerConnection(f *testing.F) {
	for _, c := range badInputs {
		f.Add(c[0])
	}
	f.Add(helloOf("a", "") + "REGISTER t c\nREGISTER e#ephemeral c\nUNREGISTER t\nREGISTER u d#ephemeral\nREGISTER v w\nUNREGISTER u d#ephemeral\nREGISTER t c\n")
	f.Fuzz(func(t *testing.T, input string) {
		const limit = 9
		_, r := play(input, limit)
		channels := 0
		for topic, set := range r.channels {
			if channels += len(set); r.names[Name{Topic: topic}] == nil {
				t.Errorf("topic %s has channels but does not exist", topic)
			}
		}
		if r.size > limit || r.size != len(r.names) || len(r.abandoned) != len(r.names) || len(r.brokers) > 0 || channels+len(r.topics().Topics) != len(r.names) {
			t.Errorf("the registry is inconsistent: %+v", r)
		}
	})
}

// No response of a daemon makes a broker panic or read more than maxBody bytes for it.
func FuzzIdentifyResponse(f *testing.F) {
	f.Add(appendSized(nil, []byte(`{"http_port":4161,"ping_interval_ms":1000}`)))
	f.Add([]byte("\x7f\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, response []byte) {
		in := bytes.NewReader(response)
		_, _ = identify(&script{in: in}, Producer{})
		if read := len(response) - in.Len(); read > 4+maxBody {
			t.Errorf("read %d bytes", read)
		}
	})
}

func TestRegistrarFollowsNamesAndDaemons(t *testing.T) {
	first, second := startDaemon(t, testConfig()), startDaemon(t, testConfig())
	r := NewRegistrar(Producer{BroadcastAddress: "a", TCPPort: 1, HTTPPort: 2, Version: "1.3.0"}, quiet)
	defer r.Close()
	use := func(daemons ...*testDaemon) {
		t.Helper()
		var addresses []string
		for _, d := range daemons {
			addresses = append(addresses, d.TCPAddr().String())
		}
		if err := r.SetAddresses(addresses); err != nil {
			t.Fatal(err)
		}
	}
	want := func(d *testDaemon, topic, hosts string) {
		t.Helper()
		waitFor(t, func() string { return d.hosts(topic) }, hosts)
	}
	names := map[Name]uint32{{Topic: "t"}: 1, {"t", "c"}: 1, {"t", "e#ephemeral"}: 2}
	for i := range 3 * batchSize {
		names[Name{Topic: fmt.Sprint("many", i)}] = 1
	}
	use(first, first)
	r.Register(names)
	waitFor(t, func() string {
		return fmt.Sprint(len(first.registry.topics().Topics), first.call("GET /channels?topic=t"))
	}, `769200 {"channels":["c","e#ephemeral"]}`)

	use(first, second)
	want(second, "t", "a")
	second.call("POST /channel/create?topic=t&channel=d")
	if got, err := r.Channels(t.Context(), "t"); err != nil || !slices.Equal(got, []string{"c", "d"}) {
		t.Errorf("Channels: %v, %v", got, err)
	}
	if err := r.SetAddresses([]string{"no-port"}); err == nil || len(r.Addresses()) != 2 {
		t.Errorf("an invalid address gives %v, and leaves %v", err, r.Addresses())
	}

	// A topic that was deleted at the daemon and created again at the broker.
	first.call("POST /topic/delete?topic=t")
	r.Register(map[Name]uint32{{Topic: "t"}: 2})
	want(first, "t", "a")
	want(first, "many0", "")

	first.call("POST /topic/tombstone?topic=t&node=a:2")
	want(first, "t", "")
	r.EndTombstone("t")
	want(first, "t", "a")

	// A broken connection, as after a restart of the daemon.
	r.mu.Lock()
	l := r.links[0]
	r.mu.Unlock()
	first.call("POST /topic/delete?topic=t")
	(*first.latest.Load()).Close()
	want(first, "t", "a")
	if use(first); r.links[0] != l {
		t.Error("an address that stayed got a new connection")
	}
	want(second, "t", "")

	r.Register(nil)
	want(first, "t", "")
}
