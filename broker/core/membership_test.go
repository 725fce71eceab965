package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/step"
	"pestle/history/random"
)

// members returns the member list that gives each node its usual test address.
func members(ids ...uint64) (list []step.Member) {
	for _, id := range ids {
		list = append(list, step.Member{ID: id, Address: fmt.Sprint("node-", id)})
	}
	return list
}

// bootJoining starts an empty node that waits to be added, and that knows the given nodes.
func (c *rigs) bootJoining(id uint64, knows ...uint64) *rig {
	cfg := c.cfg
	cfg.Join, cfg.Cluster = true, members(append(knows, id)...)
	return c.boot(id, cfg)
}

func addRequest(id uint64) step.Request {
	return step.Request{Kind: step.ReqAdd, Node: id, Address: fmt.Sprint("node-", id)}
}

func removeRequest(id uint64) step.Request { return step.Request{Kind: step.ReqRemove, Node: id} }

// ask sends a request to a node and lets time pass until it responds.
func (c *rigs) ask(at uint64, q step.Request) *step.Reply {
	c.t.Helper()
	r := c.nodes[at]
	r.request(q)
	id := r.lastReq
	c.until("the node responds", func() bool { return r.replies[id] != nil })
	return r.replies[id]
}

// until advances the simulated time, by at most a minute, until the condition is true.
func (c *rigs) until(what string, done func() bool) {
	c.t.Helper()
	for i := 0; !done(); i++ {
		if i > 1200 {
			c.t.Fatalf("timed out waiting until %s", what)
		}
		c.pass(50 * step.Millisecond)
	}
}

// completed reports whether a node's statistics show that an add or a removal is complete.
func completed(r *rig, q step.Request) bool {
	s := r.core.Stats()
	if q.Kind == step.ReqRemove {
		return slices.Contains(s.Removed, q.Node)
	}
	return len(s.Joining) == 0 && slices.ContainsFunc(s.Cluster, func(m step.Member) bool { return m.ID == q.Node })
}

// change makes a membership change through a node and waits until it is complete.
func (c *rigs) change(at uint64, q step.Request) {
	c.t.Helper()
	if reply := c.ask(at, q); reply.Code != "" {
		c.t.Fatalf("%+v: %+v", q, reply)
	}
	c.until("the change is complete", func() bool { return completed(c.nodes[at], q) })
}

func (c *rigs) wantRefusal(at uint64, q step.Request, code, text string) {
	c.t.Helper()
	if reply := c.ask(at, q); reply.Code != code || !strings.Contains(reply.Text, text) {
		c.t.Errorf("%+v: got %s %q, want %s with %q", q, reply.Code, reply.Text, code, text)
	}
}

// wantVoters checks the voters of every group on every running node.
func (c *rigs) wantVoters(want ...uint64) {
	c.t.Helper()
	for id, r := range c.nodes {
		for g := range uint32(r.core.GroupCount()) {
			if got := r.core.Voters(g); !slices.Equal(got, want) {
				c.t.Errorf("node %d, group %d: the voters are %v, want %v", id, g, got, want)
			}
		}
	}
}

// restartAll restarts every running node with the configuration that it has.
func (c *rigs) restartAll() {
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		c.kill(id)
		c.start(id)
	}
	c.pass(3 * second)
}

// A node that was first started without a peer address grows to five nodes, and shrinks to
// a single one that is not the original. After every change, all nodes restart with
// unchanged flags.
func TestGrowAndShrink(t *testing.T) {
	c := newCluster(t, 0, step.Config{DataGroups: 2})
	c.boot(1, c.cfg)
	c.pass(second)
	c.publish(1, "OK", "alone")
	want := []string{"alone"}
	c.wantRefusal(1, addRequest(2), "NO_PEER_ADDRESS", "--cluster 1=HOST:PORT")
	c.nodes[1].cfg.Cluster = members(1)
	c.restartAll()
	check := func(at uint64) {
		t.Helper()
		c.restartAll()
		c.wantVoters(slices.Sorted(maps.Keys(c.nodes))...)
		want = append(want, fmt.Sprint("message ", len(want)))
		c.publish(at, "OK", want[len(want)-1])
		c.same()
	}
	for id := uint64(2); id <= 5; id++ {
		c.bootJoining(id, 1)
		c.change(id-1, addRequest(id))
		c.change(1, addRequest(id)) // Repeating a request is harmless.
		check(id)
	}
	for len(c.nodes) > 1 {
		leader := c.leader(uint32(len(c.nodes) % 3))
		if c.nodes[1] != nil {
			leader = 1
		}
		c.change(leader, removeRequest(leader))
		c.kill(leader)
		c.change(c.other(), removeRequest(leader))
		check(c.other())
	}
	wantBodies(t, c.finishAll(c.consumer(c.leader(1), 100)), want...)
}

// A new node needs only a majority of the current voters, however many of the nodes in its
// configuration are gone or have not been added yet.
func TestJoinWithAnOutdatedList(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.change(1, removeRequest(3))
	c.kill(3)
	c.bootJoining(4, 2, 3, 5, 6)
	c.change(1, addRequest(4))
	c.kill(1)
	c.pass(3 * second)
	c.publish(4, "OK", "b")
	c.restartAll()
	c.wantVoters(1, 2, 4)
}

func TestRemovalThatCostsTheMajorityIsRefused(t *testing.T) {
	for name, q := range map[string]step.Request{
		"remove":           removeRequest(2),
		"replace --remove": {Kind: step.ReqReplace, Node: 2},
		"replace":          {Kind: step.ReqReplace, Node: 2, NewNode: 4, Address: "node-4"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{})
			c.kill(3) // The other nodes heard from node 3 a moment ago, which must not count.
			c.wantRefusal(1, q, "MAJORITY_AT_RISK", "no response from [3]")
			c.wantRefusal(2, q, "MAJORITY_AT_RISK", "no response from [3]")
			c.change(1, removeRequest(3))
			c.publish(1, "OK", "a")
			c.wantVoters(1, 2)
		})
	}
}

// A voter fails after a removal was accepted. The removed node keeps its vote until the
// cluster can do without it.
func TestRemovalWaitsForTheMajority(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.until("the leaders have just checked the membership", func() bool { return c.nodes[1].core.Ticks%20 < 2 })
	c.cut = func(from, to uint64) bool { return c.nodes[1].core.Meta.Member(2).Retired && (from == 3 || to == 3) }
	c.ask(1, removeRequest(2))
	c.pass(10 * second)
	c.publish(1, "OK", "a")
	c.cut = nil
	c.change(1, removeRequest(2))
}

func TestTheLastNodeIsNotRemoved(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.wantRefusal(1, removeRequest(1), "LAST_NODE", "only voter")
	c.wantRefusal(1, step.Request{Kind: step.ReqReplace, Node: 1}, "LAST_NODE", "only voter")
	c.ask(1, addRequest(2)) // Node 2 never starts.
	c.wantRefusal(1, removeRequest(1), "LAST_NODE", "only voter")
	c.change(1, removeRequest(2))
	c.publish(1, "OK", "a")

	c = newCluster(t, 2, step.Config{})
	c.nodes[1].request(removeRequest(2))
	c.nodes[2].request(removeRequest(1))
	c.pass(5 * second)
	codes := []string{c.nodes[1].replies[1].Code, c.nodes[2].replies[1].Code}
	if slices.Sort(codes); !slices.Equal(codes, []string{"", "LAST_NODE"}) {
		t.Errorf("two nodes remove each other: %q", codes)
	}
}

func TestInvalidAddsAreRefused(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.wantRefusal(1, step.Request{Kind: step.ReqAdd, Node: 2, Address: "elsewhere"}, "NODE_ID_USED", "already a member")
	c.wantRefusal(1, step.Request{Kind: step.ReqAdd, Node: 4, Address: "node-2"}, "ADDRESS_USED", "node 2 has the address")
	c.wantRefusal(1, step.Request{Kind: step.ReqAdd, Node: 4}, "INVALID_ADDRESS", "")
	c.wantRefusal(1, removeRequest(9), "UNKNOWN_NODE", "")
	c.change(1, removeRequest(3))
	c.wantRefusal(1, addRequest(3), "NODE_ID_USED", "never reused")
	c.bootJoining(4, 1)
	c.wantRefusal(4, addRequest(4), "NOT_A_MEMBER", "")

	c = newCluster(t, 3, step.Config{InitialLevel: 1})
	c.wantRefusal(1, addRequest(4), "FEATURE_LEVEL_TOO_LOW", "pestle cluster upgrade")
	c.change(1, removeRequest(3))
}

func TestLeaderIsRemovedAlthoughTheOtherNodeIsDrained(t *testing.T) {
	c := newCluster(t, 2, step.Config{})
	c.manage(1, step.Request{Kind: step.ReqDrain, Node: 2})
	c.pass(second)
	c.change(2, removeRequest(1))
	c.publish(2, "OK", "a")
}

// The survivor of a cluster of two loses power before it has recorded that it is alone. The
// removed node must still be there to vote for it.
func TestSurvivorLosesPowerAsItBecomesAlone(t *testing.T) {
	c := newCluster(t, 2, step.Config{})
	c.publish(1, "OK", "a")
	c.nodes[1].request(removeRequest(2))
	r := c.nodes[1]
	for len(r.core.Voters(0))+len(r.core.Voters(1)) > 2 {
		c.step()
	}
	for _, e := range r.outbox { // Node 2 learns of the commit, but node 1's disk does nothing more.
		c.nodes[2].step(step.Event{Kind: step.EvTold, Data: e.Data})
	}
	if completed(r, removeRequest(2)) {
		t.Error("the removal is reported as complete before it is durable")
	}
	r.powerLoss(func(int) int { return 0 })
	c.kill(1)
	c.pass(second)
	c.start(1)
	c.change(2, removeRequest(2))
	c.kill(2)
	c.restartAll()
	c.publish(1, "OK", "b")
}

// The cluster goes from 1 to 5 nodes and back to 1 while nodes lose power and are cut off
// at random moments. It loses no acknowledged message, and no member ends up excluded from
// Raft.
func TestMembershipChangesUnderFaults(t *testing.T) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { changeUnderFaults(t, random.New(seed+1)) })
	}
}

func changeUnderFaults(t *testing.T, draw *random.Stream) {
	c := newCluster(t, 1, step.Config{DataGroups: 2, LogBytes: 2 << 10, FileSize: 32 << 10})
	pick := func() uint64 {
		ids := slices.Sorted(maps.Keys(c.nodes))
		return ids[draw.Below(int64(len(ids)))]
	}
	published := map[string]*connection{}
	run := func() {
		body := fmt.Sprint("message ", len(published))
		published[body] = c.nodes[pick()].dial()
		published[body].Publish("t", []byte(body))
		for range draw.Below(300) {
			c.step()
		}
	}
	change := func(q step.Request) {
		for round := 0; ; round++ {
			if round > 200 {
				t.Fatalf("%+v does not complete", q)
			}
			at := pick()
			if completed(c.nodes[at], q) {
				return
			}
			c.nodes[at].request(q)
			run()
			switch victim := pick(); draw.Below(4) {
			case 0:
				c.nodes[victim].powerLoss(func(size int) int { return int(draw.Below(int64(size + 1))) })
				c.kill(victim)
				c.pass(draw.Below(second))
				c.start(victim)
			case 1:
				c.cut = func(from, to uint64) bool { return from == victim || to == victim }
				run()
				c.cut = nil
			}
			run()
		}
	}
	for id := uint64(2); id <= 5; id++ {
		c.bootJoining(id, pick())
		change(addRequest(id))
	}
	for len(c.nodes) > 1 {
		id := pick()
		change(removeRequest(id))
		c.kill(id)
	}
	c.restartAll()
	if why := c.nodes[c.other()].core.Quarantined(); why != "" {
		t.Fatal(why)
	}
	delivered, acknowledged := c.finishAll(c.consumer(c.other(), 100)), 0
	for body, p := range published {
		if slices.Contains(p.got(), "OK") {
			if acknowledged++; !slices.Contains(delivered, body) {
				t.Errorf("%q was acknowledged and is lost", body)
			}
		}
	}
	if acknowledged < 10 {
		t.Errorf("only %d of %d publishes were acknowledged", acknowledged, len(published))
	}
}

// While a new node copies a backlog, the members know how much it has left.
func TestJoiningNodeReportsProgress(t *testing.T) {
	c := newCluster(t, 1, step.Config{FileSize: 16 << 10})
	publishBacklog(c.nodes[1], c.settle, 5000)
	c.ask(1, addRequest(2))
	if j := c.nodes[1].core.Stats().Joining; len(j) != 1 || j[0] != (step.Joining{Node: 2}) {
		t.Fatalf("before node 2 starts: %+v", j)
	}
	c.bootJoining(2, 1)
	var pending []uint64
	for i := 0; !completed(c.nodes[1], addRequest(2)); i++ {
		c.step()
		if i%2 == 0 { // Let time pass while the snapshot is transferred.
			c.now.Mono += 25 * step.Millisecond
			c.nodes[1].now, c.nodes[2].now = c.now, c.now
		}
		if n := c.nodes[1].core.peers.Pending(2); n != 0 && !slices.Contains(pending, n) {
			pending = append(pending, n)
		}
	}
	if len(pending) < 2 || pending[0] > 5000 || pending[0] < pending[len(pending)-1] {
		t.Errorf("reported as left to copy: %v", pending)
	}
}

func TestLeaderForgetsTheSnapshotOfARemovedNode(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 1 << 10})
	c.createChannel("t", "ch")
	lead := c.topicLeader()
	lags := c.other(lead, c.leader(0))
	c.kill(lags)
	c.pass(2 * second)
	for range 20 {
		c.must(lead, publishing(0, numbered(0, 10)...))
	}
	c.pass(2 * second)
	isSending := func() bool { return c.nodes[lead].points[step.PointSnapshotSent] > 0 }
	c.cut = func(_, to uint64) bool { return to == lags && isSending() }
	c.start(lags)
	c.until("the leader sends a snapshot", isSending)
	c.kill(lags)
	c.change(lead, removeRequest(lags))
	c.must(lead, step.Request{Kind: step.ReqDelete, Topic: "t"})
	c.pass(10 * second)
	if what := c.nodes[lead].core.Leftover(); what != "" {
		t.Error(what)
	}
}
