package core

import (
	"slices"
	"strings"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

func TestQueuedHeartbeatResponsesCauseOneProbe(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.createChannel("t", "ch")
	away := c.other(c.topicLeader())
	c.isolate(away)
	c.store(c.topicLeader(), nil, "missed")
	c.store(c.topicLeader(), nil, "missed too")
	probes := int64(0)
	c.cut, c.carry = nil, func(from uint64, told []step.Effect) []step.Effect {
		if from == away {
			return slices.Repeat(told, 50)
		}
		copies, _ := RepeatedAppends(told)
		probes = max(probes, copies)
		return slices.DeleteFunc(told, func(e step.Effect) bool { return strings.Contains(string(e.Data), "missed") })
	}
	if c.pass(second); probes > 1 {
		t.Errorf("the leader sent %d copies of its probe at once", probes)
	}
	c.carry = nil
	c.pass(second)
	c.same()
}

func TestDueMessagesStayCheapAndInOrder(t *testing.T) {
	const n = 2000
	r := newRig(t, step.Config{FileSize: 1 << 20})
	c := r.consumer("t", "ch", 0)
	for _, delay := range []int64{2000, 1000} {
		r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: slices.Repeat([][]byte{[]byte("m")}, n/2), DeferMS: delay})
	}
	r.pass(3 * second)
	for _, ch := range r.core.delivery.Channels {
		if s := ch.Stats(); len(ch.Items) > n/50 || s.Depth != n || r.core.Miscounted() != "" {
			t.Errorf("%d of %d due messages have an item; recount: %q", len(ch.Items), s.Depth, r.core.Miscounted())
		}
	}
	var got []string
	r.watch = func(_ *connection, m nsq.Notice) { got = append(got, string(m.ID[:])) }
	c.Ready(n)
	if r.pass(second); len(got) != n || !slices.IsSorted(slices.Concat(got[n/2:], got[:n/2])) {
		t.Errorf("%d messages arrived, want %d in the order of their due times", len(got), n)
	}
}

func TestKeysInSharedPartsSurviveSnapshotsAndRestarts(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 1 << 10, Thresholds: step.Thresholds{BlockValues: 8, SharedBytes: 100, PieceBytes: 700}})
	c.createChannel("t", "ch")
	c.must(1, deduplicate("t", `{"window": "1h"}`))
	c.kill(3)
	c.pass(3 * second)
	for i := range 100 {
		c.store(1, idempotent(i), strings.Repeat("m", 4000))
	}
	c.start(3)
	if c.pass(5 * second); !c.nodes[3].logged("installed snapshot") {
		t.Fatal("the node needed no snapshot")
	}
	c.crashAll()
	c.pass(4 * second)
	for i := range 100 {
		if !c.store(3, idempotent(i), "m").Duplicate {
			t.Fatalf("key %d is forgotten", i)
		}
	}
	c.pass(second)
	c.same()
}

func TestAPauseIsNotBlamedOnTheDisk(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.createChannel("t", "ch")
	r := c.nodes[c.other(c.topicLeader())]
	r.hung = true
	c.store(c.topicLeader(), nil, "m")
	c.now.Mono += 25 * second
	r.now = c.now
	if r.step(step.Event{Kind: step.EvTimer}); r.core.hungDisk() != "" {
		t.Errorf("just after the pause: %s", r.core.hungDisk())
	}
	if c.pass(second); r.core.hungDisk() == "" {
		t.Error("a disk that still hangs a second later is not reported")
	}
}

func TestCatchUpIsSpreadOverSteps(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 16 << 20, LogBytes: 16 << 20})
	c.createChannel("t", "ch")
	c.isolate(c.other(c.topicLeader()))
	for range 20 {
		c.store(c.topicLeader(), nil, strings.Repeat("m", 300<<10))
	}
	largest := 0
	c.cut, c.carry = nil, func(_ uint64, told []step.Effect) []step.Effect {
		for _, e := range told {
			largest = max(largest, len(e.Data))
		}
		return told
	}
	if c.pass(second); largest > 2<<20 {
		t.Errorf("one step sent a frame of %d bytes", largest)
	}
	c.same()
}
