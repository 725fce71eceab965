package systems_test

import (
	"bytes"
	"context"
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

// BenchmarkBesideNATS and BenchmarkBesideRedis compare Pestle's broker with another broker
// that also syncs before it acknowledges. The clients batch their writes as much as they
// can.
//
//	go test -run - -bench BesideNATS -benchtime 5x -timeout 1h ./systems
//	go test -run - -bench BesideRedis -benchtime 5x -timeout 1h ./systems
func BenchmarkBesideNATS(b *testing.B) {
	beside(b, 3, side{"nats", map[string]string{"sync_interval": "always", "storage": "file", "replicas": "all"}, openNATS})
}

func BenchmarkBesideRedis(b *testing.B) {
	beside(b, 1, side{"redis", map[string]string{"appendonly": "yes", "appendfsync": "always"}, openRedis})
}

// side is one of the two systems that a benchmark compares.
type side struct {
	kind     string
	settings map[string]string
	open     func(address string) (peer, error)
}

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
	loadFor = 3 * time.Second
	warmFor = 500 * time.Millisecond
)

// figures holds the results of one load.
type figures struct {
	rate float64 // messages acknowledged or finished per second
	cpu  float64 // server CPU time per message, in µs
}

// beside measures Pestle's broker and another system alternately for b.N rounds. It reports
// the medians and the ratio of Pestle's to the other's.
func beside(b *testing.B, nodes int, other side) {
	program := filepath.Join(b.TempDir(), "pestle")
	if out, err := exec.Command("go", "build", "-o", program, "pestle/cmd/pestle").CombinedOutput(); err != nil {
		b.Fatalf("build it: %v\n%s", err, out)
	}
	sides := []side{{"pestle", nil, openPestle}, other}
	found := map[string][]figures{}
	series := [][]load{loads}
	if nodes > 1 {
		series = append(series, followerLoads)
	}
	for b.Loop() {
		for _, s := range sides {
			for _, list := range series {
				for name, f := range measure(b, s, nodes, program, list) {
					found[s.kind+" "+name] = append(found[s.kind+" "+name], f)
				}
			}
		}
	}
	for _, l := range slices.Concat(series...) {
		var rate, cpu []float64
		line := l.name
		for _, s := range sides {
			all := found[s.kind+" "+l.name]
			rate = append(rate, median(all, func(f figures) float64 { return f.rate }))
			cpu = append(cpu, median(all, func(f figures) float64 { return f.cpu }))
			line += fmt.Sprintf("; %s %.0f/s with %.1f µs of processor each, rounds %.0f", s.kind, rate[len(rate)-1], cpu[len(cpu)-1], all)
		}
		b.Log(line)
		b.ReportMetric(rate[0]/rate[1], l.name+"-rate")
		b.ReportMetric(cpu[0]/cpu[1], l.name+"-cpu")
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

// measure starts a system and runs each load against its leader.
func measure(b *testing.B, s side, nodes int, program string, loads []load) map[string]figures {
	system, err := catalog.Open(target.Target{Kind: s.kind, Nodes: nodes, Settings: s.settings}.Complete())
	if err != nil {
		b.Fatal(err)
	}
	dir := b.TempDir()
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
	ctx, cancel := context.WithTimeout(b.Context(), 5*time.Minute)
	defer cancel()
	if err := system.Prepare(ctx, at); err != nil {
		b.Fatal(err)
	}
	var pids []int
	for _, n := range at.Nodes {
		command, err := system.Command(n, at)
		if err != nil {
			b.Fatal(err)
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
	leader := lead(ctx, b, system, at.Nodes)
	found := map[string]figures{}
	for _, l := range loads {
		before, began := cpuTime(b, pids), time.Now()
		consumeAt := leader
		if l.atFollower {
			consumeAt = at.Nodes[slices.IndexFunc(at.Nodes, func(n systems.Node) bool { return n.TCP != leader })].TCP
		}
		done := run(b, l, s, leader, consumeAt)
		rate := float64(done) / time.Since(began).Seconds()
		found[l.name] = figures{rate, (cpuTime(b, pids) - before).Seconds() * 1e6 / float64(done)}
	}
	return found
}

// lead waits until all nodes are ready, creates the topic, and returns the topic's leader.
func lead(ctx context.Context, b *testing.B, system systems.System, nodes []systems.Node) string {
	for _, n := range nodes {
		for {
			if ready, _ := system.Ready(ctx, n); ready {
				break
			}
			pause(ctx, b, "it is not ready")
		}
	}
	for _, channel := range []string{"", "ch"} {
		for system.Create(ctx, nodes[0], "t", channel) != nil {
			pause(ctx, b, "the topic cannot be made")
		}
	}
	for {
		name := system.Survey(ctx, nodes, "t").Leader
		for _, n := range nodes {
			if n.Name == name || len(nodes) == 1 {
				return n.TCP
			}
		}
		pause(ctx, b, "nobody leads")
	}
}

func pause(ctx context.Context, b *testing.B, why string) {
	select {
	case <-time.After(50 * time.Millisecond):
	case <-ctx.Done():
		b.Fatal(why)
	}
}

// run applies a load to a broker and returns the number of messages acknowledged or, if the
// load has consumers, finished.
func run(b *testing.B, l load, s side, publishAt, consumeAt string) int64 {
	var sent, taken atomic.Int64
	var wait sync.WaitGroup
	over := time.Now().Add(loadFor)
	open := func(address string) peer {
		p, err := s.open(address)
		if err != nil {
			b.Fatal(err)
		}
		return p
	}
	for range l.producers {
		p := open(publishAt)
		wait.Go(func() {
			defer p.close()
			for waiting := 0; time.Now().Before(over); {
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
				sent.Add(int64(n))
			}
		})
	}
	for range l.takes {
		p := open(consumeAt)
		stop := time.AfterFunc(time.Until(over), p.close) // unblocks a consumer that is waiting for messages
		wait.Go(func() {
			defer stop.Stop()
			for {
				n, err := p.take()
				if time.Now().After(over) {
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
