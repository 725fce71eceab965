package core

import (
	"strings"
	"testing"

	"pestle/broker/state"
	"pestle/broker/step"
)

// A new node is started without --join by mistake, and then again with it. Its directory
// already belongs to a cluster of its own, so it can never be added.
func TestNodeThatWasFirstStartedWithoutJoinExits(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	cfg := c.cfg
	cfg.Cluster = members(1, 2, 3, 4)
	r := c.boot(4, cfg)
	c.ask(1, addRequest(4))
	c.pass(second)
	c.kill(4)
	r.cfg.Join = true
	c.start(4)
	c.pass(2 * second)
	if !strings.Contains(r.exited, "first started without --join") {
		t.Fatalf("exited: %q", r.exited)
	}
	c.kill(4)
	c.bootJoining(4, 1)
	c.change(1, addRequest(4))
}

func TestJoinNeedsAnotherNodeInTheList(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	r := c.add(2, step.Config{Join: true, Cluster: members(2)})
	if err := r.tryStart(); err == nil || !strings.Contains(err.Error(), "lists only this node") {
		t.Errorf("got %v", err)
	}
}

func TestNodeThatStartsAfterItsRemovalIsQuarantined(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.ask(1, addRequest(4))
	c.change(1, removeRequest(4))
	r := c.bootJoining(4, 1)
	c.pass(2 * second)
	if got := r.core.Stats().Quarantine; !strings.Contains(got, "node 4 was replaced or removed") {
		t.Errorf("quarantine: %q; log: %q", got, r.logs)
	}
}

// The members respond to node 3 at its own address, so only they can report the mistake.
func TestSecondNodeWithTheIDOfAMemberIsReported(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.kill(3)
	cfg := c.cfg
	cfg.Join, cfg.Cluster = true, append(members(1, 2), step.Member{ID: 3, Address: "elsewhere"})
	c.boot(3, cfg)
	c.pass(second)
	if r := c.nodes[1]; !r.logged("ignoring a node that has the ID of another node peer=3 address=elsewhere") {
		t.Errorf("log: %q", r.logs)
	}
}

func TestReplacementAtTheAddressOfARunningMemberIsRefused(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.pass(2 * second)
	c.wantRefusal(1, step.Request{Kind: step.ReqReplace, Node: 3, NewNode: 4, Address: "node-2"}, "ADDRESS_USED", "node 2 is running at node-2")
	if reply := c.ask(1, step.Request{Kind: step.ReqReplace, Node: 3, NewNode: 4, Address: "node-3"}); reply.Code != "" {
		t.Errorf("replacement at the replaced node's address: %+v", reply)
	}
}

// After a crash, a node may know its cluster's feature level only once there is a leader.
func TestAddWaitsForTheFeatureLevelAfterACrash(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	for id := uint64(1); id <= 3; id++ {
		c.kill(id)
	}
	for id := uint64(1); id <= 3; id++ {
		c.start(id)
	}
	if level := c.nodes[2].core.Stats().Level; level != state.Level1 {
		t.Fatalf("the node already knows of level %d", level)
	}
	if reply := c.ask(2, addRequest(4)); reply.Code != "" {
		t.Errorf("got %+v", reply)
	}
}

// A new node copies a deferred message long after it was published. After a restart, it must
// not measure the delay from the time of the copy.
func TestAddedNodeKeepsDueTimesAcrossARestart(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.consumer(1, 0).hangUp()
	c.nodes[1].dial().DeferredPublish("t", 30_000, []byte("later"))
	published := c.now.Mono
	c.pass(20 * second)
	c.bootJoining(2, 1)
	c.change(1, addRequest(2))
	c.change(2, removeRequest(1))
	c.kill(1)
	c.restartAll()
	consumer := c.consumer(2, 1)
	c.until("the message is delivered", func() bool { return len(consumer.deliveries()) > 0 })
	if after := c.now.Mono - published; after < 30*second || after > 31*second {
		t.Errorf("delivered after %d ms, want 30 s", after/step.Millisecond)
	}
}
