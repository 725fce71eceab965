package server

import (
	"context"
	"errors"
	goflag "flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"pestle/broker/core"
	"pestle/broker/nsq"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
)

// patience is the timeout for events that must happen. It only keeps a failing test from
// hanging.
const patience = 2 * time.Minute

func testConfig(fs datadir.FS) Config {
	limits := nsq.DefaultLimits()
	limits.Version = "1.3.0"
	return Config{
		Core:       step.Config{Limits: limits, FileSize: 512 << 10}, // small, because each file is filled with zeros and synced
		TCPAddress: "127.0.0.1:0", HTTPAddress: "127.0.0.1:0", BroadcastAddress: "broker.example",
		FS: fs, Clock: SystemClock(), Log: slog.New(slog.DiscardHandler),
	}
}

// spawning is held while a child process starts. Until its exec, the child shares every open
// file, and so keeps the directory and the ports of a broker that another test has just stopped.
var spawning sync.Mutex

func openDir(t testing.TB, path string) datadir.FS {
	t.Helper()
	spawning.Lock()
	defer spawning.Unlock()
	fs, err := datadir.OpenDir(path)
	if err != nil {
		t.Fatal(err)
	}
	return fs
}

// broker is a server that runs in this process.
type broker struct {
	*Server
	stop context.CancelFunc
	over chan error
}

// start runs a server and waits until it is ready. The server is stopped during cleanup,
// unless the test has already stopped it.
func start(t testing.TB, cfg Config) *broker {
	t.Helper()
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	b := &broker{Server: s, stop: cancel, over: make(chan error, 1)}
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		b.over <- s.Run(ctx)
	}()
	t.Cleanup(func() {
		cancel()
		select {
		case <-returned: // a stopping server still writes to its directory, which is removed next
		case <-time.After(patience):
			t.Error("the server does not end")
		}
	})
	select {
	case <-s.Ready():
	case err := <-b.over:
		t.Fatalf("the server ended before it was ready: %v", err)
	case <-time.After(patience):
		t.Fatal("the server does not get ready")
	}
	return b
}

func startIn(t testing.TB, dir string) *broker { return start(t, testConfig(openDir(t, dir))) }

// end stops the server gracefully and returns the result of Run.
func (b *broker) end(t testing.TB) error {
	t.Helper()
	b.stop()
	return b.wait(t)
}

// wait waits for Run to finish and returns its result.
func (b *broker) wait(t testing.TB) error {
	t.Helper()
	select {
	case err := <-b.over:
		return err
	case <-time.After(patience):
		t.Fatal("the server does not end")
		return nil
	}
}

func (b *broker) url(path string) string { return "http://" + b.HTTPAddr().String() + path }

// call makes an HTTP request and returns status and body.
func (b *broker) call(t testing.TB, method, path, body string) (int, string) {
	t.Helper()
	req, err := http.NewRequest(method, b.url(path), strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(data)
}

func (b *broker) mustPublish(t testing.TB, topic, body string) {
	t.Helper()
	if code, answer := b.call(t, "POST", "/pub?topic="+topic, body); code != 200 || answer != "OK" {
		t.Fatalf("POST /pub: %d %s", code, answer)
	}
}

// dialRaw opens a TCP connection with a deadline, so that reads and writes cannot hang.
func dialRaw(t testing.TB, addr net.Addr) net.Conn {
	t.Helper()
	sock, err := net.Dial("tcp", addr.String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sock.Close() })
	if err := sock.SetDeadline(time.Now().Add(patience)); err != nil {
		t.Fatal(err)
	}
	return sock
}

// client is an NSQ client session on a socket.
type client struct {
	*nsq.Client
	t    testing.TB
	sock net.Conn
}

func dial(t testing.TB, addr string, cfg nsq.ClientConfig) *client {
	t.Helper()
	tcp, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	c := &client{Client: nsq.NewClient(cfg), t: t, sock: dialRaw(t, tcp)}
	c.want(nsq.NoticeIdentified)
	return c
}

// subscribe connects a client, subscribes it, and sets its RDY count.
func subscribe(t testing.TB, addr, topic, channel string, ready int64) *client {
	t.Helper()
	c := dial(t, addr, nsq.ClientConfig{ClientID: "test"})
	c.Subscribe(topic, channel)
	c.want(nsq.NoticeSubscribed)
	c.Ready(ready)
	c.push()
	return c
}

// push writes the client's pending output to the socket.
func (c *client) push() {
	c.t.Helper()
	out := c.TakeOutput()
	if len(out) == 0 {
		return
	}
	if _, err := c.sock.Write(out); err != nil {
		c.t.Fatal(err)
	}
}

// next returns the server's next response or message, or an error such as io.EOF if the
// server closed the connection.
func (c *client) next() (nsq.Notice, error) {
	c.t.Helper()
	block := make([]byte, 64<<10)
	for {
		if n, ok := c.Next(); ok {
			c.push() // send any pending heartbeat response
			return n, nil
		}
		c.push()
		n, err := c.sock.Read(block)
		c.Feed(block[:n])
		if err != nil {
			return nsq.Notice{}, err
		}
	}
}

func (c *client) want(kind nsq.NoticeKind) nsq.Notice {
	c.t.Helper()
	n, err := c.next()
	if err != nil {
		c.t.Fatalf("waiting for notice %d: %v", kind, err)
	}
	if n.Kind != kind {
		c.t.Fatalf("got notice %+v, want kind %d", n, kind)
	}
	return n
}

// faultFS is an FS whose file operations can be made to fail.
type faultFS struct {
	datadir.FS
	mu   sync.Mutex
	fail map[string]error // error to return, by operation: "create", "write" or "sync"
}

func (f *faultFS) set(op string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fail == nil {
		f.fail = map[string]error{}
	}
	f.fail[op] = err
}

func (f *faultFS) failure(op string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.fail[op]
}

func (f *faultFS) Create(name string) (datadir.File, error) {
	if err := f.failure("create"); err != nil {
		return nil, err
	}
	file, err := f.FS.Create(name)
	return &faultFile{file, f}, err
}

func (f *faultFS) Open(name string) (datadir.File, error) {
	file, err := f.FS.Open(name)
	return &faultFile{file, f}, err
}

type faultFile struct {
	datadir.File
	fs *faultFS
}

func (f *faultFile) WriteAt(p []byte, at int64) (int, error) {
	if err := f.fs.failure("write"); err != nil {
		return 0, err
	}
	return f.File.WriteAt(p, at)
}

func (f *faultFile) Sync() error {
	if err := f.fs.failure("sync"); err != nil {
		return err
	}
	return f.File.Sync()
}

// Environment variables that configure a child broker process. See TestMain.
const (
	childDir    = "PESTLE_TEST_CHILD_DIR"
	childMemory = "PESTLE_TEST_CHILD_MEMORY"
	childNode   = "PESTLE_TEST_CHILD_NODE"  // the child's node ID in a cluster
	childJoin   = "PESTLE_TEST_CHILD_JOIN"  // if set, the child waits to be added to a cluster
	childPeers  = "PESTLE_TEST_CHILD_PEERS" // the addresses of nodes 1, 2, …, comma-separated
)

// TestMain turns the test binary into a broker when the environment names a
// data directory, so that tests can kill a real process.
func TestMain(m *testing.M) {
	if dir := os.Getenv(childDir); dir != "" {
		if err := runChild(dir); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	// The parallel tests mostly wait for timers. The flag -parallel still overrides this.
	if err := goflag.Set("test.parallel", "6"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

func runChild(dir string) error {
	fs, err := datadir.OpenDir(dir)
	if err != nil {
		return err
	}
	cfg := testConfig(fs)
	if os.Getenv(childMemory) != "" {
		cfg.Core.Durability = step.Memory
	}
	if node := os.Getenv(childNode); node != "" {
		if cfg.Core.Node, err = strconv.ParseUint(node, 10, 64); err != nil {
			return err
		}
		for i, address := range strings.Split(os.Getenv(childPeers), ",") {
			cfg.Core.Cluster = append(cfg.Core.Cluster, step.Member{ID: uint64(i + 1), Address: address})
		}
		cfg.Core.DataGroups, cfg.Core.DefaultGroups, cfg.Core.Join = 2, true, os.Getenv(childJoin) != ""
		cfg.PeerAddress = cfg.Core.Cluster[cfg.Core.Node-1].Address
	}
	s, err := Open(cfg)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() { // exit when the parent does, which closes stdin
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(2)
	}()
	go func() {
		<-s.Ready()
		fmt.Printf("%s %s\n", s.TCPAddr(), s.HTTPAddr())
	}()
	defer cancel()
	return s.Run(ctx)
}

// child is a broker in a process of its own.
type child struct {
	cmd       *exec.Cmd
	tcp, http string
}

func spawn(t *testing.T, dir string, env ...string) *child {
	t.Helper()
	c := &child{cmd: exec.Command(os.Args[0])}
	c.cmd.Env = append(append(os.Environ(), childDir+"="+dir), env...)
	c.cmd.Stderr = os.Stderr
	out, err := c.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	in, err := c.cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	spawning.Lock()
	err = c.cmd.Start()
	spawning.Unlock()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { in.Close(); c.kill() })
	if _, err := fmt.Fscan(out, &c.tcp, &c.http); err != nil {
		t.Fatalf("the child does not get ready: %v", err)
	}
	return c
}

// kill sends SIGKILL to the child and waits for it to exit. A second call does nothing.
func (c *child) kill() {
	_ = c.cmd.Process.Kill()
	_ = c.cmd.Wait()
}

func isExit(err error) bool {
	var exit *ExitError
	return errors.As(err, &exit)
}

// newCore returns a broker state machine that has an empty journal and is not ready to
// serve yet.
func newCore(t testing.TB) *core.Core {
	t.Helper()
	c, err := core.NewRecovery(step.Config{}).Finish(step.Time{}, &step.Effects{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}
