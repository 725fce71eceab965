package core

import (
	"maps"
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

// A node that was never in the cluster can neither depose a leader nor make a member
// believe that it was removed.
func TestStrangerIsNotBelieved(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lead := c.leader(1)
	later := &pb.Message{Type: new(pb.MsgHeartbeat), From: new(uint64(77)), To: new(lead), Term: new(uint64(1000))}
	heartbeat := append([]byte{cluster.Raft}, replica.AppendMessage(codec.AppendInt(codec.AppendUint(nil, 1), 0), later)...)
	for range 2 { // A real peer's first frame would register it, and its second would be accepted.
		c.nodes[lead].step(step.Event{Kind: step.EvTold, Data: frameFrom(77, 77, lead, 0, heartbeat)})
		c.settle()
		for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
			c.nodes[id].step(step.Event{Kind: step.EvTold, Data: frameFrom(78, 78, id, 0, []byte{cluster.Retired})})
			c.settle()
			if why := c.nodes[id].core.Quarantined(); why != "" {
				t.Errorf("node %d is in quarantine: %s", id, why)
			}
		}
	}
	if v := c.nodes[lead].core.View(1); !v.Leads {
		t.Errorf("node %d leads no longer: %+v", lead, v)
	}
}

// A node that was down during a replacement accepts the new member as its leader, even
// though it learns of that member only from the member itself.
func TestNewNodeLeadsOneThatWasAway(t *testing.T) {
	c := newCluster(t, 5, step.Config{})
	c.publish(1, "OK", "a")
	away, lost := uint64(4), uint64(5)
	c.kill(away)
	c.kill(lost)
	c.pass(2 * second)
	cfg := c.cfg
	cfg.Join = true
	cfg.Cluster = []step.Member{{ID: 1, Address: "node-1", Learner: false}, {ID: 2, Address: "node-2", Learner: false}, {ID: 3, Address: "node-3", Learner: false}, {ID: 6, Address: "node-6", Learner: false}}
	c.boot(6, cfg)
	c.nodes[c.leader(0)].request(step.Request{Kind: step.ReqReplace, Node: lost, NewNode: 6, Address: "node-6"})
	c.pass(10 * second)
	for group := range uint32(2) {
		c.nodes[c.leader(group)].request(step.Request{Kind: step.ReqTransfer, Group: group, Node: 6})
	}
	c.pass(500 * step.Millisecond)
	if c.leader(0) != 6 || c.leader(1) != 6 {
		t.Fatal("node 6 does not lead: nothing is tested")
	}
	c.cut = func(from, to uint64) bool { return to == away && from != 6 }
	c.start(away)
	c.pass(second)
	c.same()
}
