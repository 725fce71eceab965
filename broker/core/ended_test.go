package core

import (
	"fmt"
	"testing"

	"pestle/broker/step"
)

// The entry that opens a channel on its partition may arrive after the channel was deleted.
// It must not create a hidden channel that takes the messages stored for the topic's next
// channel.
func TestChannelIsOpenedAfterItsEnd(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.cut = func(from, to uint64) bool { return from == 3 && to == c.leader(1) }
	cl := c.nodes[3].dial()
	cl.Subscribe("t", "ch")
	c.pass(50 * step.Millisecond)
	c.nodes[1].request(step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "ch"})
	c.pass(50 * step.Millisecond)
	cl.hangUp()
	c.cut = nil
	c.pass(second)
	wantBodies(t, c.finishAll(c.consumer(c.leader(1), 10)), "a")
	c.same()
}

// deleteManyTopics creates and deletes so many topics that a group, which remembers only
// its last 256 deletions, forgets all earlier ones.
func (c *rigs) deleteManyTopics(at uint64) {
	c.t.Helper()
	for i := range 257 {
		c.manage(at, step.Request{Kind: step.ReqCreateTopic, Topic: fmt.Sprint(i)})
		c.manage(at, step.Request{Kind: step.ReqDelete, Topic: fmt.Sprint(i)})
	}
}

// A delayed entry that opens a deleted channel is harmless, even if so many deletions
// followed that the group no longer remembers this one.
func TestChannelIsOpenedLongAfterItsEnd(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.cut = func(from, to uint64) bool { return from == 3 && to == 2 } // Node 2 leads the data group.
	c.nodes[3].dial().Subscribe("t", "ch")
	c.pass(50 * step.Millisecond)
	c.manage(1, step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "ch"})
	c.deleteManyTopics(1)
	c.cut = nil
	c.pass(second)
	wantBodies(t, c.finishAll(c.consumer(c.leader(1), 10)), "a")
	c.same()
}

// A client that subscribes at a node that has not yet learned of the channel's deletion is
// disconnected, and does not wait forever.
func TestSubscribedAfterTheEnd(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.consumer(1, 0).hangUp()
	lead := c.leader(0)
	lags := c.other(lead, c.leader(1))
	c.cut = func(from, to uint64) bool { return from == lags || to == lags }
	c.nodes[lead].request(step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "ch"})
	c.pass(200 * step.Millisecond)
	cl := c.consumer(lags, 1)
	c.cut = nil
	c.pass(second)
	if !cl.gone {
		t.Error("it waits for a channel that is gone")
	}
}

// A node that has not yet learned of a topic's deletion must not acknowledge a publish that
// would be deleted with the topic.
func TestTopicIsOpenedAfterItsEnd(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.cut = func(from, to uint64) bool { return from != 2 && to != 2 } // Node 1 leads the metadata group.
	c.nodes[1].request(step.Request{Kind: step.ReqDelete, Topic: "t"})
	c.pass(50 * step.Millisecond)
	p := c.nodes[3].dial()
	p.Publish("t", []byte("b"))
	c.pass(second)
	p.want()
	c.cut = nil
	c.pass(second)
	p.want("OK")
	wantBodies(t, c.finishAll(c.consumer(c.leader(1), 10)), "b")
	c.same()
}

// A node that missed a topic's deletion does not acknowledge a publish to it, even if so
// many deletions followed that the group has forgotten that one.
func TestTopicIsOpenedLongAfterItsEnd(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.cut = func(from, to uint64) bool { return from != 2 && to != 2 } // Node 1 leads the metadata group.
	c.manage(1, step.Request{Kind: step.ReqDelete, Topic: "t"})
	c.deleteManyTopics(1)
	p := c.nodes[3].dial()
	p.Publish("t", []byte("b"))
	c.pass(second)
	p.want()
	c.cut = nil
	c.pass(second)
	c.publish(3, "OK", "c")
	c.same()
}

// A topic's deletion is acknowledged only after its partition is deleted, so a message
// published after the acknowledgement is not deleted with it.
func TestDeleteWaitsForThePartition(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.cut = func(from, to uint64) bool { return from != 3 && to != 3 } // Node 1 leads the metadata group, and node 2 the data group.
	r := c.nodes[1]
	r.request(step.Request{Kind: step.ReqDelete, Topic: "t"})
	c.pass(second)
	if reply := r.replies[r.lastReq]; reply != nil {
		t.Errorf("the topic still takes messages, and the answer is %+v", reply)
	}
	c.cut = nil
	c.pass(second)
	if reply := r.replies[r.lastReq]; reply == nil || reply.Code != "" {
		t.Errorf("the answer is %+v", reply)
	}
	c.same()
}

// A new metadata leader closes a deleted channel on its partition, even if it learns only
// later that the channel is still open there.
func TestNextLeaderClosesDeletedChannel(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lags := func(from, to uint64) bool { return from == 2 && to == 3 } // Node 2 leads the data group.
	c.cut = lags
	c.nodes[2].dial().Subscribe("t", "ch")
	c.pass(100 * step.Millisecond)
	c.cut = func(from, to uint64) bool { return lags(from, to) || from+to == 3 }
	c.nodes[1].request(step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "ch"})
	c.settle()
	c.kill(1)
	c.pass(400 * step.Millisecond) // Let node 2's wait for node 1 time out.
	c.cut = nil
	c.nodes[3].core.consensus.Replicas[0].Group.Campaign()
	c.nodes[3].step(step.Event{Kind: step.EvTimer})
	c.settle()
	p := c.nodes[3].core.Group(1).Partitions[0]
	if !c.nodes[3].core.View(0).Leads || len(p.Channels) != 0 {
		t.Fatal("node 3 does not lead the metadata, or knows of the channel already")
	}
	c.pass(second)
	if c.same(); len(p.Channels) != 0 || len(c.nodes[3].core.Meta.ByName["t"].Channels) != 0 {
		t.Error("the channel is there for ever, and keeps every message")
	}
}

// A node creates a topic and then receives a snapshot in which the topic is already
// deleted. The next publish at that node creates the topic again.
func TestTopicIsMadeAgainBehindSnapshot(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 1 << 10})
	c.cut = func(_, to uint64) bool { return to == 3 }
	c.nodes[3].dial().Publish("t", []byte("a"))
	c.pass(100 * step.Millisecond)
	c.manage(1, step.Request{Kind: step.ReqDelete, Topic: "t"})
	for i := range 50 {
		c.manage(1, step.Request{Kind: step.ReqCreateTopic, Topic: fmt.Sprint(i)})
	}
	c.cut = nil
	c.pass(5 * second)
	if c.nodes[3].points[step.PointSnapshotInstalled] == 0 {
		t.Fatal("node 3 got no snapshot")
	}
	c.publish(3, "OK", "b")
}

// A node creates a topic and then receives a snapshot in which the topic is already
// deleted. If no client waits for the topic, the node does not create it again, even after
// a leader change.
func TestTopicIsNotMadeAgainForNobody(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 1 << 10})
	lead := c.leader(0)
	lags := c.other(lead)
	c.cut = func(_, to uint64) bool { return to == lags }
	c.nodes[lags].dial().Publish("t", []byte("a"))
	c.pass(100 * step.Millisecond)
	if c.nodes[lead].core.Meta.ByName["t"] == nil {
		t.Fatal("the topic was not made: nothing is tested")
	}
	c.pass(6 * second)
	c.manage(lead, step.Request{Kind: step.ReqDelete, Topic: "t"})
	for i := range 50 {
		c.manage(lead, step.Request{Kind: step.ReqCreateTopic, Topic: fmt.Sprint(i)})
	}
	c.cut = nil
	c.pass(5 * second)
	if c.nodes[lags].points[step.PointSnapshotInstalled] == 0 {
		t.Fatal("the node got no snapshot")
	}
	c.manage(lead, step.Request{Kind: step.ReqTransfer, Node: c.other(lead, lags)})
	c.pass(5 * second)
	if c.nodes[lead].core.Meta.ByName["t"] != nil {
		t.Error("a topic that was deleted is there again")
	}
}

// One group applies a deletion and forgets it while the request waits for another group.
func TestDeleteOutlastsAGroupsMemory(t *testing.T) {
	c := newRelayRigs(t, step.Config{Thresholds: step.Thresholds{MaxEnded: 1}}, 2)
	c.do(1, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "other"})
	at := c.leader(0)
	if at == c.lead || c.leader(1) == c.leader(2) {
		t.Fatal("the groups need different leaders")
	}
	c.cut = func(from, to uint64) bool { return from == at && to == c.lead }
	r := c.nodes[at]
	r.request(step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "ch"})
	first := r.lastReq
	r.request(step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "other"})
	if c.pass(200 * step.Millisecond); r.replies[first] != nil {
		t.Fatalf("the first partition still has the channel, and the answer is %+v", r.replies[first])
	}
	c.cut = nil
	if c.pass(2 * second); r.replies[first] == nil || r.replies[first].Code != "" {
		t.Errorf("the answer is %+v", r.replies[first])
	}
}

// A node learns of its own deletion only after its data group has applied it, and has forgotten it.
func TestDeleteAtANodeWhoseGroupHasForgottenIt(t *testing.T) {
	for _, channel := range []string{"", "ch"} {
		c := newCluster(t, 3, step.Config{Thresholds: step.Thresholds{MaxEnded: 1}})
		c.createChannel("t", "ch")
		c.createChannel("u", "ch")
		lead := c.leader(0)
		at := c.other(lead, c.leader(1))
		c.cut = func(from, to uint64) bool { return from == lead && to == at }
		r := c.nodes[at]
		r.request(step.Request{Kind: step.ReqDelete, Topic: "t", Channel: channel})
		first := r.lastReq
		c.pass(50 * step.Millisecond)
		c.must(lead, step.Request{Kind: step.ReqDelete, Topic: "u"})
		c.pass(50 * step.Millisecond)
		c.cut = nil
		c.pass(2 * second)
		if r.replies[first] == nil || r.replies[first].Code != "" {
			t.Errorf("channel %q: the answer is %+v", channel, r.replies[first])
		}
	}
}

// The same holds for topics with several partitions, whose deletions a group remembers as ranges.
func TestDeleteAtANodeWhoseGroupHasForgottenItsRange(t *testing.T) {
	c := newCluster(t, 3, step.Config{Thresholds: step.Thresholds{MaxEnded: 1}})
	c.pass(second)
	lead := c.leader(0)
	c.must(lead, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 2})
	c.must(lead, step.Request{Kind: step.ReqCreateTopic, Topic: "u", Partitions: 2})
	c.pass(second)
	at := c.other(lead, c.leader(1))
	c.cut = func(from, to uint64) bool { return from == lead && to == at }
	r := c.nodes[at]
	r.request(step.Request{Kind: step.ReqDelete, Topic: "t"})
	first := r.lastReq
	c.pass(50 * step.Millisecond)
	c.must(lead, step.Request{Kind: step.ReqDelete, Topic: "u"})
	c.pass(50 * step.Millisecond)
	c.cut = nil
	c.pass(2 * second)
	if r.replies[first] == nil || r.replies[first].Code != "" {
		t.Errorf("the answer is %+v", r.replies[first])
	}
}
