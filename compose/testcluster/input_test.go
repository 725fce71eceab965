package testcluster

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/testcontainers/testcontainers-go"
)

// These tests need no engine.

func wantError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("the error lacks %q: %v", part, err)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestBadOptionsAreRefused(t *testing.T) {
	for want, option := range map[string]Option{
		"1, 3 or 5 nodes":     WithNodes(2),
		"must be positive":    WithTimeout(0),
		"sets --node-id":      WithFlags("--log-level=debug", "-node-id", "7"),
		"sets --http-address": WithFlags("--http-address=:80"),
	} {
		_, err := newSettings([]testcontainers.ContainerCustomizer{option})
		wantError(t, err, want)
	}
}

func TestEveryBrokerGetsTheWholeFile(t *testing.T) {
	s, err := newSettings([]testcontainers.ContainerCustomizer{
		testcontainers.WithFiles(testcontainers.ContainerFile{Reader: strings.NewReader("content"), ContainerFilePath: "/file"}),
	})
	must(t, err)
	for broker := 1; broker <= 2; broker++ {
		var req testcontainers.GenericContainerRequest
		for _, opt := range s.container {
			must(t, opt.Customize(&req))
		}
		if got, _ := io.ReadAll(req.Files[0].Reader); string(got) != "content" {
			t.Errorf("broker %d gets %q", broker, got)
		}
	}
}

func TestUnfitProgramsAreRefused(t *testing.T) {
	own, err := os.Executable()
	must(t, err)
	script := t.TempDir() + "/script"
	must(t, os.WriteFile(script, []byte("#!/bin/sh\n"), 0o700))
	for program, want := range map[string]string{
		script + "-missing": "find the pestle program",
		script:              "is not the pestle program",
		own:                 "the containers need the pestle program",
	} {
		_, err := imageFiles(t.Context(), program, runtime.GOARCH)
		wantError(t, err, want, "go build ./cmd/pestle")
	}
}

func TestImpossiblePartitionsAreRefused(t *testing.T) {
	c := &Cluster{}
	one, two, foreign := &Node{cluster: c, id: 1}, &Node{cluster: c, id: 2}, &Node{cluster: &Cluster{}, id: 2}
	for _, test := range []struct {
		a, b []*Node
		want string
	}{
		{[]*Node{one}, nil, "each side needs at least one node"},
		{[]*Node{one, two}, []*Node{two}, "node 2 is named twice"},
		{[]*Node{one}, []*Node{foreign}, "another cluster"},
		{[]*Node{one}, []*Node{nil}, "nil"},
	} {
		_, err := c.Partition(t.Context(), test.a, test.b)
		wantError(t, err, test.want)
	}
	c.nodes = []*Node{one}
	_, err := c.Isolate(t.Context(), one)
	wantError(t, err, "no other node")
}

func TestInterruptedWaitSaysWhatWasMissing(t *testing.T) {
	c := &Cluster{settings: settings{timeout: time.Hour}}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	polls := 0
	err := c.poll(ctx, func(ctx context.Context) error {
		if polls++; polls == 1 {
			return errors.New("3 messages are waiting")
		}
		cancel()
		return final{ctx.Err()}
	})
	wantError(t, err, "3 messages are waiting")
	if !errors.Is(err, context.Canceled) {
		t.Errorf("the error does not wrap the context's: %v", err)
	}
}

func TestProgramsDoNotLinkTestcontainers(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "pestle/cmd/pestle", "pestle/cmd/pestled").Output()
	must(t, err)
	for path := range strings.Lines(string(out)) {
		if strings.Contains(path, "testcontainers") || strings.HasPrefix(path, "github.com/moby/moby/") {
			t.Fatalf("pestle or pestled links %sonly tests may import pestle/compose/testcluster", path)
		}
	}
}
