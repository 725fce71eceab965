package bench

import (
	"cmp"
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"pestle/broker/nsq"
	"pestle/broker/server"
	"pestle/internal/brokerapi"
)

const (
	messageSize = 200   // bytes
	together    = 2_000 // messages per batch
)

var (
	observeFor   = flag.Duration("observe", time.Minute, "duration of each measurement of latency, and of a follower's downtime")
	builtProgram = flag.String("program", "", "absolute path of the pestle binary to measure (default: build this tree)")
)

// BenchmarkBacklog measures how a backlog affects a single broker process: its memory,
// restart time, publish latency and the time to drain the backlog in order.
//
//	go test -run - -bench Backlog -benchtime 10000000x -timeout 1h ./campaign/bench
func BenchmarkBacklog(b *testing.B) {
	if b.N == 1 {
		return // skip the testing package's initial trial run
	}
	c := newFixture(b, 1)
	c.createTopic("t")
	empty, _ := c.resident(0)
	b.ReportMetric(empty, "MiB-empty")
	b.ReportMetric(c.fill(0), "in/s")
	waiting, most := c.resident(0)
	b.ReportMetric(waiting, "MiB-waiting")
	b.ReportMetric(most, "MiB-most")
	c.besideEmpty()
	for range 3 {
		c.kill(0)
		took := c.start(0)
		now, most := c.resident(0)
		b.Logf("first ack %v after the start; %.0f MiB, at most %.0f", took, now, most)
	}
	b.ReportMetric(c.drain(), "drained/s")
}

// BenchmarkReplacement publishes 1,000 messages per second to three brokers that have a
// backlog. It kills a follower for a while, then replaces it with an empty node. It
// reports each catch-up time and the publish latency meanwhile.
//
//	go test -run - -bench Replacement -benchtime 10000000x -timeout 1h ./campaign/bench
func BenchmarkReplacement(b *testing.B) {
	if b.N == 1 {
		return // skip the testing package's initial trial run
	}
	c := newFixture(b, 3)
	leader := c.createTopic("t")
	c.fill(leader)
	for i := range c.nodes {
		now, most := c.resident(i)
		b.Logf("broker %d: %.0f MiB, at most %.0f", i+1, now, most)
	}
	busy := Load{Rate: 1000, Size: messageSize, Connections: 20}
	time.Sleep(*observeFor / 3) // let the disk finish writing the backlog
	c.during(leader, busy, "before", func() { time.Sleep(*observeFor) })

	lost := (leader + 1) % 3
	before := c.status(leader)
	c.during(leader, busy, "killed", func() {
		c.kill(lost)
		time.Sleep(*observeFor)
		began := time.Now()
		c.start(lost)
		c.awaitCatchUp(leader, lost+1)
		b.ReportMetric(time.Since(began).Seconds(), "s-killed-until-level")
	})
	c.elections(before, c.status(leader), lost+1)
	c.settle(before, leader)

	before = c.status(leader)
	c.during(leader, busy, "replaced", func() {
		c.kill(lost)
		began := time.Now()
		c.replace(leader, lost)
		c.awaitCatchUp(leader, 4)
		b.ReportMetric(time.Since(began).Seconds(), "s-replaced-until-level")
	})
	c.elections(before, c.status(leader), lost+1)
}

// BenchmarkDeferred measures the cost of deferred messages spread over 500 channels, and
// how much they delay other messages. Run it with -benchtime 2x for a baseline.
//
//	go test -run - -bench Deferred -benchtime 1000000x -timeout 1h ./campaign/bench
func BenchmarkDeferred(b *testing.B) {
	if b.N == 1 {
		return // skip the testing package's initial trial run
	}
	const topics = 500
	c := newFixture(b, 1)
	l := c.connect(0)
	for i := range topics {
		topic := fmt.Sprintf("deferred%d", i)
		c.createTopic(topic)
		for range b.N / topics {
			l.session.DeferredPublish(topic, (50 * time.Minute).Milliseconds(), make([]byte, messageSize))
		}
		l.await(nsq.NoticePublished, b.N/topics)
	}
	now, most := c.resident(0)
	b.ReportMetric(now, "MiB")
	b.ReportMetric(most, "MiB-most")

	c.createTopic("t")
	in := c.connect(0)
	in.session.Subscribe("t", "ch")
	in.await(nsq.NoticeSubscribed, 1)
	in.session.Ready(100)
	late := newHistogram()
	for range *observeFor / (100 * time.Millisecond) {
		due := time.Now().Add(100 * time.Millisecond)
		l.session.DeferredPublish("t", 100, make([]byte, messageSize))
		l.await(nsq.NoticePublished, 1)
		in.session.Finish(in.await(nsq.NoticeDelivered, 1).ID)
		record(late, time.Since(due))
	}
	b.ReportMetric(float64(late.ValueAtPercentile(50))/1e6, "ms-late-p50")
	b.ReportMetric(float64(late.ValueAtPercentile(99))/1e6, "ms-late-p99")
}

// fixture runs brokers built from this source tree. Any error fails the benchmark.
type fixture struct {
	*testing.B
	*cluster
	program, dir string
}

func newFixture(b *testing.B, brokers int) *fixture {
	f := &fixture{B: b, dir: b.TempDir(), program: *builtProgram}
	if f.program == "" {
		f.program = filepath.Join(f.dir, "pestle")
		if out, err := exec.Command("go", "build", "-o", f.program, "pestle/cmd/pestle").CombinedOutput(); err != nil {
			b.Fatalf("build it: %v\n%s", err, out)
		}
	}
	var err error
	f.cluster, err = startCluster(b.Context(), f.program, f.dir, brokers, false)
	f.check(err)
	b.Cleanup(func() {
		for i := range f.nodes {
			f.kill(i) // no graceful stop: the data is discarded
		}
	})
	return f
}

func (f *fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// createTopic creates a topic with one channel and returns the index of its leader.
func (f *fixture) createTopic(topic string) int {
	leader, err := plain.leaderOf(f.Context(), f.brokers, topic)
	f.check(err)
	f.check(plain.at(f.brokers[leader].HTTP).Post(f.Context(), "/channel/create", url.Values{"topic": {topic}, "channel": {"ch"}}, nil))
	return leader
}

// fill publishes b.N numbered messages and returns the rate in messages per second.
func (f *fixture) fill(broker int) float64 {
	began, l := time.Now(), f.connect(broker)
	const ahead = 4
	sent, open := 0, 0
	for sent < f.N || open > 0 {
		for ; open < ahead && sent < f.N; open++ {
			bodies := make([][]byte, min(together, f.N-sent))
			for i := range bodies {
				bodies[i] = binary.BigEndian.AppendUint64(make([]byte, 0, messageSize), uint64(sent+i))[:messageSize]
			}
			l.session.MultiPublish("t", bodies)
			sent += len(bodies)
		}
		l.await(nsq.NoticePublished, 1)
		open--
	}
	return float64(f.N) / time.Since(began).Seconds()
}

// drain consumes the messages published by fill, checks their order, and returns the rate
// in messages per second.
func (f *fixture) drain() float64 {
	began, l := time.Now(), f.connect(0)
	l.session.Subscribe("t", "ch")
	l.await(nsq.NoticeSubscribed, 1)
	l.session.Ready(2500)
	for want := uint64(0); want < uint64(f.N); {
		message := l.await(nsq.NoticeDelivered, 1)
		number := binary.BigEndian.Uint64(message.Body)
		if number == want {
			want++
		} else if number > 0 { // unnumbered messages come from the background load
			f.Fatalf("message %d came where %d is due", number, want)
		}
		l.session.Finish(message.ID)
	}
	return float64(f.N) / time.Since(began).Seconds()
}

// during sends load while work runs, and reports the publish latency.
func (f *fixture) during(broker int, load Load, name string, work func()) {
	ctx, cancel := context.WithCancel(f.Context())
	load.For = time.Hour
	done := make(chan outcome)
	go func() {
		out, _ := send(ctx, f.brokers[broker].TCP, "t", load) // always ends with a cancellation error
		done <- out
	}()
	work()
	cancel()
	f.report(name, <-done)
}

func (f *fixture) report(name string, out outcome) {
	took := latencyOf(out.answers)
	f.ReportMetric(float64(took.P50)/1e6, "ms-p50-"+name)
	f.ReportMetric(float64(took.P99)/1e6, "ms-p99-"+name)
	f.Logf("%s: %d publishes, p50 %v, p99 %v, p99.9 %v, longest %v; %d failed %s", name, took.Count, took.P50, took.P99, took.P999, took.Max, out.failed, out.why)
}

// besideEmpty compares publish latency with that of an empty broker. It alternates between
// the two every second, because the disk's worst sync latency varies from minute to minute.
func (f *fixture) besideEmpty() {
	n, err := startNode(f.program, []string{
		"broker", "--tcp-address=" + address(1, 4150), "--http-address=" + address(1, 4151), "--data-path=" + f.TempDir(), "--die-with-stdin",
	})
	f.check(err)
	empty := &fixture{B: f.B, cluster: &cluster{nodes: []*node{n}, brokers: []Broker{{TCP: address(1, 4150), HTTP: address(1, 4151)}}}}
	defer empty.kill(0)
	f.check(empty.ready(f.Context()))
	empty.createTopic("t")
	took := []*hdrhistogram.Histogram{newHistogram(), newHistogram()}
	for round := range 2 * int(observeFor.Seconds()) {
		broker := round % 2
		out, err := send(f.Context(), address(broker, 4150), "t", Load{Rate: 200, Size: messageSize, Connections: 1, For: time.Second})
		f.check(err)
		if out.failed > 0 {
			f.Fatal(out.why)
		}
		took[broker].Merge(out.answers)
	}
	f.report("waiting", outcome{answers: took[0]})
	f.report("empty", outcome{answers: took[1]})
}

func (f *fixture) kill(broker int) {
	_ = f.nodes[broker].cmd.Process.Kill()
	<-f.nodes[broker].over
}

// start restarts a killed broker. It returns the time until the broker acknowledged a
// message or, in a cluster, until it was ready.
func (f *fixture) start(broker int) time.Duration {
	began := time.Now()
	n, err := startNode(f.program, f.nodes[broker].cmd.Args[1:])
	f.check(err)
	f.nodes[broker] = n
	if len(f.nodes) > 1 {
		f.check(f.ready(f.Context()))
		return time.Since(began)
	}
	for {
		if sock, err := net.Dial("tcp", f.brokers[broker].TCP); err == nil {
			sock.Close()
			break
		}
		time.Sleep(time.Millisecond)
	}
	l := f.connect(broker)
	l.session.Publish("t", make([]byte, messageSize))
	l.await(nsq.NoticePublished, 1)
	return time.Since(began)
}

// resident returns a broker's current and peak resident memory in MiB, after a pause that
// lets it release memory.
func (f *fixture) resident(broker int) (now, most float64) {
	time.Sleep(3 * time.Second)
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", f.nodes[broker].cmd.Process.Pid))
	f.check(err)
	for line := range strings.Lines(string(text)) {
		var kib float64
		if _, err := fmt.Sscanf(line, "VmRSS: %f kB", &kib); err == nil {
			now = kib / 1024
		}
		if _, err := fmt.Sscanf(line, "VmHWM: %f kB", &kib); err == nil {
			most = kib / 1024
		}
	}
	return now, most
}

func (f *fixture) status(broker int) brokerapi.ClusterStatus {
	status, err := plain.at(f.brokers[broker].HTTP).Cluster(f.Context())
	f.check(err)
	return status
}

// replace replaces the broker at index lost with an empty broker 4.
func (f *fixture) replace(leader, lost int) {
	var others []string
	for i := range 3 {
		if i != lost {
			others = append(others, fmt.Sprintf("%d=%s", i+1, address(i, 4152)))
		}
	}
	data := filepath.Join(f.dir, "node-4")
	f.check(os.Mkdir(data, 0o755))
	n, err := startNode(f.program, []string{
		"broker", "--node-id=4", "--join", "--cluster=" + strings.Join(others, ","), "--peer-address=" + address(3, 4152),
		"--tcp-address=" + address(3, 4150), "--http-address=" + address(3, 4151), "--data-path=" + data, "--die-with-stdin",
	})
	f.check(err)
	f.nodes = append(f.nodes, n)
	f.brokers = append(f.brokers, Broker{TCP: address(3, 4150), HTTP: address(3, 4151)})
	query := url.Values{"node": {fmt.Sprint(lost + 1)}, "new": {"4"}, "address": {address(3, 4152)}}
	f.check(plain.at(f.brokers[leader].HTTP).Post(f.Context(), "/cluster/replace", query, nil))
}

// awaitCatchUp waits until a node is a voter in every group and has caught up with the commit
// index. It polls rarely, to avoid adding load.
func (f *fixture) awaitCatchUp(leader, node int) {
	reached := map[uint32]uint64{}
	for done := false; !done; time.Sleep(250 * time.Millisecond) {
		done = true
		for group := range f.status(leader).Groups {
			done = f.caughtUp(uint64(node), uint32(group), reached) && done
		}
	}
}

// caughtUp asks a Raft group's leader whether the node has caught up. The reached map holds
// each group's commit index at the previous poll.
func (f *fixture) caughtUp(node uint64, group uint32, reached map[uint32]uint64) bool {
	for i, n := range f.nodes {
		select {
		case <-n.over:
			continue
		default:
		}
		groups := f.status(i).Groups
		if int(group) >= len(groups) {
			continue // this broker has only just joined
		}
		if g := groups[group]; g.Role == "leader" {
			before := cmp.Or(reached[group], g.Commit)
			reached[group] = g.Commit
			for _, p := range g.Peers {
				if p.Node == node {
					return !p.Learner && p.Match >= before
				}
			}
			return i+1 == int(node)
		}
	}
	return false
}

// settle waits until every Raft group again has the leader that it had in the earlier
// status.
func (f *fixture) settle(before server.ClusterStatus, broker int) {
	lead := func(a, b server.GroupStatus) bool { return a.Lead == b.Lead }
	for !slices.EqualFunc(before.Groups, f.status(broker).Groups, lead) {
		time.Sleep(100 * time.Millisecond)
	}
}

// elections fails the benchmark if a Raft group held an election although the killed node
// was not its leader.
func (f *fixture) elections(before, after server.ClusterStatus, lost int) {
	for i, g := range before.Groups {
		if now := after.Groups[i]; now.Term != g.Term {
			f.Logf("group %s: node %d leads in place of node %d", g.Name(), now.Lead, g.Lead)
			if g.Lead != uint64(lost) {
				f.Errorf("group %s did not lose its leader, and elected one", g.Name())
			}
		}
	}
}

// syncClient is a synchronous client connection.
type syncClient struct {
	*testing.B
	sock    net.Conn
	session *nsq.Client
	block   []byte
}

func (f *fixture) connect(broker int) *syncClient {
	sock, err := net.Dial("tcp", f.brokers[broker].TCP)
	f.check(err)
	f.Cleanup(func() { sock.Close() })
	return &syncClient{f.B, sock, nsq.NewClient(nsq.ClientConfig{ClientID: "bench", HeartbeatMS: 30_000}), make([]byte, 256<<10)}
}

// await reads until the NSQ client has reported count events of the given kind, and returns
// the last one. It flushes pending output before each read.
func (t *syncClient) await(kind nsq.NoticeKind, count int) (notice nsq.Notice) {
	for count > 0 {
		next, more := t.session.Next()
		switch {
		case more && next.Kind == kind:
			count, notice = count-1, next
		case more && next.Kind == nsq.NoticeIdentified:
		case more:
			t.Fatalf("unexpected: %+v", next)
		default:
			if out := t.session.TakeOutput(); len(out) > 0 {
				if _, err := t.sock.Write(out); err != nil {
					t.Fatal(err)
				}
			}
			n, err := t.sock.Read(t.block)
			if err != nil {
				t.Fatal(err)
			}
			t.session.Feed(t.block[:n])
		}
	}
	return notice
}
