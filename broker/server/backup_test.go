package server

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"pestle/broker/server/datadir"
	"pestle/broker/step"
	"pestle/internal/testport"
)

// A backup of a three-node cluster under load has everything that was acknowledged before
// the backup began. It can be restored to a single node or to another cluster.
func TestBackupUnderLoad(t *testing.T) {
	t.Parallel()
	nodes := spawnThree(t)
	ctx, cancel := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer cancel()
	acknowledged := make(chan []string)
	for i, n := range nodes {
		load.Go(func() {
			for batch := 0; ctx.Err() == nil; batch++ {
				var bodies []string
				for j := range 50 {
					bodies = append(bodies, fmt.Sprintf("%d-%d-%d", i, batch, j))
				}
				if status, _ := n.ask("POST", "mpub?topic=t", strings.Join(bodies, "\n")); status == http.StatusOK {
					select {
					case acknowledged <- bodies:
					default:
					}
				}
			}
		})
	}
	var want []string
	for len(want) < 5000 {
		want = append(want, receive(t, acknowledged, "acknowledgement")...)
	}
	status, data := nodes[(leaderOf(t, nodes, "t")+1)%3].ask("GET", "backup", "")
	cancel()
	for _, n := range nodes {
		n.kill()
	}
	b, err := datadir.InspectBackup(strings.NewReader(data), func(int64, int64) {})
	if err != nil {
		t.Fatalf("status %d: %v", status, err)
	}

	for _, size := range []int{1, 3} {
		peers := testport.Addresses(t, size)
		var cfg step.Config
		for i, address := range peers {
			cfg.Cluster = append(cfg.Cluster, step.Member{ID: uint64(i + 1), Address: address})
		}
		var last *child
		for _, m := range cfg.Cluster {
			dir := t.TempDir()
			cfg.Node, cfg.FileSize = m.ID, 64<<10
			if err := datadir.Restore(t.Context(), openDir(t, dir), cfg, b, strings.NewReader(data), func(int64, int64) {}); err != nil {
				t.Fatal(err)
			}
			last = spawn(t, dir, fmt.Sprintf("%s=%d", childNode, m.ID), childPeers+"="+strings.Join(peers, ","))
		}
		last.waitFor(t, "healthz", "OK\n")
		if status, answer := last.ask("POST", "pub?topic=t", "new"); status != http.StatusOK {
			t.Fatalf("publish to a restored cluster of %d: %d %s", size, status, answer)
		}
		stored := last.stored(t, "t")
		for _, body := range append(want, "new") {
			if !stored[body] {
				t.Fatalf("a restored cluster of %d lacks message %s", size, body)
			}
		}
	}
}
