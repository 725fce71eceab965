package core

import (
	"testing"

	"pestle/broker/state"
	"pestle/broker/step"
)

func deduplicate(topic, body string) step.Request {
	return step.Request{Kind: step.ReqSet, Topic: topic, Setting: state.DeduplicationSetting, Value: []byte(body)}
}

func (c *rigs) keyStats(node uint64) step.KeyStats { return c.nodes[node].core.Stats().Topics[0].Keys }

func TestKeyIsRememberedForItsWindow(t *testing.T) {
	c := newWideCluster(t, 2)
	for _, body := range []string{`{}`, `{"window": "0s"}`, `{"window": "1s", "max_keys": 0}`, `{"window": "1s", "max_keys": 1000001}`, `{"windows": "1s"}`} {
		c.wantCodeAt(1, deduplicate("t", body), "INVALID_DEDUPLICATION")
	}
	c.store(1, idempotent(1), "m")
	c.must(1, deduplicate("t", `{"window": "10s"}`))
	c.crashAll()
	c.pass(4 * second)
	if !c.store(2, idempotent(1), "m").Duplicate {
		t.Error("a retry within the window is stored")
	}
	c.pass(4 * second)
	if c.store(2, idempotent(1), "m").Duplicate || !c.store(3, idempotent(1), "m").Duplicate {
		t.Error("a publish after the window is not stored, or starts no new window")
	}
	if got, want := c.keyStats(3), (step.KeyStats{Count: 1, Window: 10 * second, Timed: true}); got != want {
		t.Errorf("the statistics are %+v, want %+v", got, want)
	}
	c.pass(second)
	c.same()
}

func TestMaxKeysShortensTheWindowVisibly(t *testing.T) {
	c := newWideCluster(t, 1)
	c.must(1, deduplicate("t", `{"window": "1h", "max_keys": 4}`))
	for i := range 6 {
		c.store(1, idempotent(i), "m")
		c.pass(second)
	}
	if got := c.keyStats(1); got.Count != 4 || got.Window/second != 4 {
		t.Errorf("the statistics are %+v, want 4 keys and 4 s", got)
	}
	if !c.store(1, idempotent(2), "m").Duplicate || c.store(1, idempotent(1), "m").Duplicate {
		t.Error("the remembered keys are not the newest four")
	}
}

func TestGrowthForgetsNoKeyWithinItsWindow(t *testing.T) {
	c := newWideCluster(t, 1)
	c.must(1, deduplicate("t", `{"window": "1h", "max_keys": 16}`))
	for i := range 12 {
		c.store(1, idempotent(i), "m")
	}
	c.must(1, step.Request{Kind: step.ReqGrow, Topic: "t", Partitions: 8})
	c.crashAll()
	c.pass(4 * second)
	for i := range 12 {
		if !c.store(2, idempotent(i), "m").Duplicate {
			t.Fatalf("the topic has forgotten key %d", i)
		}
	}
}

func TestBusyTopicDisplacesNoKeys(t *testing.T) {
	for name, x := range map[string]struct {
		setting string
		keys    int
	}{"a quiet topic": {"", 24}, "a topic with a window": {`{"window": "1h"}`, 100}} {
		c := newCluster(t, 1, step.Config{Thresholds: step.Thresholds{MaxProducers: 64}})
		c.createChannel("t", "ch")
		c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "busy", Partitions: 16})
		if x.setting != "" {
			c.must(1, deduplicate("t", x.setting))
		}
		for i := range x.keys {
			c.store(1, idempotent(i), "m")
		}
		for i := range 1200 {
			c.must(1, step.Request{Kind: step.ReqPublish, Topic: "busy", Extension: idempotent(i), Bodies: [][]byte{{1}}})
		}
		c.pass(state.MinKeyAge + second)
		c.must(1, step.Request{Kind: step.ReqPublish, Topic: "busy", Bodies: [][]byte{{1}}})
		for i := range x.keys {
			if !c.store(1, idempotent(i), "m").Duplicate {
				t.Fatalf("%s has forgotten key %d", name, i)
			}
		}
		if n := c.nodes[1].core.Stats().Topics[1].Keys.Count; n > 100 {
			t.Errorf("the busy topic holds %d keys", n)
		}
	}
}

func TestExpiredKeysGoAndStayGone(t *testing.T) {
	for _, level := range []uint8{state.Level3, state.MaxLevel} {
		c := newCluster(t, 3, step.Config{InitialLevel: level})
		c.createChannel("t", "ch")
		c.must(1, deduplicate("t", `{"window": "2s"}`))
		c.store(1, idempotent(1), "a")
		if c.pass(5 * second); c.keyStats(2).Count != 0 {
			t.Errorf("level %d: an idle topic holds an expired key", level)
		}
		c.store(1, idempotent(2), "b")
		c.pass(2*second + 100*step.Millisecond)
		c.must(1, deduplicate("t", `{"window": "1h"}`))
		c.store(1, idempotent(2), "c")
		c.wantConsumed("a", "b", "c")
		c.wantConsistent()
	}
}

func TestSmallerShareOfKeysAppliesAfterOneWindow(t *testing.T) {
	c, window := newWideCluster(t, 1), deduplicate("t", `{"window": "10s", "max_keys": 16}`)
	duplicates := func(from, to int) (n int) {
		for i := from; i < to; i++ {
			q := publishing(0, "m")
			if q.Extension, q.Partition = idempotent(i), new(0); c.call(1, q).Stored.Duplicate {
				n++
			}
		}
		return n
	}
	c.must(1, window)
	duplicates(0, 12)
	c.must(1, growTo(8))
	c.must(1, window)
	duplicates(12, 14)
	c = c.restored(c.backup(1, nil))
	if n := duplicates(0, 14); n != 14 {
		t.Errorf("%d of 14 keys are remembered", n)
	}
	c.pass(10 * second)
	if duplicates(20, 30); c.keyStats(1).Count != 2 {
		t.Errorf("a window later, the partition holds %d keys", c.keyStats(1).Count)
	}
}

func TestGrowthBeyondTheMostKeysKeepsThemOrIsRefused(t *testing.T) {
	for level, code := range map[uint8]string{state.Level3: "FEATURE_LEVEL_TOO_LOW", state.Level4: ""} {
		c := newCluster(t, 1, step.Config{InitialLevel: level, FileSize: 4 << 20})
		c.createChannel("t", "ch")
		c.must(1, deduplicate("t", `{"window": "1h", "max_keys": 1000000}`))
		for i := range 1000 {
			c.store(1, idempotent(i), "m")
		}
		if c.wantCodeAt(1, growTo(1024), code); !c.store(1, idempotent(0), "m").Duplicate {
			t.Errorf("level %d: the oldest key is forgotten", level)
		}
	}
}
