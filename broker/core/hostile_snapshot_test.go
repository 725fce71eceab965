package core

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/step"
)

// lagging is a cluster in which one node has missed more entries than the others keep in
// memory.
type lagging struct {
	*rigs
	lead, away uint64
	bodies     []string
}

func newLagging(t *testing.T, cfg step.Config, size int) *lagging {
	t.Helper()
	if cfg.LogBytes == 0 {
		cfg.LogBytes = 2 << 10
	}
	if cfg.FileSize == 0 {
		cfg.FileSize = 16 << 10
	}
	l := &lagging{rigs: newCluster(t, 3, cfg)}
	l.publish(1, "OK", "first")
	l.lead = l.leader(1)
	l.away = l.other(l.lead)
	l.consumer(l.lead, 0)
	l.kill(l.away)
	l.bodies = []string{"first"}
	l.more(max(40, 8<<10/size), size)
	return l
}

// more publishes n more messages of the given size at the leader.
func (l *lagging) more(n, size int) {
	l.t.Helper()
	for range n {
		body := fmt.Sprint(len(l.bodies), strings.Repeat("x", size))
		l.rigs.publish(l.lead, "OK", body)
		l.bodies = append(l.bodies, body)
	}
}

// dropFrames drops every frame that contains a message of the given kind, until l.carry is
// reset. If node IDs are given, only their frames are dropped.
func (l *lagging) dropFrames(kind byte, from ...uint64) {
	l.carry = func(by uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) bool {
			return slices.Contains(itemKinds(e.Data), kind) && (len(from) == 0 || slices.Contains(from, by))
		})
	}
}

// checkCaughtUp checks that the lagging node has all messages and can read them.
func (l *lagging) checkCaughtUp() {
	l.t.Helper()
	l.carry = nil
	l.pass(8 * second)
	r := l.nodes[l.away]
	if r.exited != "" || r.core.Quarantined() != "" {
		l.t.Fatalf("the node that was away: %q %q", r.exited, r.core.Quarantined())
	}
	if r.core.consensus.Replicas[1].Incoming != nil {
		l.t.Error("a snapshot is on its way in for ever")
	}
	checkLive(l.t, r)
	l.same()
	l.pass(second)
	l.kill(l.away)
	r = l.start(l.away)
	l.pass(3 * second)
	l.same()
	for i := uint64(0); int(i) < len(l.bodies); {
		reply := r.request(step.Request{Kind: step.ReqRead, Topic: "t", Offset: i, Count: maxRead})
		if len(reply.Read) == 0 {
			l.t.Fatalf("message %d is not there", i)
		}
		for _, m := range reply.Read {
			if m.Offset != i || string(m.Body) != l.bodies[i] {
				l.t.Fatalf("message %d is %.20q, want message %d, %.20q", m.Offset, m.Body, i, l.bodies[i])
			}
			i++
		}
	}
}

// The messages of a snapshot arrive despite various faults during the transfer.
func TestFetchingBodies(t *testing.T) {
	for name, test := range map[string]struct {
		cfg  step.Config
		size int
		do   func(l *lagging)
	}{
		"nothing happens": {do: func(l *lagging) { l.start(l.away) }},
		"answers are lost for a while": {do: func(l *lagging) {
			l.dropFrames(cluster.Messages)
			l.start(l.away)
			l.pass(2 * second)
		}},
		"the source dies": {do: func(l *lagging) {
			l.dropFrames(cluster.Messages)
			l.start(l.away)
			l.pass(second)
			l.kill(l.lead)
			l.carry = nil
			l.pass(5 * second)
			l.start(l.lead)
		}},
		"a newer snapshot comes": {do: func(l *lagging) {
			l.dropFrames(cluster.Messages)
			l.start(l.away)
			l.pass(second)
			l.more(40, 100)
			l.pass(5 * second)
		}},
		"the node starts again in the middle": {do: func(l *lagging) {
			l.start(l.away)
			for l.nodes[l.away].points[step.PointBodiesFetched] == 0 {
				l.step()
			}
			l.kill(l.away)
			l.start(l.away)
		}},
		"its power fails when the snapshot is written": {do: func(l *lagging) {
			r := l.start(l.away)
			for !r.core.consensus.Installing(r.core.consensus.Replicas[1]) {
				l.step()
			}
			r.powerLoss(func(n int) int { return n / 2 })
			r.outbox = nil
			l.start(l.away)
		}},
		"bodies rot at the first source": {cfg: step.Config{CacheBytes: 1}, do: func(l *lagging) {
			l.nodes[l.lead].badRead = func(_ uint64, _ int64, data []byte) bool { data[0] ^= 1; return false }
			l.start(l.away)
			l.pass(3 * second)
			l.nodes[l.lead].badRead = nil
		}},
		"its disk is full for a while": {do: func(l *lagging) {
			l.disks[l.away].noRoom = true
			l.start(l.away)
			l.pass(3 * second)
			l.disks[l.away].noRoom = false
		}},
		"a body is larger than a file": {cfg: step.Config{FileSize: 4 << 10}, size: 6000, do: func(l *lagging) { l.start(l.away) }},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLagging(t, test.cfg, max(test.size, 100))
			test.do(l)
			l.checkCaughtUp()
		})
	}
}

// step performs one unit of work at each node.
func (c *rigs) step() {
	busy := false
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		r := c.nodes[id]
		busy = r.work() || busy
		told := r.outbox
		r.outbox = nil
		for _, e := range told {
			if to := c.nodes[e.Node]; to != nil && (c.cut == nil || !c.cut(id, e.Node)) {
				to.step(step.Event{Kind: step.EvTold, Data: e.Data})
				busy = true
			}
		}
	}
	if busy {
		return
	}
	c.now.Mono += 5 * step.Millisecond
	c.now.Wall += 5 * step.Millisecond
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		c.nodes[id].now = c.now
		c.nodes[id].step(step.Event{Kind: step.EvTimer})
	}
}

// A snapshot completes even if all channels finish one of its messages before that message
// is fetched.
func TestFinishedWhileItIsFetched(t *testing.T) {
	l := newLagging(t, step.Config{}, 100)
	l.dropFrames(cluster.Messages)
	l.start(l.away)
	l.pass(second)
	for _, cn := range l.nodes[l.lead].clients {
		cn.hangUp()
	}
	l.pass(100 * step.Millisecond)
	l.finishAll(l.consumer(l.lead, 1000))
	l.carry = nil
	l.pass(5 * second)
	r := l.nodes[l.away]
	if r.points[step.PointSnapshotInstalled] == 0 || r.core.consensus.Replicas[1].Incoming != nil {
		t.Fatal("no snapshot is installed")
	}
	l.same()
	checkLive(t, r)
	l.publish(l.lead, "OK", "next")
	l.pass(second)
	l.kill(l.away)
	l.start(l.away)
	l.pass(3 * second)
	l.same()
}

// A message that no node can read does not block a snapshot. The message is available again
// once any node can read it.
func TestBodyThatNobodyCanReadHoldsUpNoSnapshot(t *testing.T) {
	l := newLagging(t, step.Config{CacheBytes: 1}, 100)
	lost := []byte(l.bodies[7])
	for _, r := range l.nodes {
		r.badRead = func(_ uint64, _ int64, data []byte) bool { return bytes.Contains(data, lost) }
	}
	l.start(l.away)
	l.pass(100 * second)
	l.same()
	for _, r := range l.nodes {
		r.badRead = nil
	}
	l.nodes[l.away].request(step.Request{Kind: step.ReqTransfer, Group: 1, Node: l.away})
	l.pass(second)
	wantBodies(t, l.finishAll(l.consumer(l.away, 1000)), l.bodies...)
}

// If the log catches up before a snapshot's messages have arrived, the snapshot is
// abandoned and its data is released.
func TestSnapshotThatIsNotNeededAnyMore(t *testing.T) {
	l := newLagging(t, step.Config{LogBytes: 8 << 10}, 100)
	// The third node keeps much more of the log.
	third := l.other(l.lead, l.away)
	l.kill(third)
	l.disks[third].cfg.LogBytes = 1 << 20
	l.start(third)
	l.pass(2 * second)
	l.dropFrames(cluster.Messages)
	l.start(l.away)
	l.pass(second)
	if l.nodes[l.away].core.consensus.Replicas[1].Incoming == nil {
		t.Fatal("no snapshot is on its way")
	}
	l.nodes[l.lead].request(step.Request{Kind: step.ReqTransfer, Group: 1, Node: third})
	l.pass(3 * second)
	l.lead = l.leader(1)
	l.checkCaughtUp()
}

// After a node installs a snapshot and restarts, its clock for the group is not ahead of
// the leader's, so no deferred message is delivered early.
func TestClockBehindASnapshot(t *testing.T) {
	l := newLagging(t, step.Config{}, 100)
	l.pass(600 * second)
	l.more(1, 100)
	l.start(l.away)
	l.pass(5 * second)
	if l.nodes[l.away].points[step.PointSnapshotInstalled] == 0 {
		t.Fatal("no snapshot is installed")
	}
	l.kill(l.away)
	l.pass(second)
	r := l.start(l.away)
	lead := l.nodes[l.lead].core
	if ahead := r.core.consensus.Replicas[1].Clock.At(l.now) - lead.consensus.Replicas[1].Clock.At(l.now); ahead > 0 {
		t.Errorf("the log time of the node is %d ms ahead of its leader's", ahead/step.Millisecond)
	}
}

// A returning node does not take the timestamps of old entries for the current time.
// Otherwise, once it leads, deferred messages would be late by the length of its absence.
func TestClockOfWhoWasAway(t *testing.T) {
	for _, logBytes := range []int64{2 << 10, 1 << 20} { // With a snapshot, and without.
		l := newLagging(t, step.Config{LogBytes: logBytes}, 100)
		l.pass(60 * second)
		l.start(l.away)
		l.pass(5 * second)
		late := l.nodes[l.lead].core.consensus.Replicas[1].Clock.At(l.now) - l.nodes[l.away].core.consensus.Replicas[1].Clock.At(l.now)
		if late < 0 || late > 100*step.Millisecond {
			t.Errorf("with %d bytes of log the node is %d ms late", logBytes, late/step.Millisecond)
		}
	}
}

// A returning node's clock for the group is correct even if the node becomes leader before
// it gets a heartbeat.
func TestClockOfWhoLeadsAtOnce(t *testing.T) {
	for _, logBytes := range []int64{2 << 10, 1 << 20} { // With a snapshot, and without.
		l := newLagging(t, step.Config{LogBytes: logBytes}, 100)
		l.pass(60 * second)
		r, before := l.start(l.away), l.nodes[l.lead].core
		for r.core.View(1).Applied < before.View(1).Applied {
			l.pass(step.Millisecond)
		}
		l.kill(l.lead)
		l.elect(l.away)
		late := before.consensus.Replicas[1].Clock.At(l.now) - r.core.consensus.Replicas[1].Clock.At(l.now)
		if late < 0 || late > 100*step.Millisecond {
			t.Errorf("with %d bytes of log the node is %d ms late", logBytes, late/step.Millisecond)
		}
	}
}
