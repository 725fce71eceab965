package redis

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pestle/systems"
	"pestle/systems/internal/systemtest"
	"pestle/systems/target"
	"pestle/workload"
)

func TestOneServer(t *testing.T) {
	systemtest.Run(t, System{Target: target.Target{Kind: "redis"}.Complete()}, 1, workload.FxForget)
}

func TestPrimaryWithReplicas(t *testing.T) {
	systemtest.Run(t, System{Target: target.Target{Kind: "redis", Nodes: 3}.Complete()}, 3, workload.FxForget)
}

// With the append-only file disabled, Redis keeps its default snapshots.
func TestSnapshots(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir()) // an empty cache, so that no installed release is found
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	if err := os.WriteFile(filepath.Join(dir, "redis-server"), []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	n := systems.Node{Name: "broker-1", Endpoints: systems.Endpoints{TCP: "127.0.0.1:6379"}}
	for writes, without := range map[string]bool{"yes": true, "no": false} {
		s := System{Target: target.Target{Kind: "redis", Settings: map[string]string{"appendonly": writes}}.Complete()}
		c, err := s.Command(n, systems.Site{Nodes: []systems.Node{n}})
		if err != nil || slices.Contains(c.Args, "--save") != without {
			t.Errorf("with appendonly %s it is started by %q, %v", writes, c.Args, err)
		}
	}
}

func TestAConsumerDoesNotHideALostChannel(t *testing.T) {
	systemtest.Recreated(t, System{Target: target.Target{Kind: "redis"}.Complete()})
}
