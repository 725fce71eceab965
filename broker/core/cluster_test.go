package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"pestle/broker/step"
)

// Any node accepts a publish, and the leader delivers it.
func TestAnyNodeServes(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	for id := range uint64(3) {
		c.publish(id+1, "OK", fmt.Sprint("from-", id+1))
	}
	c.same()
	cl := c.consumer(c.leader(1), 10)
	wantBodies(t, c.finishAll(cl), "from-1", "from-2", "from-3")
	c.same()
}

// A new leader continues where the previous one stopped: finished messages stay finished,
// and in-flight messages are redelivered with the attempt count increased by one.
func TestNextLeaderGoesOn(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a", "b", "c", "d")
	lead := c.leader(1)
	cl := c.consumer(lead, 3)
	list := cl.deliveries()
	cl.Finish(list[0].ID)
	cl.Requeue(list[1].ID, 60_000)
	c.pass(second)
	c.kill(lead)
	c.pass(3 * second)
	next := c.leader(1)
	cl = c.consumer(next, 10)
	for _, n := range cl.deliveries() {
		if got := describe(n); got != "c/2" && got != "d/2" {
			t.Errorf("the next leader delivers %s", got)
		}
		cl.Finish(n.ID)
	}
	c.pass(60 * second)
	cl.want("b/2")
	c.start(lead)
	c.pass(3 * second)
	c.same()
}

// A leader that is cut off from its followers acknowledges nothing and disconnects its
// consumers.
func TestLeaderCutOff(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lead := c.leader(1)
	cl := c.consumer(lead, 1)
	cl.want("a/1")
	c.cut = func(from, to uint64) bool { return from == lead || to == lead }
	p := c.nodes[lead].dial()
	p.Publish("t", []byte("lost"))
	c.pass(4 * second)
	if !cl.gone {
		t.Error("the consumer of a leader that is cut off stays")
	}
	c.publish(c.other(lead), "OK", "b")
	c.pass(4 * second)
	if got := fmt.Sprint(p.got()); !strings.Contains(got, "QUORUM_LOST") {
		t.Errorf("a publish at the node that is cut off: %s", got)
	}
	c.publish(lead, "E_PUB_FAILED READ_ONLY_DEGRADED", "refused")
	c.cut = nil
	c.pass(6 * second)
	c.same()
	cl = c.consumer(c.leader(1), 10)
	wantBodies(t, c.finishAll(cl), "a", "b")
}

// With two of three nodes down, the third refuses publishes but still serves queries. It
// recovers automatically when another node returns.
func TestTwoDown(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lead := c.leader(1)
	one, two := c.other(lead), c.other(lead, c.other(lead))
	c.kill(lead)
	c.kill(one)
	c.pass(5 * second)
	c.publish(two, "E_PUB_FAILED READ_ONLY_DEGRADED", "refused")
	reply := c.nodes[two].request(step.Request{Kind: step.ReqRead, Topic: "t", Count: 10})
	if len(reply.Read) != 1 || string(reply.Read[0].Body) != "a" {
		t.Errorf("what is stored cannot be read: %+v", reply)
	}
	if s := c.nodes[two].core.Stats(); s.Groups[1].State != step.ReadOnly || !strings.Contains(s.Health, "read-only") {
		t.Errorf("state %v, health %q", s.Groups[1].State, s.Health)
	}
	c.start(one)
	c.pass(3 * second)
	c.publish(two, "OK", "b")
	c.same()
}

// A node that missed more entries than its peers keep in memory gets a snapshot, and can
// then become the leader.
func TestCatchUpBySnapshot(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 2 << 10, FileSize: 16 << 10, CacheBytes: 1})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	away := c.other(lead)
	c.kill(away)
	var want []string
	for i := range 100 {
		body := fmt.Sprint(i, strings.Repeat("x", 100))
		c.publish(lead, "OK", body)
		want = append(want, body)
	}
	r := c.start(away)
	c.pass(5 * second)
	if r.points[step.PointSnapshotInstalled] == 0 || r.points[step.PointBodiesFetched] == 0 {
		t.Fatal("no snapshot was installed")
	}
	c.same()
	c.kill(away)
	c.start(away) // The node now recovers the snapshot from its own journal.
	c.pass(2 * second)
	c.same()
	c.nodes[lead].request(step.Request{Kind: step.ReqTransfer, Group: 1, Node: away})
	c.pass(second)
	if c.leader(1) != away {
		t.Fatalf("node %d leads, want %d", c.leader(1), away)
	}
	wantBodies(t, c.finishAll(c.consumer(away, 1000)), append([]string{"first"}, want...)...)
}

// An entry that is larger than LogBytes reaches a follower through the log and not through
// a snapshot, even if its frame is lost.
func TestNoSnapshotForWhoKeepsUp(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 1 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	slow := c.other(lead)
	for range 20 {
		c.cut = func(from, to uint64) bool { return from == lead && to == slow }
		c.publish(lead, "OK", strings.Repeat("x", 4<<10))
		c.cut = nil
		c.pass(200 * step.Millisecond)
	}
	c.same()
	if n := c.nodes[lead]; n.points[step.PointSnapshotSent] > 0 || n.core.consensus.Replicas[1].Log.Size() > 5<<10 {
		t.Errorf("%d snapshots were sent, and %d bytes of entries kept", n.points[step.PointSnapshotSent], n.core.consensus.Replicas[1].Log.Size())
	}
}

// A snapshot would hide the outcome of the follower's own publish.
func TestAFollowerThatLagsDuringABurstConfirmsItsPublish(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 1 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	slow := c.other(lead)
	forwarded, burst := c.nodes[slow].dial(), c.nodes[lead].dial()
	c.cut = func(from, to uint64) bool { return from == lead && to == slow }
	forwarded.Publish("t", []byte("forwarded"))
	for range 100 {
		burst.Publish("t", []byte(strings.Repeat("x", 200)))
		c.pass(step.Millisecond)
	}
	c.cut = nil
	c.pass(3 * second)
	c.same()
	if got := strings.Join(forwarded.got(), " "); got != "OK" {
		t.Errorf("the follower answers %q", got)
	}
	if kept := c.nodes[lead].core.consensus.Replicas[1].Log.Size(); kept > 2<<10 {
		t.Errorf("the leader still keeps %d bytes of entries", kept)
	}
}

// A node that has lost its data cannot rejoin under its old ID. A new node replaces it, and
// the old ID is removed.
func TestWipedAndReplaced(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 2 << 10})
	c.publish(1, "OK", "a", "b", "c")
	gone := c.other(c.leader(0))
	c.kill(gone)
	before := c.disks[gone]
	r := c.boot(gone, c.cfg)
	c.pass(3 * second)
	if why := r.core.Quarantined(); !strings.Contains(why, "a node ID is never reused") {
		t.Fatalf("a wiped node goes on: %q", why)
	}
	c.publish(c.leader(0), "OK", "d")
	c.kill(gone)
	c.disks[gone] = before
	cfg := c.cfg
	cfg.Join = true
	cfg.Cluster = append(slices.Clone(cfg.Cluster), step.Member{ID: 4, Address: "node-4"})
	c.boot(4, cfg)
	c.pass(second)
	lead := c.leader(0)
	reply := c.nodes[lead].request(step.Request{Kind: step.ReqReplace, Node: gone, NewNode: 4, Address: "node-4"})
	if reply != nil && reply.Code != "" {
		t.Fatalf("replace: %+v", reply)
	}
	c.pass(10 * second)
	c.same()
	for g := range c.nodes[lead].core.GroupCount() {
		conf := c.nodes[lead].core.consensus.Replicas[g].Log.Conf
		if slices.Contains(conf.Voters, gone) || !slices.Contains(conf.Voters, uint64(4)) || len(conf.Learners) > 0 {
			t.Errorf("group %d has %+v", g, conf)
		}
	}
	// If the old node returns with its data, it learns that it was replaced.
	old := c.start(gone)
	c.pass(3 * second)
	if why := old.core.Quarantined(); !strings.Contains(why, "was replaced or removed") {
		t.Errorf("a node that was replaced comes back: %q", why)
	}
	c.kill(gone)
	// With the new node, the cluster again tolerates one failure.
	c.kill(c.other(4))
	c.pass(3 * second)
	c.publish(4, "OK", "e")
}

// A group with a healthy leader keeps that leader while another node is replaced or
// drained.
func TestOthersKeepTheirLead(t *testing.T) {
	c := newCluster(t, 3, step.Config{DataGroups: 4})
	c.pass(5 * second)
	const gone, next = 1, 4 // Replace node 1, the worst case: preferred leaders are assigned by position in the member list.
	kept, terms := map[uint32]uint64{}, map[uint32]uint64{}
	for g := range c.nodes[2].core.GroupCount() {
		if lead := c.leader(uint32(g)); lead != gone {
			kept[uint32(g)], terms[uint32(g)] = lead, c.nodes[lead].core.consensus.Replicas[g].Log.Hard.Term
		}
	}
	same := func(when string) {
		t.Helper()
		for g, lead := range kept {
			if s := c.nodes[lead].core.consensus.Replicas[g]; !s.Leads || s.Log.Hard.Term != terms[g] {
				t.Errorf("%s: node %d leads group %d no longer, or again: term %d", when, lead, g, s.Log.Hard.Term)
			}
		}
	}
	c.nodes[2].request(step.Request{Kind: step.ReqDrain, Node: gone})
	c.pass(10 * second)
	same("drained")
	c.kill(gone)
	cfg := c.cfg
	cfg.Join = true
	cfg.Cluster = append(slices.Clone(cfg.Cluster), step.Member{ID: next, Address: "node-4"})
	c.boot(next, cfg)
	c.nodes[2].request(step.Request{Kind: step.ReqReplace, Node: gone, NewNode: next, Address: "node-4"})
	c.pass(20 * second)
	same("replaced")
	for g := range c.nodes[2].core.GroupCount() {
		if _, other := kept[uint32(g)]; !other && c.leader(uint32(g)) != next {
			t.Errorf("node %d leads group %d, and not the new one", c.leader(uint32(g)), g)
		}
	}
}

// If one of two replacement nodes never starts, the other still joins, and the cluster
// survives the next failure.
func TestOneOfTwoReplacementsComes(t *testing.T) {
	c := newCluster(t, 5, step.Config{})
	c.publish(1, "OK", "a")
	c.kill(4)
	c.kill(5)
	c.pass(2 * second)
	c.manage(1, step.Request{Kind: step.ReqReplace, Node: 4, NewNode: 6, Address: "node-6"})
	cfg := c.cfg
	cfg.Join, cfg.Cluster = true, append(slices.Clone(cfg.Cluster), step.Member{ID: 7, Address: "node-7"})
	c.boot(7, cfg)
	c.manage(1, step.Request{Kind: step.ReqReplace, Node: 5, NewNode: 7, Address: "node-7"})
	c.pass(10 * second)
	c.kill(3)
	c.pass(3 * second)
	c.publish(1, "OK", "b")
}

// A graceful stop first transfers leadership, so publishes are refused for no longer than
// the transfer takes.
func TestRollingRestart(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	for id := uint64(1); id <= 3; id++ {
		c.nodes[id].step(step.Event{Kind: step.EvStop})
		c.pass(500 * step.Millisecond)
		if !c.nodes[id].stopped {
			t.Fatalf("node %d does not stop", id)
		}
		c.kill(id)
		c.publish(c.other(), "OK", fmt.Sprint("without-", id))
		c.start(id)
		c.pass(2 * second)
	}
	c.same()
}

// The latency of each stage of a publish is measured, and the measurements are consistent
// with each other.
func TestSpans(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	lead := c.leader(1)
	c.publish(lead, "OK", "a")
	seen := map[step.Segment]int64{}
	r := c.nodes[lead]
	p := r.dial()
	p.Publish("t", []byte("b"))
	for range 40 { // Let 100 µs pass between any two events.
		for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
			n := c.nodes[id]
			n.now.Mono = c.now.Mono
			n.work()
			for _, s := range n.fx.Spans {
				if id == lead {
					seen[s.Segment] = s.NS
				}
			}
			n.fx.Spans = nil
			told := n.outbox
			n.outbox = nil
			for _, e := range told {
				to := c.nodes[e.Node]
				to.now.Mono = c.now.Mono
				to.step(step.Event{Kind: step.EvTold, Data: e.Data})
				for _, s := range to.fx.Spans {
					if e.Node == lead {
						seen[s.Segment] = s.NS
					}
				}
			}
			c.now.Mono += 100_000
		}
	}
	for s := range step.SegmentCount {
		if _, ok := seen[s]; !ok {
			t.Errorf("%s is not measured", s)
		}
	}
	if seen[step.SegmentAppend] <= 0 || seen[step.SegmentFollower] <= 0 {
		t.Errorf("nothing takes time: %v", seen)
	}
}

// A leader fetches a message that is corrupt on its own disk from another node, and
// delivers it in order.
func TestLeaderRepairsWhatItCannotRead(t *testing.T) {
	for name, bad := range map[string]func(data []byte) (failed bool){
		"rot":        func(data []byte) bool { data[0] ^= 1; return false },
		"read error": func([]byte) bool { return true },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{})
			c.publish(1, "OK", "a", "b", "c")
			r := c.nodes[c.leader(1)]
			r.evictBodies()
			r.badRead = func(_ uint64, _ int64, data []byte) bool {
				return string(data) == "b" && bad(data)
			}
			cl := c.consumer(c.leader(1), 10)
			c.pass(100 * step.Millisecond)
			cl.want("a/1", "b/1", "c/1")
			if r.points[step.PointRepaired] != 1 {
				t.Errorf("%d bodies were repaired", r.points[step.PointRepaired])
			}
		})
	}
}

// Statistics are consistent even if they are requested in the step in which the leader
// steps down. (Found by seed 395 of the everything scenario.)
func TestStatsWhileTheLeadIsLost(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lead := c.leader(1)
	c.cut = func(uint64, uint64) bool { return true }
	r := c.nodes[lead]
	for range 100 {
		due, _ := r.core.NextDeadline()
		c.now.Mono = max(due, c.now.Mono)
		r.now = c.now
		s := r.request(step.Request{Kind: step.ReqStats}).Stats // The same call first fires the expired timers and then handles the request.
		if s.Topics[0].Leads && s.Groups[s.Topics[0].Group].Role != step.Leader {
			t.Fatalf("it leads a topic and is %s of its group", s.Groups[1].Role)
		}
		if !s.Topics[0].Leads {
			return
		}
	}
	t.Error("the leader never gives up")
}

// A cluster that is not bootstrapped yet does not report itself as healthy.
func TestBeforeBirth(t *testing.T) {
	c := &rigs{t: t, nodes: map[uint64]*rig{}, disks: map[uint64]*rig{}, now: step.Time{Mono: 1e9, Wall: 1_700_000_000e9}}
	for id := uint64(1); id <= 3; id++ {
		c.cfg.Cluster = append(c.cfg.Cluster, step.Member{ID: id, Address: fmt.Sprintf("node-%d", id)})
	}
	c.boot(1, c.cfg)
	c.boot(2, c.cfg) // One of three nodes is missing, so no node can bootstrap.
	c.pass(second)
	for _, g := range c.nodes[1].core.Stats().Groups {
		if g.State != step.Electing || g.Lead != 0 {
			t.Errorf("group %d is %s with leader %d", g.Group, g.State, g.Lead)
		}
	}
	c.boot(3, c.cfg)
	c.pass(2 * second)
	c.publish(1, "OK", "a")
}

// A node that loses its data before the cluster is bootstrapped blocks the bootstrap, and
// the remedy that it prints works.
func TestWipedBeforeBirth(t *testing.T) {
	c := &rigs{t: t, nodes: map[uint64]*rig{}, disks: map[uint64]*rig{}, now: step.Time{Mono: 1e9, Wall: 1_700_000_000e9}}
	for id := uint64(1); id <= 3; id++ {
		c.cfg.Cluster = append(c.cfg.Cluster, step.Member{ID: id, Address: fmt.Sprintf("node-%d", id)})
	}
	c.boot(1, c.cfg)
	c.boot(2, c.cfg)
	c.pass(second)
	c.kill(2)
	c.boot(2, c.cfg)
	c.pass(second)
	c.boot(3, c.cfg)
	c.pass(10 * second)
	const advice = "stop all nodes, empty their data directories and restart them"
	if q := c.nodes[2].core.Quarantined(); !strings.Contains(q, advice) {
		t.Errorf("the node that was wiped says %q", q)
	}
	for id := uint64(1); id <= 3; id++ {
		for _, g := range c.nodes[id].core.Stats().Groups {
			if g.Term != 1 {
				t.Errorf("node %d shows term %d for group %d of a cluster that cannot begin", id, g.Term, g.Group)
			}
		}
		c.kill(id)
	}
	for id := uint64(1); id <= 3; id++ {
		c.boot(id, c.cfg)
	}
	c.pass(2 * second)
	c.publish(2, "OK", "a")

	c.kill(2)
	c.boot(2, c.cfg) // The other nodes have data now.
	c.pass(2 * second)
	if q := c.nodes[2].core.Quarantined(); q == "" || strings.Contains(q, "empty") {
		t.Errorf("a node that was wiped later says %q", q)
	}
}

// A node refuses to start from another node's data directory, and the error does not advise
// restoring a copy.
func TestAnotherNodesJournal(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	r := c.nodes[2]
	c.kill(2)
	r.cfg.Node = 1
	if err := r.tryStart(); err == nil || !strings.Contains(err.Error(), "belongs to node 2, but --node-id is 1; start with --node-id 2") {
		t.Errorf("node 1 on node 2's journal: %v", err)
	}
	r.cfg.Node = 2
	r.disk[1].cached[100] ^= 1
	if err := r.tryStart(); err == nil || !strings.Contains(err.Error(), "do not restore it from a copy: start a new node") {
		t.Errorf("node 2 on a rotten journal: %v", err)
	}
}

// A node that was already replaced cannot be replaced again.
func TestReplacedTwice(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	lead := c.leader(0)
	gone := c.other(lead)
	r := c.nodes[lead]
	for _, want := range []string{"", "", "NODE_GONE"} {
		next := uint64(4)
		if want != "" {
			next = 5
		}
		id := r.lastReq + 1
		r.request(step.Request{Kind: step.ReqReplace, Node: gone, NewNode: next, Address: fmt.Sprintf("node-%d", next)})
		c.pass(second)
		if reply := r.replies[id]; reply == nil || reply.Code != want {
			t.Errorf("replace node %d by %d: %+v, want %q", gone, next, reply, want)
		}
	}
}

// With Memory durability, the cluster's membership is still durable, but a power loss
// discards acknowledged messages.
func TestClusterInMemory(t *testing.T) {
	c := newCluster(t, 3, step.Config{Durability: step.Memory})
	c.publish(1, "OK", "a")
	for id := range uint64(3) {
		c.nodes[id+1].powerLoss(func(int) int { return 0 })
		c.nodes[id+1].outbox = nil
		delete(c.nodes, id+1)
	}
	for id := range uint64(3) {
		c.start(id + 1)
	}
	c.pass(3 * second)
	c.publish(1, "OK", "b")
	got := c.finishAll(c.consumer(c.leader(1), 10))
	if !slices.Equal(got, []string{"b"}) {
		t.Errorf("after the power was lost there are %q", got)
	}
}

// A small cached body has its own allocation, so it keeps neither its frame nor its entry in
// memory.
func TestASmallBodyKeepsNothingElse(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.nodes[c.leader(1)].dial().MultiPublish("t", slices.Repeat([][]byte{make([]byte, 1000)}, 60))
	c.pass(second)
	for id, n := range c.nodes {
		at := func(offset uint64) uintptr {
			m, _ := n.core.Group(1).Partitions[0].Messages.At(offset)
			return uintptr(unsafe.Pointer(unsafe.SliceData(m.Body)))
		}
		for i := range uint64(59) { // A separately allocated body takes 1024 bytes.
			if next := at(i+2) - at(i+1); at(i+1) == 0 || next < 1024 {
				t.Errorf("node %d: bodies %d and %d are %d bytes apart", id, i+1, i+2, next)
			}
		}
	}
}
