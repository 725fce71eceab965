package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/broker/internal/journalv1"
	"pestle/broker/internal/released"
	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

// migrated converts a journal that an earlier release wrote to the current format.
func migrated(t *testing.T, files map[uint64][]byte) map[uint64][]byte {
	t.Helper()
	numbers := slices.Sorted(maps.Keys(files))
	if journal.FileVersion(files[numbers[0]]) != journal.OldVersion {
		return files
	}
	var j journalv1.Journal
	for _, n := range numbers {
		if err := j.Feed(n, files[n]); err != nil {
			t.Fatal(err)
		}
	}
	if err := j.Finish(); err != nil {
		t.Fatal(err)
	}
	out := map[uint64][]byte{}
	if err := j.Convert(journalv1.Target{
		FirstFile: 100, FileSize: released.FileSize, Salt: 7, Copied: func(int) {},
		Read: func(at journal.Position, size int64) ([]byte, error) { return files[at.File][at.Offset:][:size], nil },
		Write: func(at journal.Position, data []byte) error {
			out[at.File] = append(out[at.File], data...)
			return nil
		},
	}); err != nil {
		t.Fatal(err)
	}
	return out
}

// clusterOf returns a stopped test cluster with the data directories that an earlier
// release left. Its clock is set to the time when they were recorded.
func clusterOf(t *testing.T, rec *released.Recording) *rigs {
	c := &rigs{t: t, nodes: map[uint64]*rig{}, disks: map[uint64]*rig{}, now: step.Time{Mono: 1e9, Wall: rec.Stopped.UnixNano()}}
	c.cfg = step.Config{FileSize: released.FileSize, DataGroups: 4}
	for i, n := range rec.Nodes {
		c.cfg.Cluster = append(c.cfg.Cluster, step.Member{ID: uint64(i + 1), Address: n.Address})
	}
	for i, n := range rec.Nodes {
		r := c.add(uint64(i+1), c.cfg)
		for number, data := range migrated(t, n.Journal()) {
			r.disk[number] = &diskFile{cached: data}
		}
	}
	clear(c.nodes)
	return c
}

// From the recorded data directories of each earlier release, the broker delivers what that
// release delivered from them, in whichever order the nodes start. Node 3 of each cluster
// lags behind the others.
func TestReleasedDataIsDeliveredWhole(t *testing.T) {
	for _, release := range released.Releases() {
		for _, start := range []struct{ first, later []uint64 }{
			{first: []uint64{1}},
			{first: []uint64{1, 2, 3}},
			{first: []uint64{3, 1}, later: []uint64{2}},
			{first: []uint64{3, 2}, later: []uint64{1}},
			{first: []uint64{1, 2}, later: []uint64{3}},
		} {
			t.Run(fmt.Sprint(release, start), func(t *testing.T) {
				if len(start.later) > 0 {
					testsize.Large(t)
				}
				rec := released.Load(t, release, len(start.first)+len(start.later))
				c := clusterOf(t, rec)
				for _, id := range start.first {
					c.start(id)
				}
				c.pass(4 * second)
				sameState(c)
				checkDeliveries(c, rec)
				for _, id := range start.later {
					c.start(id)
				}
				c.pass(4 * second)
				for _, id := range start.first {
					c.kill(id)
					c.start(id)
				}
				c.pass(4 * second)
				sameState(c)
			})
		}
	}
}

// sameState checks that the running nodes hold the same state and are not quarantined.
// Unlike rigs.same, it does not compare the running hashes of the applied entries, which
// depend on where in the log a node was migrated.
func sameState(c *rigs) {
	c.t.Helper()
	first := c.nodes[c.other()]
	for id, r := range c.nodes {
		if why := r.core.Quarantined() + r.exited; why != "" {
			c.t.Fatalf("node %d: %s", id, why)
		}
		for g := range uint32(first.core.GroupCount()) {
			if first.core.State(g, first.peek) != r.core.State(g, r.peek) {
				c.t.Errorf("group %d: node %d has a different state than node %d", g, id, first.cfg.Node)
			}
		}
	}
}

// checkDeliveries consumes every channel and compares the messages with those that the
// earlier release delivered. It also checks that a new message gets a new ID.
func checkDeliveries(c *rigs, rec *released.Recording) {
	c.t.Helper()
	leaderOf := func(topic string) *rig { return c.nodes[c.leader(c.nodes[c.other()].core.Meta.ByName[topic].Group)] }
	consumers := make([]*connection, len(rec.Channels))
	got := make([][]released.Message, len(rec.Channels))
	for i, ch := range rec.Channels {
		r := leaderOf(ch.Topic)
		consumers[i] = r.consumer(ch.Topic, ch.Name, 1000)
		c.pass(100 * step.Millisecond)
		if paused := r.stats(ch.Topic, ch.Name).Paused; paused != ch.Paused {
			c.t.Errorf("%s/%s: paused is %t", ch.Topic, ch.Name, paused)
		}
		r.request(step.Request{Kind: step.ReqResume, Topic: ch.Topic, Channel: ch.Name})
	}
	for range 25 {
		c.pass(second)
		for i, cl := range consumers {
			for _, n := range cl.deliveries() {
				got[i] = append(got[i], released.Message{ID: string(n.ID[:]), Timestamp: n.Timestamp, Attempts: n.Attempts, Body: string(n.Body), Due: time.Unix(0, c.now.Wall)})
				cl.Finish(n.ID)
			}
		}
	}
	for i, ch := range rec.Channels {
		slices.SortFunc(got[i], func(a, b released.Message) int { return strings.Compare(a.ID, b.ID) })
		if len(got[i]) != len(ch.Messages) {
			c.t.Fatalf("%s/%s: got %d messages, want %d", ch.Topic, ch.Name, len(got[i]), len(ch.Messages))
		}
		for j, want := range ch.Messages {
			m := got[i][j]
			if late := m.Due.Sub(want.Due); !want.Due.IsZero() && (late < 0 || late > 2*time.Second) {
				c.t.Errorf("%s/%s: message %s arrived %v after its due time", ch.Topic, ch.Name, m.ID, late)
			}
			if m.Due = want.Due; m != want {
				c.t.Errorf("%s/%s: got %+v, want %+v", ch.Topic, ch.Name, m, want)
			}
		}
		consumers[i].deliveries()
		leaderOf(ch.Topic).dial().Publish(ch.Topic, []byte(ch.Name))
		c.pass(100 * step.Millisecond)
		fresh := slices.DeleteFunc(consumers[i].deliveries(), func(n nsq.Notice) bool { return string(n.Body) != ch.Name })
		if len(fresh) != 1 || len(got[i]) > 0 && string(fresh[0].ID[:]) <= got[i][len(got[i])-1].ID {
			c.t.Errorf("%s/%s: a new message arrived as %+v", ch.Topic, ch.Name, fresh)
		}
	}
}

// Salvage finds every unfinished message of each release, without a migration.
func TestSalvageReadsReleasedData(t *testing.T) {
	for _, release := range released.Releases() {
		rec := released.Load(t, release, 1)
		files := rec.Nodes[0].Journal()
		var s Salvage
		for _, n := range slices.Sorted(maps.Keys(files)) {
			if err := s.Feed(n, nil, files[n]); err != nil {
				t.Fatal(err)
			}
		}
		salvaged := s.Finish()
		if isIncomplete(salvaged) {
			t.Errorf("%s: the salvage of an intact journal is incomplete: %q", release, salvaged.Damages)
		}
		found := map[string]bool{}
		for _, topic := range salvaged.Topics {
			for _, m := range topic.Messages {
				found[topic.Name+" "+string(files[m.Where.File][m.Where.Offset:][:m.Size])] = true
			}
		}
		for _, ch := range rec.Channels {
			for _, m := range ch.Messages {
				if !found[ch.Topic+" "+m.Body] {
					t.Fatalf("%s: salvage misses message %s of topic %s", release, m.ID, ch.Topic)
				}
			}
		}
	}
}
