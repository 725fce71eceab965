package core

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pestle/broker/step"
)

// ephemeralAt connects to a node and subscribes to the ephemeral channel of topic t.
func (c *rigs) ephemeralAt(node uint64, ready int64) *connection {
	cl := c.nodes[node].dial()
	cl.Subscribe("t", "ch#ephemeral")
	cl.Ready(ready)
	c.pass(100 * step.Millisecond)
	return cl
}

// wantChannels checks that every node reports the wanted number of channels for the topic.
func (c *rigs) wantChannels(when string, want int) {
	c.t.Helper()
	c.pass(100 * step.Millisecond)
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		core := c.nodes[id].core
		if meta, here := len(core.Meta.ByName["t"].Channels), len(core.stats("t", "").Topics[0].Channels); meta != want || here != want {
			c.t.Errorf("%s: node %d has %d channels, and %d in the metadata; want %d", when, id, here, meta, want)
		}
	}
}

// An ephemeral channel exists while it has a client at any node, and is deleted when the
// last client leaves, whichever node leads the metadata group.
func TestEphemeralChannelOfACluster(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a", "b", "c")
	lead := c.leader(1)
	consumer := c.ephemeralAt(lead, 0)
	for range 3 {
		c.nodes[lead].request(step.Request{Kind: step.ReqTransfer, Group: 0, Node: c.other(c.leader(0))})
		c.pass(2 * second)
		c.wantChannels("with a client at one node", 1)
	}
	elsewhere := c.ephemeralAt(c.other(lead), 0)
	consumer.Ready(1)
	if got := fmt.Sprint(c.finishAll(consumer)); got != "[a b c]" {
		t.Errorf("the client got %s", got)
	}
	consumer.hangUp()
	c.wantChannels("with a client at a node that does not lead the topic", 1)
	if elsewhere.gone {
		t.Error("that client was sent away")
	}
	elsewhere.hangUp()
	c.wantChannels("with no client", 0)
	c.same()
}

// When the broker disconnects the clients of an ephemeral channel, as a leader change does at
// feature level 1, the channel is kept until they reconnect, with the messages published in
// the meantime.
func TestEphemeralChannelWaitsForItsClients(t *testing.T) {
	c := newCluster(t, 3, step.Config{InitialLevel: 1})
	c.publish(1, "OK", "a")
	lead := c.leader(1)
	consumer := c.ephemeralAt(lead, 1)
	c.finishAll(consumer)
	c.nodes[lead].request(step.Request{Kind: step.ReqTransfer, Group: 1, Node: c.other(lead)})
	c.pass(second)
	if !consumer.gone {
		t.Fatal("the client was not sent away: nothing was tested")
	}
	c.publish(lead, "OK", "b")
	c.pass(clientPatience / 2) // Leadership has returned to the original node.
	consumer = c.ephemeralAt(lead, 1)
	if got := fmt.Sprint(c.finishAll(consumer)); got != "[b]" {
		t.Errorf("the client got %s", got)
	}
	c.pass(2 * clientPatience)
	c.wantChannels("with a client", 1)
	consumer.hangUp()
	c.wantChannels("with no client", 0)
}

// An ephemeral channel survives while the node of its only client is down. It is deleted
// when that node is replaced, or when the client does not reconnect soon after a restart.
func TestEphemeralChannelOfANodeThatEnds(t *testing.T) {
	for _, replaced := range []bool{false, true} {
		t.Run(fmt.Sprint("replaced: ", replaced), func(t *testing.T) {
			c := newCluster(t, 3, step.Config{})
			c.publish(1, "OK", "a")
			end := c.other(c.leader(0))
			c.ephemeralAt(end, 1)
			c.kill(end)
			c.pass(2 * clientPatience)
			c.wantChannels("while the node is down", 1)
			if replaced {
				c.nodes[c.leader(0)].request(step.Request{Kind: step.ReqReplace, Node: end})
			} else {
				c.start(end)
				c.pass(clientPatience / 2)
				c.wantChannels("soon after its start", 1)
				c.pass(clientPatience)
			}
			c.wantChannels("when nobody came back", 0)
		})
	}
}

// A channel can be deleted while its messages are being read from disk for a client.
func TestChannelGoesWhileBodiesAreRead(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a", "b", "c")
	c := r.consumer("t", "ch", 0)
	r.evictBodies()
	c.Ready(2)
	for len(r.reads) == 0 {
		if !r.work() {
			t.Fatal("nothing is read: nothing was tested")
		}
	}
	r.core.clients.ProposeClose(r.core.Meta.ByName["t"], r.core.delivery.Channel(1, 1).State.ID)
	reads := r.reads
	r.reads = nil // Simulate a slow disk.
	r.dial().publish("t", "d")
	r.reads = reads
	r.settle()
	if !c.gone || len(r.core.delivery.Channels) != 0 {
		t.Errorf("the client was sent away: %t; %d channels", c.gone, len(r.core.delivery.Channels))
	}
}

// A node proposes an entry when its last client leaves an ephemeral channel. If the node is
// then killed, that entry must not cancel a subscription made after the restart, however
// late it arrives.
func TestLateLeaveOfAnEarlierLife(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	node := c.other(c.leader(0))
	c.ephemeralAt(node, 1).hangUp()
	var late []step.Effect
	c.carry = func(from uint64, told []step.Effect) []step.Effect {
		if from != node {
			return told
		}
		late = append(late, told...)
		return nil
	}
	c.settle()
	c.kill(node)
	c.carry = nil
	c.start(node)
	c.pass(second)
	consumer := c.ephemeralAt(node, 1)
	for _, e := range late {
		c.nodes[e.Node].step(step.Event{Kind: step.EvTold, Data: e.Data})
	}
	c.pass(second)
	c.wantChannels("with a client that came after the restart", 1)
	if consumer.gone {
		t.Error("the client was sent away")
	}
}

// An ephemeral topic is deleted with its last channel, however that channel is removed. A
// later client creates the topic again.
func TestEphemeralTopic(t *testing.T) {
	r := newRig(t, step.Config{})
	for name, end := range map[string]func(*connection){
		"ch#ephemeral": func(c *connection) { c.hangUp() },
		"ch": func(*connection) {
			r.request(step.Request{Kind: step.ReqDelete, Topic: "t#ephemeral", Channel: "ch"})
		},
	} {
		c := r.consumer("t#ephemeral", name, 1)
		r.dial().publish("t#ephemeral", name)
		c.want(name + "/1")
		end(c)
		r.pass(second)
		if len(r.core.Meta.Topics) != 0 || len(r.core.Groups[0].Partitions) != 0 {
			t.Errorf("with channel %s there are %d topics and %d partitions left", name, len(r.core.Meta.Topics), len(r.core.Groups[0].Partitions))
		}
	}
}

// Removing a node deletes the ephemeral channels that only it uses. A subscription that waits there for such a
// channel to be opened is tried again at once, and not only with the next unrelated event.
func TestRemovalWakesAWaitingSubscription(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.pass(5 * second)
	metaLead, dataLead := c.leader(0), c.leader(1)
	removed := c.other(metaLead, dataLead)
	c.cut = func(from, to uint64) bool { return from != metaLead && to != metaLead }
	c.ephemeralAt(removed, 1)
	r := c.nodes[removed]
	if len(r.core.Meta.ByName["t"].Channels) != 1 || len(r.core.clients.Works) != 1 {
		t.Fatal("the subscription does not wait for its channel: nothing was tested")
	}
	c.nodes[metaLead].request(step.Request{Kind: step.ReqReplace, Node: removed})
	c.until("the node learns of its removal", func() bool { return r.core.Meta.Member(removed).Retired })
	if len(r.core.clients.Works) != 1 {
		t.Fatal("the subscription has ended: nothing was tested")
	}
	if changed := r.core.WakeNeedlessly(&step.Effects{}); changed != "" {
		t.Errorf("waking the subscription has %s", changed)
	}
}
