package core

import (
	"strings"
	"testing"

	"pestle/broker/internal/backup"
	"pestle/broker/step"
)

// wantNoBackup checks that no node keeps anything for a backup.
func (c *rigs) wantNoBackup() {
	c.t.Helper()
	for id, r := range c.nodes {
		if n := r.core.writer.Holds(); n != 0 {
			c.t.Errorf("node %d keeps the messages of %d backups", id, n)
		}
	}
}

// withBacklog returns a cluster whose topic t fills several journal files.
func withBacklog(t *testing.T, nodes int, cfg step.Config) (c *rigs, bodies []string) {
	cfg.FileSize, cfg.CacheBytes, cfg.Thresholds.MaxCopyMessages = 32<<10, 1, 10
	c = newCluster(t, nodes, cfg)
	c.createChannels("t", "ch")
	return c, c.fill(1, "t", 200, 500)
}

func TestBackupKeepsJournalFilesOnlyUntilItHasCopiedThem(t *testing.T) {
	c, bodies := withBacklog(t, 1, step.Config{})
	r, first := c.nodes[1], c.nodes[1].core.writer.Files[0].Seq
	var oldest []uint64
	data := c.backup(1, func(q step.Request) {
		if q.Kind == step.ReqCopy {
			c.drain("t", "ch")
			oldest = append(oldest, r.core.writer.Files[0].Seq)
		}
	})
	if oldest[0] != first || oldest[len(oldest)-1] < first+2 {
		t.Errorf("during the backup, the oldest file was %v; at its start it was %d", oldest, first)
	}
	c.wantNoBackup()
	wantBodies(t, c.restored(data).drain("t", "ch"), bodies...)
}

func TestBackupGivesWayToAFullDisk(t *testing.T) {
	for _, consumed := range []bool{false, true} {
		c, bodies := withBacklog(t, 1, step.Config{})
		r := c.nodes[1]
		r.noRoom = true
		for c.call(1, publishing(0, strings.Repeat("x", 500))).Code == "" {
			bodies = append(bodies, strings.Repeat("x", 500))
		}
		data, err := c.tryBackup(1, backup.Origin{}, atCopy(2, func() {
			if consumed {
				c.must(1, onChannel(step.ReqEmpty, "ch"))
				c.pass(3 * second)
				c.must(1, publishing(0, "the disk has recovered"))
			}
		}))
		switch {
		case !consumed && err == nil:
			wantBodies(t, c.restored(data).drain("t", "ch"), bodies...)
		case !consumed || err == nil || !strings.Contains(err.Error(), step.CodeInterrupted+": the disk of node 1 is full"):
			t.Errorf("consumed: %t; the backup returned %v", consumed, err)
		}
		c.wantNoBackup()
	}
}

func TestAbandonedBackupEnds(t *testing.T) {
	c, _ := withBacklog(t, 1, step.Config{})
	_, err := c.tryBackup(1, backup.Origin{}, atCopy(2, func() {
		c.drain("t", "ch")
		c.pass(361 * second)
		c.wantNoBackup()
		if n := len(c.nodes[1].core.writer.Files); n > 2 {
			t.Errorf("the journal has %d files", n)
		}
	}))
	if err == nil || !strings.Contains(err.Error(), step.CodeInterrupted) {
		t.Errorf("the backup returned %v", err)
	}
}

// The node learns from a snapshot that the messages are finished.
func TestBackupOfANodeThatFallsBehind(t *testing.T) {
	for _, kind := range []step.RequestKind{step.ReqBarrier, step.ReqCopy} {
		c, bodies := withBacklog(t, 3, step.Config{DataGroups: 1, LogBytes: 1 << 10})
		node, fallen := c.other(c.leader(0), c.leader(1)), false
		data := c.backup(node, func(q step.Request) {
			if q.Kind != kind || fallen {
				return
			}
			fallen = true
			c.isolate(node)
			c.fill(c.leader(1), "results", len(c.drain("t", "ch")), 100)
			c.pass(5 * second)
			c.cut = nil
			c.pass(5 * second)
		})
		if c.nodes[node].points[step.PointSnapshotReceived] == 0 {
			t.Fatal("the node got no snapshot")
		}
		to := c.restored(data)
		if kind == step.ReqCopy {
			wantBodies(t, to.drain("t", "ch"), bodies...)
		} else if got := to.drain("results", "ch"); len(got) != len(bodies) { // the backup has started again
			t.Errorf("the backup has %d results", len(got))
		}
		c.wantNoBackup()
	}
}

func TestBackupOfFinishedMessagesThatWereOnlyInMemory(t *testing.T) {
	c := newCluster(t, 1, step.Config{Durability: step.Memory})
	c.createChannels("t", "ch")
	c.must(1, publishing(0, "a", "b"))
	data := c.backup(1, atCopy(1, func() { c.must(1, onChannel(step.ReqEmpty, "ch")) }))
	wantBodies(t, c.restored(data).drain("t", "ch"), "a", "b")
}

// The message is published, finished and passed by the channel's start before the checkpoint.
func TestBackupUndoesAFinishOnlyInItsOwnChannel(t *testing.T) {
	c := newCluster(t, 1, step.Config{DataGroups: 1})
	c.createChannels("t", "ch", "other")
	started := false
	data := c.backup(1, func(q step.Request) {
		if q.Kind == step.ReqBarrier && !started {
			started = true
			c.must(1, publishingTo("ch", "private"))
			c.drain("t", "ch")
			c.must(1, publishing(0, "emptied"))
			c.must(1, onChannel(step.ReqEmpty, "ch"))
		}
	})
	to := c.restored(data)
	earliest := seekTo(step.AtOffset, 0)
	earliest.Channel = "other"
	to.must(1, earliest)
	wantBodies(t, to.drain("t", "other"), "emptied")
	wantBodies(t, to.drain("t", "ch"), "private")
	to.wantConsistent()
}
