package server

import (
	"io"
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"pestle/broker/nsq"
)

func TestConnectionLimitLeavesAReserve(t *testing.T) {
	for _, c := range []struct {
		configured  int
		descriptors uint64
		want        int // 0 for an error
	}{
		{0, 1024, 928}, {0, 64, minConnections}, {0, math.MaxUint64, maxConnections},
		{928, 1024, 928}, {1, 1024, 1}, {929, 1024, 0}, {-1, 1024, 0},
	} {
		if got, err := connectionLimit(c.configured, c.descriptors); got != c.want || (err != nil) != (c.want == 0) {
			t.Errorf("%+v: got %d, %v", c, got, err)
		}
	}
}

func TestClientsAboveTheConnectionLimitAreRefused(t *testing.T) {
	cfg := testConfig(openDir(t, t.TempDir()))
	cfg.MaxConnections = 2
	b := start(t, cfg)
	first := dial(t, b.TCPAddr().String(), nsq.ClientConfig{})
	second := dial(t, b.TCPAddr().String(), nsq.ClientConfig{})

	if got, err := io.ReadAll(dialRaw(t, b.TCPAddr())); err != nil || !strings.Contains(string(got), "E_TOO_MANY_CONNECTIONS the broker has reached its limit of 2") {
		t.Errorf("a third TCP client got %q, %v", got, err)
	}
	oldest := dialRaw(t, b.HTTPAddr())
	for range 2 * extraConnections {
		dialRaw(t, b.HTTPAddr())
	}
	if code, body := b.call(t, "POST", "/pub?topic=t", "x"); code != http.StatusServiceUnavailable || !strings.Contains(body, "TOO_MANY_CONNECTIONS") {
		t.Errorf("an HTTP publish got %d %s", code, body)
	}
	if err := oldest.SetDeadline(time.Now().Add(headerTimeout / 2)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(oldest); err != nil {
		t.Errorf("the oldest idle connection above the limit was not closed: %v", err)
	}
	if code, body := b.call(t, "GET", "/ping", ""); code != http.StatusOK {
		t.Errorf("/ping got %d %s", code, body)
	}
	_, page := b.call(t, "GET", "/metrics", "")
	for _, want := range []string{"connection_limit 2", "connection_limit_used 2", `connections_refused_total{protocol="tcp"} 1`, `connections_refused_total{protocol="http"} 1`} {
		if !strings.Contains(page, "\npestle_"+want+"\n") {
			t.Errorf("/metrics lacks %s", want)
		}
	}
	first.Publish("t", []byte("x"))
	first.want(nsq.NoticePublished)

	// Closing a TCP or an HTTP connection frees its slot under the connection limit.
	waitForOne := func() {
		for deadline := time.Now().Add(patience); b.admission.open.Load() != 1; time.Sleep(time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("%d connections are counted, want 1", b.admission.open.Load())
			}
		}
	}
	second.sock.Close()
	waitForOne()
	b.mustPublish(t, "t", "x")
	http.DefaultClient.CloseIdleConnections()
	waitForOne()
}
