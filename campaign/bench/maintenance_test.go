package bench

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"syscall"
	"testing"
	"time"

	"pestle/internal/brokerapi"
)

const (
	largeMessage   = 16 << 10 // bytes
	busyShare      = 0.7      // of the cluster's highest rate
	maintainWithin = time.Minute
)

// BenchmarkMaintenance publishes large messages to a topic with retention, at 70 % of the highest rate
// of three brokers. Meanwhile it restarts each broker in turn, and then replaces one. It reports the
// times and the publish latency.
//
//	go test -run - -bench Maintenance -benchtime 1x -v ./campaign/bench -observe 4s
func BenchmarkMaintenance(b *testing.B) {
	c := newFixture(b, 3)
	leader := c.createTopic("t")
	_, err := plain.at(c.brokers[leader].HTTP).Do(b.Context(), brokerapi.Request{
		Method: http.MethodPost, Path: "/topic/retention", Query: url.Values{"topic": {"t"}}, Body: []byte(`{"max_bytes": "256MiB", "keep_unfinished": false}`),
	})
	c.check(err)
	c.highestRate(leader) // fills the topic, so that journal files are recycled from now on
	rates := []float64{c.highestRate(leader), c.highestRate(leader), c.highestRate(leader)}
	slices.Sort(rates)
	b.Logf("highest rates: %.0f messages/s", rates)
	busy := Load{Rate: int(busyShare * rates[1]), Size: largeMessage, Connections: 4}
	b.ReportMetric(float64(busy.Rate), "in/s")
	c.during(leader, busy, "before", func() { time.Sleep(*observeFor) })

	first, second := (leader+1)%3, (leader+2)%3
	before := c.status(leader)
	began := time.Now()
	c.during(leader, busy, "followers", func() {
		c.restart(first)
		c.restart(second)
	})
	c.during(first, busy, "leader", func() { c.restart(leader) })
	b.ReportMetric(time.Since(began).Seconds(), "s-rolling-restart")
	c.settle(before, leader)

	c.during(leader, busy, "replaced", func() {
		c.kill(first)
		began := time.Now()
		c.replace(leader, first)
		c.await("the replacement", func() bool { return len(c.status(leader).Removed) > 0 })
		c.awaitProbe(3, "/readyz")
		b.ReportMetric(time.Since(began).Seconds(), "s-replacement")
	})
}

// highestRate returns the messages per second that a broker acknowledges to pipelining producers.
func (f *fixture) highestRate(broker int) float64 {
	dial := func(_ context.Context, address string) (io.ReadWriteCloser, error) {
		sock, err := net.Dial("tcp", address)
		if err == nil {
			_, err = io.WriteString(sock, "  V2")
		}
		return sock, err
	}
	l := &closedLoop{Workload: Workload{Producers: 4, Window: 256}, topic: "t", size: largeMessage}
	defer l.close()
	f.check(l.connect(f.Context(), dial, []string{f.brokers[broker].TCP}))
	took, _, err := l.run(f.Context(), *observeFor)
	f.check(err)
	return float64(l.completed()) / took.Seconds()
}

// restart stops a broker as soon as that is safe, starts it after a while, and waits until it is ready.
func (f *fixture) restart(broker int) {
	f.awaitProbe(broker, "/can-stop")
	f.check(f.nodes[broker].cmd.Process.Signal(syscall.SIGTERM))
	<-f.nodes[broker].over
	time.Sleep(*observeFor)
	began := time.Now()
	f.start(broker)
	f.awaitProbe(broker, "/readyz")
	f.Logf("broker %d is ready %.1f s after its start", broker+1, time.Since(began).Seconds())
}

func (f *fixture) awaitProbe(broker int, path string) {
	f.await(path, func() bool { return plain.at(f.brokers[broker].HTTP).Get(f.Context(), path, nil, nil) == nil })
}

func (f *fixture) await(what string, done func() bool) {
	for end := time.Now().Add(maintainWithin); !done(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			f.Fatalf("%s has not succeeded within %v", what, maintainWithin)
		}
	}
}
