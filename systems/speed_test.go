package systems_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"pestle/internal/platform"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// These benchmarks compare Pestle's broker with other brokers that are configured to sync every
// message. The clients batch their writes as much as they can. Each iteration is one round, in
// which the systems take turns.
//
//	go test -run - -bench BesideNATS -benchtime 5x -timeout 1h ./systems
//	go test -run - -bench BesideAll -benchtime 5x -timeout 2h ./systems
func BenchmarkBesideNATS(b *testing.B)  { beside(b, 3, []int{smallMessage}, natsSide) }
func BenchmarkBesideRedis(b *testing.B) { beside(b, 1, []int{smallMessage}, redisSide) }

// BenchmarkBesideKafka alternates between two clusters that keep running, with large pipelined messages.
func BenchmarkBesideKafka(b *testing.B) {
	program, found, pipelined := pestleProgram(b), results{}, loads[len(loads)-1:]
	withServers(b, kafkaSide, 3, program, func(kafka servers) {
		kafka.warmUp(b)
		withServers(b, pestleSide, 3, program, func(ours servers) {
			for b.Loop() {
				kafka.measure(b, largeMessage, pipelined, found)
				ours.measure(b, largeMessage, pipelined, found)
			}
		})
	})
	found.report(b, largeMessage, []side{pestleSide, kafkaSide})
}

func BenchmarkBesideAll(b *testing.B) {
	sizes := []int{smallMessage, largeMessage}
	b.Run("three-nodes", func(b *testing.B) { beside(b, 3, sizes, natsSide, kafkaSide) })
	b.Run("one-node", func(b *testing.B) { beside(b, 1, sizes, redisSide, nsqSide) })
}

const smallMessage, largeMessage = 200, 16 << 10 // bytes

var (
	loadFor      = flag.Duration("load-for", 3*time.Second, "duration of each load in a round")
	warmUpFor    = flag.Duration("warm-up", 2*time.Minute, "how long a JVM runs the loads before it is measured")
	builtProgram = flag.String("program", "", "absolute path of the pestle binary to measure (default: build this tree)")
)

// side is one of the systems that a benchmark compares.
type side struct {
	kind     string
	settings map[string]string
	flags    []string
	open     func(address string, payload []byte) (peer, error)
	secure   func(n systems.Node, args []string) ([]string, error) // changes a server's command; may be nil
	create   func(context.Context, systems.Node) error             // creates the topic in place of the adapter; may be nil

	jvm         bool // it needs a warm-up, and other JVM flags than the harness uses
	oneConsumer bool // a partition is read by only one consumer, which always connects to the leader
}

var (
	pestleSide = side{kind: "pestle", open: openNSQ}
	nsqSide    = side{kind: "nsq", flags: []string{"--mem-queue-size=0", "--sync-every=1"}, open: openNSQ}
	natsSide   = side{kind: "nats", settings: map[string]string{"sync_interval": "always", "storage": "file", "replicas": "all"}, open: openNATS}
	redisSide  = side{kind: "redis", settings: map[string]string{"appendonly": "yes", "appendfsync": "always"}, open: openRedis}
	kafkaSide  = side{
		kind: "kafka", settings: map[string]string{"partitions": "1"}, flags: []string{"--override=log.flush.interval.messages=1"},
		open: openKafka, jvm: true, oneConsumer: true,
	}
)

// peer is a benchmark client's connection. It uses topic "t" and channel "ch".
type peer interface {
	send(messages int) error // publishes messages, in a single write if the client can
	acked() (int, error)     // waits for acks and returns their number
	take() (int, error)      // waits for messages, finishes them and returns their number
	close()
}

// load is a benchmark workload: a number of producers, the number of unacknowledged
// publishes that each keeps (window), and a number of consumers (takes).
type load struct {
	name                     string
	producers, window, takes int
	atFollower               bool // the consumers connect to a node that does not lead the topic
}

var loads = []load{
	{"end-to-end", 4, 256, 4, false}, // runs first, while the queue is still empty
	{"1-waiting", 1, 1, 0, false},
	{"16-waiting", 16, 1, 0, false},
	{"64-waiting", 64, 1, 0, false},
	{"pipelined", 4, 256, 0, false},
}

// followerLoads need a cluster of their own, because the other loads leave a backlog.
var followerLoads = []load{{"at-follower", 4, 256, 4, true}}

const (
	// maxLargeRounds limits the rounds with large messages, each of which writes gigabytes.
	maxLargeRounds = 3

	// maxLoadBytes ends a load early, which bounds the disk space and memory that it takes.
	maxLoadBytes = 512 << 20
)

// figures holds the results of one load.
type figures struct {
	rate float64 // messages acknowledged or finished per second
	cpu  float64 // server CPU time per message, in µs
}

// cell identifies one figure of a comparison.
type cell struct {
	kind, load string
	size       int
}

// results holds the figures of each round.
type results map[cell][]figures

// beside measures Pestle's broker and the other systems in turn for b.N rounds, each time on new
// servers. A JVM would have to warm up again each time, so its rounds follow on one set of servers.
func beside(b *testing.B, nodes int, sizes []int, others ...side) {
	program, sides, found := pestleProgram(b), append([]side{pestleSide}, others...), results{}
	sizesOf := func(round int) []int {
		return slices.DeleteFunc(slices.Clone(sizes), func(size int) bool { return size == largeMessage && round >= maxLargeRounds })
	}
	for round := 0; b.Loop(); round++ {
		for _, size := range sizesOf(round) {
			for _, s := range sides {
				if s.jvm {
					continue
				}
				fmt.Printf("round %d: %s, %d B\n", round+1, s.kind, size)
				withServers(b, s, nodes, program, func(c servers) { c.measure(b, size, loads, found) })
				if nodes > 1 && size == smallMessage {
					withServers(b, s, nodes, program, func(c servers) { c.measure(b, size, followerLoads, found) })
				}
			}
		}
	}
	for _, s := range sides {
		if s.jvm {
			withServers(b, s, nodes, program, func(c servers) {
				c.warmUp(b)
				for round := range b.N {
					for _, size := range sizesOf(round) {
						c.measure(b, size, loads, found)
					}
				}
			})
		}
	}
	for _, size := range sizes {
		found.report(b, size, sides)
	}
}

func pestleProgram(b *testing.B) string {
	if *builtProgram != "" {
		return *builtProgram
	}
	program := filepath.Join(b.TempDir(), "pestle")
	if out, err := exec.Command("go", "build", "-o", program, "pestle/cmd/pestle").CombinedOutput(); err != nil {
		b.Fatalf("build pestle: %v\n%s", err, out)
	}
	return program
}

// report prints the medians for one size, and reports the ratios of Pestle's to the others'.
func (found results) report(b *testing.B, size int, sides []side) {
	for _, l := range slices.Concat(loads, followerLoads) {
		var ours figures
		for i, s := range sides {
			all := found[cell{s.kind, l.name, size}]
			if len(all) == 0 {
				continue
			}
			m := figures{median(all, func(f figures) float64 { return f.rate }), median(all, func(f figures) float64 { return f.cpu })}
			fmt.Printf("%5d B %-12s %-7s %7.0f/s, %6.1f µs of CPU time each; rounds %.0f\n", size, l.name, s.kind, m.rate, m.cpu, all)
			if i == 0 {
				ours = m
				continue
			}
			name := l.name
			if len(sides) > 2 {
				name += fmt.Sprintf("-%dB-%s", size, s.kind)
			}
			b.ReportMetric(ours.rate/m.rate, name+"-rate")
			b.ReportMetric(ours.cpu/m.cpu, name+"-cpu")
		}
	}
}

func median(all []figures, of func(figures) float64) float64 {
	var values []float64
	for _, f := range all {
		values = append(values, of(f))
	}
	slices.Sort(values)
	return values[len(values)/2]
}

// servers is a running system.
type servers struct {
	side
	pids   []int
	nodes  []systems.Node
	leader func() string // returns the address of the topic's current leader
}

// withServers starts a system, and stops it after use has returned.
func withServers(b *testing.B, s side, nodes int, program string, use func(servers)) {
	system, err := catalog.Open(target.Target{Kind: s.kind, Nodes: nodes, Settings: s.settings, Flags: s.flags}.Complete())
	if err != nil {
		b.Fatal(err)
	}
	dir := b.TempDir()
	defer func() { // the next system must not share the disk with this one's files
		if err := os.RemoveAll(dir); err != nil {
			b.Error(err)
		}
		syscall.Sync()
	}()
	at := systems.Site{Program: program, Dir: dir}
	for i := range nodes {
		n := systems.Node{Name: fmt.Sprint("b", i+1), Number: i + 1}
		n.TCP, n.HTTP, n.Peer = free(b), free(b), free(b)
		n.Call = n.HTTP
		at.Nodes = append(at.Nodes, n)
		if err := os.MkdirAll(at.Data(n), 0o755); err != nil {
			b.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(b.Context(), *warmUpFor+30*time.Minute)
	defer cancel()
	if err := system.Prepare(ctx, at); err != nil {
		b.Fatal(err)
	}
	var pids []int
	for _, n := range at.Nodes {
		command, err := system.Command(n, at)
		if err == nil && s.secure != nil {
			command.Args, err = s.secure(n, command.Args)
		}
		if err != nil {
			b.Fatal(err)
		}
		if s.jvm {
			command.Args = withServerFlags(command.Args)
		}
		server := exec.Command(command.Args[0], command.Args[1:]...)
		server.Env = append(os.Environ(), command.Env...)
		server.SysProcAttr = platform.KillWithParent(&syscall.SysProcAttr{})
		var stderr bytes.Buffer
		server.Stderr = &stderr
		if err := server.Start(); err != nil {
			b.Fatal(err)
		}
		pids = append(pids, server.Process.Pid)
		defer func() {
			_ = server.Process.Kill()
			_ = server.Wait() // an error is expected: the server was killed
			if b.Failed() {
				b.Logf("%s: %.1000s", n.Name, stderr.String())
			}
		}()
	}
	if s.create == nil {
		createTopic(ctx, b, system, at.Nodes)
	}
	for _, n := range at.Nodes {
		for s.create != nil && s.create(ctx, n) != nil {
			pause(ctx, b, "the topic cannot be created")
		}
	}
	use(servers{s, pids, at.Nodes, func() string { return leaderOf(ctx, b, system, at.Nodes) }})
}

// warmUp lets a JVM compile the code that the loads use. It prints the figures of each pass,
// which show whether they have stopped improving.
func (c servers) warmUp(b *testing.B) {
	found := results{}
	for began := time.Now(); time.Since(began) < *warmUpFor; {
		c.measure(b, smallMessage, loads, found)
	}
	for _, l := range loads {
		fmt.Printf("warm-up of %s, %s: %.0f\n", c.kind, l.name, found[cell{c.kind, l.name, smallMessage}])
	}
}

// measure runs each load against the leader, and adds the figures to found.
func (c servers) measure(b *testing.B, size int, loads []load, found results) {
	payload := make([]byte, size)
	_, _ = rand.Read(payload) // never fails; random bytes cannot be compressed
	for _, l := range loads {
		leader := c.leader()
		consumeAt := leader
		if l.atFollower {
			consumeAt = c.nodes[slices.IndexFunc(c.nodes, func(n systems.Node) bool { return n.TCP != leader })].TCP
		}
		producers := connectProducers(b, l, c.side, payload, leader)
		before, began := cpuTime(b, c.pids), time.Now()
		done := run(b, l, c.side, payload, producers, consumeAt)
		rate := float64(done) / time.Since(began).Seconds()
		key := cell{c.kind, l.name, size}
		found[key] = append(found[key], figures{rate, (cpuTime(b, c.pids) - before).Seconds() * 1e6 / float64(done)})
	}
}

// withServerFlags replaces the JVM flags with which the harness favors a fast start by the heap
// size and the compiler that Kafka's own start script uses.
func withServerFlags(args []string) []string {
	args = slices.DeleteFunc(args, func(a string) bool {
		return strings.HasPrefix(a, "-Xm") || strings.HasPrefix(a, "-XX:TieredStopAtLevel") || a == "-XX:+UseSerialGC"
	})
	return slices.Insert(args, 1, "-Xms1g", "-Xmx1g", "-XX:+UseG1GC")
}

// createTopic waits until all nodes are ready, and creates the topic and its channel.
func createTopic(ctx context.Context, b *testing.B, system systems.System, nodes []systems.Node) {
	for _, n := range nodes {
		for {
			if ready, _ := system.Ready(ctx, n); ready {
				break
			}
			pause(ctx, b, "a node is not ready")
		}
	}
	for _, channel := range []string{"", "ch"} {
		for system.Create(ctx, nodes[0], "t", channel) != nil {
			pause(ctx, b, "the topic cannot be created")
		}
	}
}

func leaderOf(ctx context.Context, b *testing.B, system systems.System, nodes []systems.Node) string {
	for {
		name := system.Survey(ctx, nodes, "t").Leader
		for _, n := range nodes {
			if n.Name == name || len(nodes) == 1 {
				return n.TCP
			}
		}
		pause(ctx, b, "the topic has no leader")
	}
}

func pause(ctx context.Context, b *testing.B, why string) {
	select {
	case <-time.After(50 * time.Millisecond):
	case <-ctx.Done():
		b.Fatal(why)
	}
}

func (s side) connect(b *testing.B, address string, payload []byte) peer {
	p, err := s.open(address, payload)
	if err != nil {
		b.Fatal(err)
	}
	return p
}

// connectProducers returns producers that have each published once, so that a client's
// handshakes do not count towards a short load.
func connectProducers(b *testing.B, l load, s side, payload []byte, address string) (list []peer) {
	for range l.producers {
		p := s.connect(b, address, payload)
		if err := p.send(1); err != nil {
			b.Fatalf("%s, %s: first publish: %v", s.kind, l.name, err)
		}
		list = append(list, p)
	}
	for _, p := range list {
		if _, err := p.acked(); err != nil {
			b.Fatalf("%s, %s: first publish: %v", s.kind, l.name, err)
		}
	}
	return list
}

// run applies a load to a broker and returns the number of messages acknowledged or, if the
// load has consumers, finished.
func run(b *testing.B, l load, s side, payload []byte, producers []peer, consumeAt string) int64 {
	var sent, taken atomic.Int64
	var wait sync.WaitGroup
	ctx, end := context.WithTimeout(b.Context(), *loadFor)
	defer end()
	if s.oneConsumer {
		l.takes = min(l.takes, 1)
	}
	for _, p := range producers {
		wait.Go(func() {
			defer p.close()
			for waiting := 0; ctx.Err() == nil; {
				err := p.send(l.window - waiting)
				waiting = l.window
				n := 0
				if err == nil {
					n, err = p.acked()
				}
				if err != nil {
					b.Errorf("%s, %s: publish: %v", s.kind, l.name, err)
					return
				}
				waiting -= n
				if sent.Add(int64(n))*int64(len(payload)) >= maxLoadBytes {
					end()
				}
			}
		})
	}
	for range l.takes {
		p := s.connect(b, consumeAt, payload)
		context.AfterFunc(ctx, p.close) // unblocks a consumer that is waiting for messages
		wait.Go(func() {
			for {
				n, err := p.take()
				if ctx.Err() != nil {
					return
				}
				if err != nil {
					b.Errorf("%s, %s: consume: %v", s.kind, l.name, err)
					return
				}
				taken.Add(int64(n))
			}
		})
	}
	wait.Wait()
	if l.takes > 0 {
		return taken.Load()
	}
	return sent.Load()
}

// cpuTime returns the total CPU time used by the given processes.
func cpuTime(b *testing.B, pids []int) (all time.Duration) {
	for _, pid := range pids {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			b.Fatal(err)
		}
		_, rest, _ := strings.Cut(string(text), ") ") // the process name may contain spaces
		for _, ticks := range strings.Fields(rest)[11:13] {
			n, _ := strconv.Atoi(ticks)
			all += time.Duration(n) * 10 * time.Millisecond
		}
	}
	return all
}

func free(b *testing.B) string {
	for lastPort < 32767 {
		lastPort++
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", lastPort)); err == nil {
			defer l.Close()
			return l.Addr().String()
		}
	}
	b.Fatal("no port is free")
	return ""
}

// lastPort is the last port that free has tried. The ports lie below the range from which the
// kernel assigns them, so that no outgoing connection takes one before a server listens on it.
var lastPort = 24000
