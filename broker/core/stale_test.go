package core

import (
	"testing"

	"pestle/broker/step"
)

// A deposed metadata leader that still believes that it leads may see partitions and
// channels that its metadata does not have yet. It must not treat them as deleted.

func TestStaleLeaderDropsNoNewTopic(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.cut = func(from, to uint64) bool { return from == 1 || from == 3 && to == 1 } // Node 1 receives frames only from node 2.
	c.replaceLeader(1, 3)
	c.publish(2, "OK", "a")
	c.pass(2 * second)
	c.cut = nil
	c.pass(5 * second)
	wantBodies(t, c.finishAll(c.consumer(c.leader(1), 10)), "a")
}

func TestStaleLeaderClosesNoNewChannel(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	var late []step.Effect // Delayed frames from node 3 to node 1.
	mute := false
	c.carry = func(from uint64, told []step.Effect) (now []step.Effect) {
		for _, e := range told {
			switch {
			case from == 3 && e.Node == 1:
				late = append(late, e)
			case from != 1 || e.Node == 3 && !mute:
				now = append(now, e)
			}
		}
		return now
	}
	c.nodes[1].request(step.Request{Kind: step.ReqDrain, Node: 3, Undo: true}) // After this entry, the leader checks all channels.
	c.settle()
	mute = true
	c.replaceLeader(1, 3)
	c.nodes[2].dial().Subscribe("t", "ch")
	c.settle()
	for _, e := range late {
		c.nodes[1].step(step.Event{Kind: step.EvTold, Data: e.Data})
	}
	c.carry = nil
	c.pass(5 * second)
	wantBodies(t, c.finishAll(c.consumer(c.leader(1), 10)), "a")
}

// A node that has missed the deletion and re-creation of a name must not act on the old ID.
func TestStaleNodeManagesTheRecreatedName(t *testing.T) {
	for _, tc := range []struct {
		name    string
		request step.Request
		want    string
	}{
		{"delete the channel", step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "ch"}, "topic 1"},
		{"delete the topic", step.Request{Kind: step.ReqDelete, Topic: "t"}, "topic 1"},
		{"pause the topic", step.Request{Kind: step.ReqPause, Topic: "t"}, "topic 1, ch 0"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{})
			create := func() {
				c.manage(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t"})
				c.manage(1, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "ch"})
			}
			create()
			c.cut = func(_, to uint64) bool { return to == 3 }
			c.manage(1, step.Request{Kind: step.ReqDelete, Topic: "t", Channel: tc.request.Channel})
			create()
			c.cut = nil
			c.manage(3, tc.request)
			c.publish(1, "OK", "a")
			if got := c.backlog(1); got != tc.want {
				t.Errorf("the cluster holds %q, want %q", got, tc.want)
			}
		})
	}
}

// replaceLeader elects a new leader of the metadata group. The old leader gets no frames
// from the new one, and so still believes that it leads.
func (c *rigs) replaceLeader(old, by uint64) {
	c.t.Helper()
	for !c.nodes[by].core.View(0).Leads {
		c.pass(c.cfg.WithDefaults().Tick)
		c.nodes[by].core.consensus.Replicas[0].Group.Campaign()
		c.settle()
	}
	if !c.nodes[old].core.View(0).Leads || c.leader(1) != 2 {
		c.t.Fatal("the old leader knows that it leads no longer, or node 2 does not lead the messages")
	}
}
