package core

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// frameFrom builds a frame as a node outside the cluster would send it.
func frameFrom(from, instance, to, known uint64, items ...[]byte) []byte {
	var data []byte
	for _, item := range items {
		data = append(append(data, item[0]), codec.AppendWord(nil, string(item[1:]))...)
	}
	return cluster.Frame{From: from, Instance: instance, To: to, Known: known, Address: "elsewhere", Begun: true, Levels: cluster.Levels{Supported: state.MaxLevel}, Items: data}.Append(nil)
}

func sealFrame(data []byte) []byte {
	return binary.LittleEndian.AppendUint32(data, crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
}

// A node that is quarantined (excluded from Raft) sends no more frames, not even responses
// that were waiting for a sync.
func TestQuarantineIsSilent(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lead := c.leader(1)
	node := c.other(lead)
	r := c.nodes[node]
	p := c.nodes[lead].dial()
	p.Publish("t", []byte("b"))
	for len(r.changes) == 0 { // Run until the entry's journal write is pending.
		c.step()
	}
	r.outbox = nil
	r.core.consensus.EnterQuarantine("a test wants it", &r.fx)
	c.carry = func(from uint64, told []step.Effect) []step.Effect {
		for _, e := range told {
			if from == node {
				t.Errorf("a node in quarantine tells node %d items %v", e.Node, itemKinds(e.Data))
			}
		}
		return told
	}
	c.pass(second)
	if got := fmt.Sprint(p.got()); got != "[OK]" {
		t.Errorf("the others go on: %s", got)
	}
	if r.core.stats("", "").Quarantine == "" || r.exited != "" {
		t.Error("a node in quarantine does not tell why")
	}
	r.step(step.Event{Kind: step.EvStop})
	c.pass(3 * second)
	if !r.stopped {
		t.Error("a node in quarantine does not stop")
	}
}

// A node that knows nothing about a group yet does not notify another node that it was
// removed from the cluster.
func TestNoGroupNeedsIt(t *testing.T) {
	c := newCluster(t, 3, step.Config{DataGroups: 2})
	c.publish(1, "OK", "a")
	r := c.nodes[1]
	members := r.core.Meta
	members.ChangeMembers(state.MembersChange{Verb: state.MemberReplace, Node: 3, NewNode: 4, Address: "node-4"})
	drop := func(s *consensus.Replica) {
		s.Log.Conf.Voters = slices.DeleteFunc(slices.Clone(s.Log.Conf.Voters), func(id uint64) bool { return id == 3 })
	}
	drop(r.core.consensus.Replicas[0])
	if r.core.consensus.Retired(3) {
		t.Error("node 3 is let go while groups 1 and 2 have it")
	}
	all := r.core.consensus.Replicas
	r.core.consensus.Replicas = all[:1]
	if r.core.consensus.Retired(3) {
		t.Error("node 3 is let go by a node that knows nothing of groups 1 and 2")
	}
	r.core.consensus.Replicas = []*consensus.Replica{all[0], {ID: 1, Log: &replica.Log{}}, {ID: 2, Log: &replica.Log{}}}
	if r.core.consensus.Retired(3) {
		t.Error("node 3 is let go by a node that does not know who is in groups 1 and 2")
	}
	r.core.consensus.Replicas = all
	drop(all[1])
	drop(all[2])
	if r.core.consensus.Retired(3) {
		t.Error("node 3 is let go before node 4 has its place")
	}
	for _, s := range all {
		s.Log.Conf.Voters = append(s.Log.Conf.Voters, 4)
	}
	if !r.core.consensus.Retired(3) {
		t.Error("node 3 is not let go though no group has it")
	}
}

// A new node takes part in Raft once a majority of its peers have recorded its identity.
// Only the nodes in its configuration count towards that majority.
func TestStrangersAttestNothing(t *testing.T) {
	r := newRig(t, step.Config{Node: 1, Cluster: []step.Member{{ID: 1, Address: "a", Learner: false}, {ID: 2, Address: "b", Learner: false}, {ID: 3, Address: "c", Learner: false}}})
	instance := r.core.peers.Identity.Instance
	for node := uint64(7); node < 12; node++ {
		for range 2 { // The first frame registers the sender. The second confirms that the sender has recorded node 1.
			r.step(step.Event{Kind: step.EvTold, Data: frameFrom(node, node, 1, instance, []byte{cluster.Welcome})})
			r.settle()
		}
	}
	r.pass(second)
	if r.core.peers.Identity.Born {
		t.Error("strangers have attested that the node is new")
	}
	for node := uint64(2); node < 4; node++ {
		for range 2 {
			r.step(step.Event{Kind: step.EvTold, Data: frameFrom(node, node, 1, instance, []byte{cluster.Welcome})})
			r.settle()
		}
	}
	r.pass(second)
	if !r.core.peers.Identity.Born {
		t.Error("all others have attested that the node is new, and it does not take part")
	}
}

// If two nodes use the same ID, the second is ignored and the first keeps working.
func TestTwoNodesWithOneID(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	twin := &rig{
		t: t, cfg: c.cfg, now: c.now, disk: map[uint64]*diskFile{},
		clients: map[step.ConnID]*connection{}, replies: map[step.RequestID]*step.Reply{},
	}
	twin.cfg.Node, twin.cfg.Salt, twin.cfg.FileSize = 2, 999_000, 64<<10
	twin.start()
	for range 40 {
		c.pass(50 * step.Millisecond)
		twin.now = c.now
		twin.step(step.Event{Kind: step.EvTimer})
		twin.settle()
		for _, e := range twin.outbox {
			if to := c.nodes[e.Node]; to != nil && e.Node != 2 {
				to.step(step.Event{Kind: step.EvTold, Data: e.Data})
				// Frames for node 2 may reach the second node with that ID.
				for _, back := range to.outbox {
					if back.Node == 2 {
						twin.step(step.Event{Kind: step.EvTold, Data: back.Data})
					}
				}
			}
		}
		twin.outbox = nil
	}
	if twin.core.peers.Identity.Born || !strings.Contains(twin.core.Quarantined(), "a node ID is never reused") {
		t.Errorf("the twin of node 2 takes part: %q", twin.core.Quarantined())
	}
	c.publish(2, "OK", "b")
	c.same()
}

// Frames from nodes outside the cluster have no effect, and a flood of them does not grow
// the receiver's state.
func TestFramesOfStrangers(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	r := c.nodes[1]
	instance := r.core.peers.Identity.Instance
	shared := r.core.Meta.Checkpoint()
	for name, frame := range map[string][]byte{
		"to another node":              frameFrom(9, 9, 2, 0, []byte{cluster.Hello}),
		"to another instance":          frameFrom(9, 9, 1, instance+1, []byte{cluster.Hello}),
		"from this node":               frameFrom(1, 9, 1, 0, []byte{cluster.Retired}),
		"an impostor retires it":       frameFrom(2, 9, 1, instance, []byte{cluster.Retired}),
		"an impostor hands in a topic": frameFrom(2, 9, 1, instance, append([]byte{cluster.Forward, 0}, state.TopicCreate{Name: "x"}.Encode()...)),
	} {
		r.step(step.Event{Kind: step.EvTold, Data: frame})
		c.settle()
		if r.core.Quarantined() != "" || r.exited != "" || string(r.core.Meta.Checkpoint()) != string(shared) {
			t.Errorf("%s: the node is another: %q", name, r.core.Quarantined())
		}
	}
	if _, met := r.core.peers.Identity.Known[9]; met {
		t.Error("the node remembers who was not speaking to it")
	}
	files := r.core.writer.Current().Seq
	for i := range uint64(2000) {
		r.step(step.Event{Kind: step.EvTold, Data: frameFrom(2, 100+i, 1, instance, []byte{cluster.Hello})})
		r.step(step.Event{Kind: step.EvTold, Data: frameFrom(10, 10, 1, instance, []byte{cluster.Hello})})
	}
	c.settle()
	if grown := r.core.writer.Current().Seq - files; grown > 1 || len(r.core.peers.Identity.Known) > 3 {
		t.Errorf("a storm of hellos takes %d files, and %d nodes are remembered", grown, len(r.core.peers.Identity.Known))
	}
	c.publish(1, "OK", "b")
	c.same()
}

// A new peer's identity is recorded even if the current journal file is full and the node
// is otherwise idle.
func TestNodeIsMetWhenTheFileIsFull(t *testing.T) {
	r := newCluster(t, 3, step.Config{FileSize: 4 << 10}).nodes[1]
	for node := uint64(4); node < 60; node++ {
		r.core.Meta.AddMember(node, "elsewhere")
		for n := 0; r.core.peers.InstanceOf(node) == 0; n++ {
			if n > 10 {
				t.Fatalf("node %d is not remembered; file %d has room for %d bytes", node, r.core.writer.Current().Seq, r.core.writer.Room())
			}
			r.step(step.Event{Kind: step.EvTold, Data: frameFrom(node, node, 1, 0, []byte{cluster.Hello})})
			r.settle()
		}
	}
	if r.core.writer.Current().Seq < 2 {
		t.Error("one file had room for all: nothing is tested")
	}
}
