package kafka

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"pestle/internal/testsize"
	"pestle/systems"
	"pestle/systems/target"
)

// patience is the timeout for events that a test expects.
const patience = 2 * time.Minute

// start starts a Kafka cluster of the given size, and returns once the topic "orders"
// exists.
func start(t *testing.T, size int, settings map[string]string, flags ...string) (*System, []systems.Node) {
	t.Helper()
	testsize.Integration(t)
	s := New(target.Target{Kind: "kafka", Nodes: size, Settings: settings, Flags: flags}.Complete())
	if _, err := s.home(); errors.Is(err, systems.ErrMissing) {
		t.Skip(err)
	}
	at := systems.Site{Dir: t.TempDir()}
	for i := 1; i <= size; i++ {
		address := func(port int) string {
			return fmt.Sprintf("127.%d.%d.%d:%d", 128+os.Getpid()>>16&63, os.Getpid()>>8&255, os.Getpid()&255, port+10*i)
		}
		at.Nodes = append(at.Nodes, systems.Node{Name: fmt.Sprintf("broker-%d", i), Number: i, Endpoints: systems.Endpoints{TCP: address(4150), Peer: address(4152)}})
		if err := os.MkdirAll(at.Data(at.Nodes[i-1]), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := s.Prepare(ctx, at); err != nil {
		t.Fatal(err)
	}
	for _, n := range at.Nodes {
		command, err := s.Command(n, at)
		if err != nil {
			t.Fatal(err)
		}
		log, err := os.Create(filepath.Join(at.Dir, n.Name+".log"))
		if err != nil {
			t.Fatal(err)
		}
		node := exec.Command(command.Args[0], command.Args[1:]...)
		node.Stdout, node.Stderr = log, log
		if err := node.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			_ = node.Process.Kill()
			_ = node.Wait()
			if text, err := os.ReadFile(log.Name()); t.Failed() && err == nil {
				t.Logf("%s wrote:\n%s", n.Name, text)
			}
		})
	}
	until(t, "every node is ready", func() error {
		for _, n := range at.Nodes {
			if ready, _ := s.Ready(ctx, n); !ready {
				return errors.New(n.Name + " is not")
			}
		}
		return nil
	})
	until(t, "the topic is there", func() error { return s.Create(ctx, at.Nodes[0], "orders", "") })
	return s, at.Nodes
}

// until retries try until it succeeds, and fails the test on a timeout.
func until(t *testing.T, what string, try func() error) {
	t.Helper()
	var err error
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		if err = try(); err == nil {
			return
		}
	}
	t.Fatalf("waited in vain until %s: %v", what, err)
}
