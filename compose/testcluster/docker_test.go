package testcluster

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"github.com/nsqio/go-nsq"
	"github.com/testcontainers/testcontainers-go"

	"pestle/compose/program"
	"pestle/internal/testsize"
)

// These tests start containers; .ci/testcontainers runs them. They use the program in
// PESTLE_TEST_BINARY, or build one.

// childImage is the environment variable that makes the test binary act as an application's
// test process. Its value is the image to run.
const childImage = "PESTLE_TEST_CHILD_IMAGE"

func TestMain(m *testing.M) {
	if image := os.Getenv(childImage); image != "" {
		runChild(image)
		return
	}
	if err := os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true"); err != nil { // tests use no registry
		panic(err)
	}
	code := m.Run()
	if imageOwner != nil {
		if err := imageOwner.Terminate(context.Background()); err != nil {
			panic(err)
		}
	}
	os.Exit(code)
}

// runChild prints the ID of a new cluster, or the error, and waits for the end of its input.
func runChild(image string) {
	c, err := Run(context.Background(), image)
	if err != nil {
		fmt.Println(errors.Is(err, ErrNoEngine), err)
		return
	}
	fmt.Println(c.id)
	_, _ = io.Copy(io.Discard, os.Stdin) // it exits without any cleanup, also after an error
}

func child(t *testing.T, image string, env ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = slices.Concat(os.Environ(), env, []string{childImage + "=" + image})
	return cmd
}

var pestleProgram = sync.OnceValues(func() (string, error) {
	if path := os.Getenv("PESTLE_TEST_BINARY"); path != "" {
		return path, nil
	}
	return program.Find(context.Background(), program.Wanted{Arch: runtime.GOARCH})
})

// imageOwner is a cluster without nodes, which owns the image that the tests share.
var imageOwner *Cluster

var sharedImage = sync.OnceValues(func() (string, error) {
	path, err := pestleProgram()
	if err != nil {
		return "", err
	}
	e, err := connect(context.Background())
	if err != nil {
		return "", err
	}
	imageOwner = &Cluster{id: fmt.Sprintf("shared-%d", os.Getpid()), engine: e}
	return imageOwner.importImage(context.Background(), path)
})

// begin skips the test unless containers are wanted, and returns an image of Pestle.
func begin(t *testing.T) string {
	t.Helper()
	testsize.Integration(t)
	t.Parallel()
	image, err := sharedImage()
	must(t, err)
	return image
}

// objects records the ID and the volumes of a cluster, also of one whose start fails.
type objects struct {
	mu      sync.Mutex
	id      string
	volumes []string
}

// record returns an option that fills in o, and then calls created if it is not nil.
func (o *objects) record(created func()) testcontainers.ContainerCustomizer {
	return testcontainers.WithAdditionalLifecycleHooks(testcontainers.ContainerLifecycleHooks{
		PostCreates: []testcontainers.ContainerHook{func(ctx context.Context, ctr testcontainers.Container) error {
			seen, err := ctr.Inspect(ctx)
			if err != nil {
				return err
			}
			if created != nil {
				defer created()
			}
			return o.addCluster(ctx, seen.Config.Labels[Label])
		}},
	})
}

func (o *objects) addCluster(ctx context.Context, id string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.id = id
	containers, err := imageOwner.engine.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: o.filter()})
	for _, ctr := range containers.Items {
		for _, mount := range ctr.Mounts {
			o.volumes = append(o.volumes, mount.Name)
		}
	}
	return err
}

func (o *objects) filter() client.Filters { return make(client.Filters).Add("label", Label+"="+o.id) }

// wantGone fails the test if the engine still has any of the objects.
func (o *objects) wantGone(t *testing.T) {
	t.Helper()
	if len(o.volumes) == 0 {
		t.Fatal("the test has not seen the cluster's volumes")
	}
	ctx, api := context.Background(), imageOwner.engine.api
	containers, err1 := api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: o.filter()})
	networks, err2 := api.NetworkList(ctx, client.NetworkListOptions{Filters: o.filter()})
	images, err3 := api.ImageList(ctx, client.ImageListOptions{Filters: o.filter()})
	volumes, err4 := api.VolumeList(ctx, client.VolumeListOptions{Filters: make(client.Filters).Add("name", o.volumes...)})
	must(t, errors.Join(err1, err2, err3, err4))
	if c, n, i, v := len(containers.Items), len(networks.Items), len(images.Items), len(volumes.Items); c+n+i+v > 0 {
		t.Errorf("%d containers, %d networks, %d images and %d volumes are left", c, n, i, v)
	}
}

func publish(t *testing.T, n *Node, body string) error {
	t.Helper()
	config := nsq.NewConfig()
	config.DialTimeout = time.Minute
	config.TlsConfig = n.cluster.TLSConfig()
	config.TlsV1 = config.TlsConfig != nil
	producer, err := nsq.NewProducer(n.Address(), config)
	must(t, err)
	producer.SetLogger(nil, nsq.LogLevelError)
	defer producer.Stop()
	return producer.Publish("orders", []byte(body))
}

// mustPublish repeats a publish that fails, as it may during an election.
func mustPublish(t *testing.T, n *Node, body string) {
	t.Helper()
	must(t, n.cluster.poll(t.Context(), func(context.Context) error { return publish(t, n, body) }))
}

// drain consumes the channel through discovery, and returns the distinct bodies in sorted order.
func drain(t *testing.T, c *Cluster) []string {
	t.Helper()
	config := nsq.NewConfig()
	config.MaxInFlight, config.DialTimeout, config.LookupdPollInterval = 10, time.Minute, time.Second
	config.TlsConfig = c.TLSConfig()
	config.TlsV1 = config.TlsConfig != nil
	consumer, err := nsq.NewConsumer("orders", "billing", config)
	must(t, err)
	consumer.SetLogger(nil, nsq.LogLevelError)
	var bodies []string
	consumer.AddHandler(nsq.HandlerFunc(func(m *nsq.Message) error {
		bodies = append(bodies, string(m.Body))
		return nil
	}))
	defer consumer.Stop()
	must(t, consumer.ConnectToNSQLookupds(c.LookupdAddresses()))
	must(t, c.WaitDrained(t.Context(), "orders", "billing"))
	consumer.Stop()
	<-consumer.StopChan
	slices.Sort(bodies)
	return slices.Compact(bodies)
}

func TestNodeKeepsItsAddressAndData(t *testing.T) {
	ctx := t.Context()
	c, err := Run(ctx, begin(t), WithTopic("orders", "billing"), WithTLS(), WithFlags("--max-msg-size=10"))
	Cleanup(t, c)
	must(t, err)
	n := c.Node(1)

	must(t, publish(t, n, "first"))
	wantError(t, publish(t, n, "more than ten bytes"), "too big")
	plain, err := nsq.NewProducer(n.Address(), nsq.NewConfig())
	must(t, err)
	plain.SetLogger(nil, nsq.LogLevelError)
	if plain.Publish("orders", []byte("plain")) == nil {
		t.Error("a client without TLS has published")
	}
	plain.Stop()

	wantError(t, n.Start(ctx), "start node 1: the broker is running")
	wantError(t, n.Resume(ctx), "resume node 1: the broker is running")
	must(t, n.Kill(ctx))
	if publish(t, n, "killed") == nil {
		t.Error("a killed broker has acknowledged a message")
	}
	wantError(t, n.Kill(ctx), "kill node 1: the broker is not running")
	wantError(t, c.WaitHealthy(ctx), "node 1 is not running")
	must(t, n.Start(ctx))
	mustPublish(t, n, "second")

	must(t, n.Stop(ctx))
	must(t, n.Start(ctx))
	must(t, n.Pause(ctx))
	wantError(t, n.Stop(ctx), "stop node 1: the broker is paused")
	must(t, n.Kill(ctx))
	must(t, n.Start(ctx))

	_, err = c.Leader(ctx, "unknown")
	wantError(t, err, "the topic does not exist")
	wantError(t, c.WaitDrained(ctx, "orders", "unknown"), "the channel does not exist")
	if got, want := drain(t, c), []string{"first", "second"}; !slices.Equal(got, want) {
		t.Errorf("received %q, want %q", got, want)
	}
	must(t, c.Terminate(ctx))
	wantError(t, n.Start(ctx), "the cluster was terminated")
}

func TestClusterGoesOnWithoutItsLeader(t *testing.T) {
	ctx := t.Context()
	c, err := Run(ctx, begin(t), WithNodes(3), WithTopic("orders", "billing"))
	Cleanup(t, c)
	must(t, err)
	leader := func(not *Node) *Node {
		t.Helper()
		n, err := c.Leader(ctx, "orders")
		must(t, err)
		if n == not {
			t.Fatalf("%s still leads", n)
		}
		return n
	}

	first := leader(nil)
	must(t, first.Pause(ctx))
	mustPublish(t, leader(first), "during the pause")
	must(t, first.Resume(ctx))
	must(t, c.WaitHealthy(ctx))

	second := leader(nil)
	cut, err := c.Isolate(ctx, second)
	must(t, err)
	third := leader(second)
	mustPublish(t, third, "during the partition")
	must(t, second.Kill(ctx))
	must(t, second.Start(ctx))
	if publish(t, second, "refused") == nil {
		t.Error("the isolated node has acknowledged a message after its restart")
	}

	// A second cut separates the other two nodes, and healing it leaves the first in force.
	overlapping, err := c.Isolate(ctx, third)
	must(t, err)
	_, err = c.Leader(ctx, "orders")
	wantError(t, err, "no node can reach a majority")
	_, err = overlapping.Heal(ctx)
	must(t, err)
	wantError(t, c.WaitHealthy(ctx), cut.String()+" is not healed")

	dropped, err := cut.Heal(ctx)
	must(t, err)
	if again, err := cut.Heal(ctx); dropped == 0 || again != dropped || err != nil {
		t.Errorf("the cut dropped %d packets; healing it again returned %d, %v", dropped, again, err)
	}
	must(t, c.WaitHealthy(ctx))
	got := slices.DeleteFunc(drain(t, c), func(body string) bool { return body == "refused" }) // its outcome may be unknown
	if want := []string{"during the partition", "during the pause"}; !slices.Equal(got, want) {
		t.Errorf("received %q, want %q", got, want)
	}

	// Without its agent, a node cannot be partitioned.
	must(t, first.pod.Stop(ctx, new(time.Duration)))
	<-first.agent.Done()
	_, err = c.Isolate(ctx, first)
	wantError(t, err, first.String(), "the connection to the network agent was lost")
}

func TestFailedStartLeavesNothing(t *testing.T) {
	begin(t)
	path, err := pestleProgram()
	must(t, err)
	var o objects
	_, err = RunBinary(t.Context(), path, WithFlags("--durability=none"), o.record(nil))
	wantError(t, err, "start node 1: the broker exited with code 64", `--durability is "none"`)
	o.wantGone(t)
}

func TestCancelledStartLeavesNothing(t *testing.T) {
	image := begin(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var o objects
	if _, err := Run(ctx, image, o.record(cancel)); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v", err)
	}
	o.wantGone(t)
}

// failedTest is a test that has failed. It records its cleanup function and its output.
type failedTest struct {
	*testing.T
	cleanup func()
	output  string
}

func (f *failedTest) Failed() bool     { return true }
func (f *failedTest) Cleanup(c func()) { f.cleanup = c }
func (f *failedTest) Log(args ...any)  { f.output += fmt.Sprint(args...) }

func TestFailedTestShowsLogsAndLeavesNothing(t *testing.T) {
	var o objects
	c, err := Run(t.Context(), begin(t), o.record(nil))
	must(t, err)
	failed := &failedTest{T: t}
	Cleanup(failed, c)
	err = c.Node(1).Pause(t.Context())
	failed.cleanup()
	must(t, err)
	if !strings.Contains(failed.output, "the log of node 1") || !strings.Contains(failed.output, "listening tcp=") {
		t.Errorf("the test's output lacks the broker's log:\n%s", failed.output)
	}
	o.wantGone(t)
}

func TestClusterOfDeadTestProcessIsRemoved(t *testing.T) {
	ctx := t.Context()
	cmd := child(t, begin(t))
	stdin, err := cmd.StdinPipe()
	must(t, err)
	stdout, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	id, err := bufio.NewReader(stdout).ReadString('\n')
	must(t, err)
	var o objects
	must(t, o.addCluster(ctx, strings.TrimSpace(id)))
	e := imageOwner.engine
	countRunning := func() int {
		list, err := e.api.ContainerList(ctx, client.ContainerListOptions{Filters: o.filter().Add("status", string(container.StateRunning))})
		must(t, err)
		return len(list.Items)
	}
	if slices.Contains(e.abandoned(ctx, 0), o.id) || countRunning() != 2 {
		t.Fatalf("the cluster %q of a live process is not running, or counts as abandoned", o.id)
	}

	must(t, errors.Join(stdin.Close(), cmd.Wait()))
	waiter := &Cluster{settings: settings{timeout: defaultTimeout}}
	must(t, waiter.poll(ctx, func(context.Context) error {
		if countRunning() > 0 {
			return errors.New("a container has outlived the test process")
		}
		return nil
	}))
	if slices.Contains(e.abandoned(ctx, time.Hour), o.id) || !slices.Contains(e.abandoned(ctx, 0), o.id) {
		t.Error("the cluster must count as abandoned, but only after the delay")
	}
	must(t, e.removeLabelled(ctx, o.id))
	o.wantGone(t)
}

func TestMissingImageIsNotPulledFromDockerHub(t *testing.T) {
	begin(t)
	e, err := connect(t.Context())
	must(t, err)
	defer func() { must(t, e.provider.Close()) }()
	if e.provider.Config().Config.HubImageNamePrefix != "" {
		t.Skip("Testcontainers is configured to use a mirror")
	}
	wantError(t, e.requireImage(t.Context(), "pestle:missing"), "has no image pestle:missing", "RunBinary")
}

func TestUnavailableReaperIsExplained(t *testing.T) {
	image := begin(t)
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusInternalServerError)
	}))
	defer registry.Close()
	out, err := child(t, image, "TESTCONTAINERS_RYUK_DISABLED=false", "TESTCONTAINERS_SESSION_ID=no-reaper",
		"TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX="+registry.Listener.Addr().String()).Output()
	must(t, err)
	wantError(t, errors.New(string(out)), "set TESTCONTAINERS_RYUK_DISABLED=true")
}

func TestMissingEngineIsOneClearError(t *testing.T) {
	for _, socket := range []string{"/var/run/docker.sock", fmt.Sprintf("/run/user/%d/docker.sock", os.Getuid())} {
		if _, err := os.Stat(socket); err == nil {
			t.Skipf("Testcontainers would fall back to the engine at %s", socket)
		}
	}
	dir := t.TempDir()
	cmd := child(t, "pestle:dev")
	cmd.Env = []string{childImage + "=pestle:dev", "HOME=" + dir, "XDG_RUNTIME_DIR=" + dir, "GOCOVERDIR=" + dir}
	out, err := cmd.CombinedOutput()
	must(t, err)
	if text := string(out); !strings.HasPrefix(text, "true start a Pestle cluster: no Docker engine answers; start one") || strings.Count(text, "\n") != 1 {
		t.Errorf("the output is %q", text)
	}
}
