package core

import (
	"bytes"
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

// eachItem passes each item of some frames to visit.
func eachItem(t testing.TB, told []step.Effect, visit func(to uint64, kind byte, body []byte)) {
	for _, e := range told {
		f, err := cluster.DecodeFrame(e.Data)
		if err != nil {
			t.Fatal(err)
		}
		for d := (codec.Decoder{In: f.Items}); len(d.In) > 0 && d.Err == nil; {
			visit(e.Node, d.Byte(), d.Bytes())
		}
	}
}

// A new link sends this entry in many pieces. It takes several election timeouts at slowLinkRate.
const largeEntryBytes, slowLinkRate = 600 << 10, 200 << 10

func TestLargeEntryOnSlowLinksLeavesTheGroupWritable(t *testing.T) {
	c := overloadCluster(t, slowLinkRate)
	leader := c.topicLeader()
	load, terms := newOfferedLoad(c.nodes[leader], largeEntryBytes, 0), c.terms(leader)
	load.send()
	c.run(9*second/2, load.advance)
	if load.outcomes[""] != 1 {
		t.Errorf("the outcomes are %v, want one acknowledgement", load.outcomes)
	}
	if load.points[step.PointReadOnly] > 0 {
		t.Error("the group was read-only")
	}
	if now := c.terms(leader); now != terms {
		t.Errorf("there were %d elections", now-terms)
	}
}

func TestLostMajorityMakesAGroupReadOnlyDuringALargeEntry(t *testing.T) {
	for name, x := range map[string]struct {
		nodes, lost int
		lose        func(c *rigs, id uint64)
	}{
		"two of three nodes die":   {3, 2, (*rigs).kill},
		"three of five nodes die":  {5, 3, (*rigs).kill},
		"three of five disks hang": {5, 3, func(c *rigs, id uint64) { c.nodes[id].hung = true }},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSlowLinks(newCluster(t, x.nodes, step.Config{FileSize: 4 << 20}), map[uint64]int64{})
			c.createChannel("t", "ch")
			leader := c.topicLeader()
			followers := slices.DeleteFunc(c.runningIDs(), func(id uint64) bool { return id == leader })
			for _, id := range followers[x.lost:] {
				c.rate[id] = slowLinkRate / 4 // The entry keeps moving to this node throughout.
			}
			for _, id := range followers[:x.lost] {
				x.lose(c.rigs, id)
			}
			load := newOfferedLoad(c.nodes[leader], largeEntryBytes, 0)
			load.send()
			c.run(3*second, load.advance)
			if _, refused := load.core.consensus.Refusal(load.core.Meta.ByName["t"].Group); !refused {
				t.Error("the group accepts publishes without a majority")
			}
		})
	}
}

// A busy disk excuses a late commit, but must not hide that the majority is gone.
func TestLostMajorityMakesAGroupReadOnlyWhileTheLeadersDiskIsBusy(t *testing.T) {
	const syncTime = 400 * step.Millisecond
	for name, lose := range map[string]func(c *rigs, id uint64){
		"the followers die":         (*rigs).kill,
		"the followers' disks hang": func(c *rigs, id uint64) { c.nodes[id].hung = true },
	} {
		t.Run(name, func(t *testing.T) {
			c := overloadCluster(t, 0)
			leaderID := c.topicLeader()
			leader := c.nodes[leaderID]
			for _, id := range c.runningIDs() {
				if id != leaderID {
					lose(c.rigs, id)
				}
			}
			load := newOfferedLoad(leader, 32<<10, 1<<20)
			wasBusy := false
			for range 4 * second / syncTime {
				leader.hung = true
				c.run(syncTime, load.advance)
				wasBusy = wasBusy || leader.core.writer.IsBusy()
				leader.hung = false
				c.settle()
			}
			if !wasBusy {
				t.Fatal("the leader's disk was never busy")
			}
			if _, refused := leader.core.consensus.Refusal(leader.core.Meta.ByName["t"].Group); !refused {
				t.Error("the group accepts publishes without a majority")
			}
		})
	}
}

func TestLargeEntriesSurviveDuplicatedAndLostPieces(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 4 << 20})
	c.createChannel("t", "ch")
	c.twice = true
	pieces := map[[2]uint64]int{}
	c.carry = func(from uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) (lost bool) {
			eachItem(t, []step.Effect{e}, func(to uint64, kind byte, _ []byte) {
				if kind == cluster.Piece {
					pieces[[2]uint64{from, to}]++
					lost = lost || pieces[[2]uint64{from, to}] == 2
				}
			})
			return lost
		})
	}
	body := bytes.Repeat([]byte("0123456789"), 20_000)
	c.must(c.other(c.topicLeader()), step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{body}})
	c.pass(second)
	if len(pieces) != 3 {
		t.Errorf("the links %v have carried pieces, want the one to the leader and the two from it", pieces)
	}
	c.same()
	if got := c.consumeAll(); !slices.Equal(got, []string{string(body)}) {
		t.Errorf("the consumer gets %d messages, want only the published one", len(got))
	}
}

func TestDataForADeadOrRemovedNodeIsDropped(t *testing.T) {
	for name, removed := range map[string]bool{"dead": false, "removed": true} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{FileSize: 4 << 20})
			c.createChannel("t", "ch")
			leader := c.topicLeader()
			gone := c.other(leader, c.leader(0))
			c.kill(gone)
			c.must(leader, step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{make([]byte, largeEntryBytes)}})
			if c.nodes[leader].core.peers.Leftover() == "" {
				t.Fatal("nothing waits for the node")
			}
			if removed {
				c.change(leader, removeRequest(gone))
			}
			c.until("the link is empty", func() bool { return c.nodes[leader].core.peers.Leftover() == "" })
		})
	}
}

// Raft repeats a probe for each heartbeat response, and so would send the same entries again and again.
func TestProbesGoWithoutEntries(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.createChannel("t", "ch")
	leader := c.topicLeader()
	behind := c.other(leader)
	c.kill(behind)
	c.publish(leader, "OK", "a", "b")
	c.start(behind)
	s := c.nodes[leader].core.consensus.Replica(c.nodes[leader].core.Meta.ByName["t"].Group)
	probes, entries := 0, 0
	c.carry = func(_ uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) (lost bool) {
			eachItem(t, []step.Effect{e}, func(to uint64, kind byte, body []byte) {
				d := codec.Decoder{In: body}
				if to != behind || kind != cluster.Raft || d.Uint32() != s.ID {
					return
				}
				d.Int()
				if m, _ := replica.DecodeMessage(d.In); m.GetType() == pb.MsgApp && slices.Contains(s.Group.Probed(), behind) {
					probes++
					entries += len(m.GetEntries())
					lost = true
				}
			})
			return lost
		})
	}
	c.until("the leader has repeated its probe", func() bool { return probes >= 3 })
	if entries > 0 {
		t.Errorf("%d probes carry %d entries", probes, entries)
	}
	c.carry = nil
	c.pass(second)
	c.same()
}
