package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/broker/server"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
)

// serveIn runs a broker on the data directory path. stop shuts it down gracefully.
func serveIn(t *testing.T, path string) (address string, stop func(), err error) {
	dir, err := datadir.OpenDir(path)
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.Open(server.Config{
		Core: step.Config{FileSize: 64 << 10}, TCPAddress: "127.0.0.1:0", HTTPAddress: "127.0.0.1:0",
		FS: dir, Clock: server.SystemClock(), Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	over := make(chan error, 1)
	go func() { over <- s.Run(ctx) }()
	select {
	case <-s.Ready():
	case err := <-over:
		cancel()
		return "", nil, err
	}
	return s.HTTPAddr().String(), func() {
		cancel()
		if err := <-over; err != nil {
			t.Error(err)
		}
	}, nil
}

func run(t *testing.T, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	cmd := brokerCommand()
	cmd.SetArgs(args)
	cmd.SetOut(&out)
	if err := cmd.Execute(); err != nil {
		t.Fatalf("pestle broker %v: %v", args, err)
	}
	return out.String()
}

// A broker that refuses to start on a damaged journal suggests `pestle broker salvage`,
// which recovers every undamaged message.
func TestSalvageBringsBackWhatIsLeft(t *testing.T) {
	old, fresh := t.TempDir(), t.TempDir()
	to, stop, err := serveIn(t, old)
	if err != nil {
		t.Fatal(err)
	}
	if err := salvagePost(to, "/topic/create", map[string][]string{"topic": {"orders"}}, nil); err != nil {
		t.Fatal(err)
	}
	if err := salvagePost(to, "/channel/create", map[string][]string{"topic": {"orders"}, "channel": {"bill"}}, nil); err != nil {
		t.Fatal(err)
	}
	for i := range 20 {
		if err := salvagePost(to, "/pub", map[string][]string{"topic": {"orders"}}, fmt.Appendf(nil, "order %d.", i)); err != nil {
			t.Fatal(err)
		}
	}
	stop()
	name := filepath.Join(old, "journal-0000000000000001.log")
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	data[bytes.Index(data, []byte("order 7."))] ^= 1
	if err := os.WriteFile(name, data, 0o644); err != nil {
		t.Fatal(err)
	}
	if _, _, err := serveIn(t, old); err == nil || !strings.Contains(err.Error(), "pestle broker salvage") {
		t.Fatalf("the start on a damaged journal: %v", err)
	}
	if out := run(t, "salvage", old); !strings.Contains(out, "topic orders, channels [bill]: 19 of 19 messages can be read") {
		t.Errorf("salvage says:\n%s", out)
	}

	const counts = `"topics":[{"name":"orders","channels":["bill"],"messages":19,"recovered":19}],"published":false}`
	if _, out := executeLine(t, "broker", "salvage", old, "--json"); !strings.HasSuffix(out, counts+"\n") {
		t.Errorf("salvage --json prints:\n%s", out)
	}

	to, stop, err = serveIn(t, fresh)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	if out := run(t, "salvage", old, "--to", to); !strings.Contains(out, "19 of 19 messages were published") {
		t.Errorf("salvage says:\n%s", out)
	}
	resp, err := http.Get("http://" + to + "/log?topic=orders&count=64&format=text")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	all, _ := io.ReadAll(resp.Body)
	for i := range 20 {
		if is := strings.Contains(string(all), fmt.Sprintf("order %d.", i)); is != (i != 7) {
			t.Errorf("order %d is there: %t", i, is)
		}
	}
}
