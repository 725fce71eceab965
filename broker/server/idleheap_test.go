package server

import (
	"crypto/tls"
	"net"
	"runtime"
	"strings"
	"testing"

	"pestle/broker/nsq"
)

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // pools are emptied in two steps
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// The heap of a connection is what closing it frees, so the broker's caches do not count. The test
// must not run in parallel with others.
func TestHeapOfAnIdleConnectionIsBounded(t *testing.T) {
	const count = 40
	large := strings.Repeat("x", 200_000)
	consume := func(c *layered) {
		c.send("SUB t c\nRDY 1\n")
		c.want(nsq.OK)
		id := c.want("")[10:26] // after the timestamp and the attempts
		c.send("RDY 0\nREQ " + id + " 0\n")
	}
	publish := func(c *layered) {
		c.send(withBody("PUB t", large))
		c.want(nsq.OK)
		c.send("NOP\n") // as after a heartbeat; it ends the stream
	}
	for _, test := range []struct {
		name    string
		secure  bool
		use     func(*layered)
		mostKiB int64
	}{
		{"plain consumer", false, consume, 16},
		{"TLS consumer", true, consume, 24},
		{"plain producer", false, publish, 16},
		{"TLS producer", true, publish, 80}, // package tls keeps its buffer
	} {
		t.Run(test.name, func(t *testing.T) {
			b := startSecure(t, func(*Config) {})
			b.mustPublish(t, "t", large)
			var cfg *tls.Config
			if test.secure {
				cfg = b.ca.ClientConfig()
			}
			goroutines := runtime.NumGoroutine()
			var socks []net.Conn // without the clients' TLS buffers
			for range count {
				c := mustDialLayered(t, b.TCPAddr(), cfg, "")
				test.use(c)
				socks = append(socks, c.sock)
			}
			if b.engine.poller != nil {
				pollUntil(t, "the idle connections have no goroutines", func() bool { return runtime.NumGoroutine() < goroutines+count/2 })
			}
			withConnections := liveHeap()
			for _, sock := range socks {
				sock.Close()
			}
			pollUntil(t, "the connections have ended", func() bool { return b.admission.open.Load() <= 1 }) // one is HTTP
			if each := (withConnections - liveHeap()) / count >> 10; each > test.mostKiB {
				t.Errorf("each connection takes %d KiB, and may take %d", each, test.mostKiB)
			}
		})
	}
}
