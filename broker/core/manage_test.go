package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/step"
)

// manage sends an admin request to a node and checks that it succeeds.
func (c *rigs) manage(at uint64, q step.Request) {
	c.t.Helper()
	r := c.nodes[at]
	r.request(q)
	id := r.lastReq
	c.pass(200 * step.Millisecond)
	if reply := r.replies[id]; reply == nil || reply.Code != "" {
		c.t.Fatalf("%+v at node %d: %+v", q, at, reply)
	}
}

// backlog describes the messages in topic t and its channels, according to one node's
// statistics.
func (c *rigs) backlog(at uint64) string {
	s := c.nodes[at].core.stats("t", "")
	if len(s.Topics) == 0 {
		return "none"
	}
	t := s.Topics[0]
	line := fmt.Sprintf("topic %d", t.Depth)
	for _, ch := range t.Channels {
		line += fmt.Sprintf(", %s %d", ch.Name, ch.Depth)
	}
	return line
}

// Admin operations on topics and channels take effect on every node, whichever node
// receives them, and survive a leader change and a restart.
func TestTopicsAndChannelsAreManaged(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			c := newCluster(t, nodes, step.Config{})
			at := uint64(nodes)
			want := func(text string) {
				t.Helper()
				for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
					if got := c.backlog(id); got != text {
						t.Errorf("node %d holds %q, want %q", id, got, text)
					}
				}
				c.same()
			}
			again := func() {
				t.Helper()
				lead := c.leader(c.nodes[1].core.Meta.ByName["t"].Group)
				c.kill(lead)
				c.pass(2 * second)
				c.start(lead)
				c.pass(6 * second)
			}
			c.publish(at, "OK", "a", "b")
			want("topic 2")
			c.manage(at, step.Request{Kind: step.ReqEmpty, Topic: "t"})
			want("topic 0")
			c.publish(at, "OK", "c")
			c.manage(at, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "ch"})
			c.manage(at, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "other"})
			want("topic 0, ch 1, other 0")

			c.manage(at, step.Request{Kind: step.ReqPause, Topic: "t", Channel: "ch"})
			again()
			cl := c.consumer(c.leader(c.nodes[1].core.Meta.ByName["t"].Group), 10)
			cl.want()
			c.manage(at, step.Request{Kind: step.ReqResume, Topic: "t", Channel: "ch"})
			wantBodies(t, c.finishAll(cl), "c")

			c.manage(at, step.Request{Kind: step.ReqPause, Topic: "t"})
			c.publish(at, "OK", "held", "too")
			cl.want()
			want("topic 2, ch 0, other 0")
			again()
			want("topic 2, ch 0, other 0")
			c.manage(at, step.Request{Kind: step.ReqResume, Topic: "t"})
			want("topic 0, ch 2, other 2")
			cl = c.consumer(c.leader(c.nodes[1].core.Meta.ByName["t"].Group), 10)
			wantBodies(t, c.finishAll(cl), "held", "too")

			c.manage(at, step.Request{Kind: step.ReqPause, Topic: "t"})
			c.publish(at, "OK", "never seen")
			c.manage(at, step.Request{Kind: step.ReqEmpty, Topic: "t"})
			want("topic 0, ch 0, other 2")
			c.manage(at, step.Request{Kind: step.ReqResume, Topic: "t"})
			c.publish(at, "OK", "d")
			wantBodies(t, c.finishAll(cl), "d")

			c.manage(at, step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "other"})
			want("topic 0, ch 0, other 0")
			c.manage(at, step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "ch"})
			if !cl.gone {
				t.Error("the consumer of a channel that was deleted stays")
			}
			want("topic 0, other 0")
			c.publish(at, "OK", "e")
			c.manage(at, step.Request{Kind: step.ReqDelete, Topic: "t"})
			want("none")
			for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
				for _, g := range c.nodes[id].core.Groups {
					if len(g.Partitions) > 0 {
						t.Errorf("node %d keeps a partition of a topic that was deleted", id)
					}
				}
			}
			c.publish(at, "OK", "f")
			want("topic 1")
		})
	}
}

// When a channel is emptied, its consumer stays connected, has nothing in flight, and
// receives later messages.
func TestEmptyUnderDelivery(t *testing.T) {
	r := newRig(t, step.Config{})
	cl, p := r.consumer("t", "ch", 2), r.dial()
	p.publish("t", "a", "b", "c")
	p.DeferredPublish("t", 1000, []byte("later"))
	p.want("OK")
	held := cl.deliveries()
	if len(held) != 2 {
		t.Fatalf("%d messages are in flight", len(held))
	}
	r.hung = true
	r.request(step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	cl.Finish(held[0].ID)
	r.pass(100 * step.Millisecond) // The message's delivery is recorded in the log after the entry that empties the channel.
	r.hung = false
	r.settle()
	if reply := r.replies[r.lastReq]; reply == nil || reply.Code != "" {
		t.Fatalf("%+v", reply)
	}
	cl.Finish(held[1].ID)
	if got := fmt.Sprint(cl.got()); !strings.Contains(got, "E_FIN_FAILED") {
		t.Errorf("finishing what was forgotten: %s", got)
	}
	p.publish("t", "d")
	r.pass(2 * second)
	cl.want("d/1")
	if s := r.stats("t", "ch"); s.InFlight != 1 || s.Depth != 0 || s.Deferred != 0 {
		t.Errorf("%+v", s)
	}
	r.restart()
	wantBodies(t, finishAll(r.consumer("t", "ch", 10)), "d")
}

// One unconsumed channel can fill the disk for all topics. Deleting or emptying it frees
// space, even if the disk is completely full.
func TestDeletingMakesRoom(t *testing.T) {
	for _, q := range []step.Request{
		{Kind: step.ReqDelete, Topic: "t", Channel: "ch"}, {Kind: step.ReqEmpty, Topic: "t", Channel: "ch"}, {Kind: step.ReqDelete, Topic: "t"},
	} {
		r := newRig(t, step.Config{FileSize: 16 << 10})
		r.consumer("t", "ch", 0).hangUp()
		r.settle()
		refused := ""
		for n := 0; refused == ""; n++ {
			r.noRoom = n > 100
			p := r.dial()
			p.Publish("t", []byte(strings.Repeat("x", 500)))
			if got := fmt.Sprint(p.got()); got != "[OK]" {
				refused = got
			}
			if n > 1000 {
				t.Fatal("the disk never gets full")
			}
		}
		if reply := r.request(q); reply == nil || reply.Code != "" {
			t.Fatalf("%+v on a full disk: %+v; %s", q, reply, refused)
		}
		r.pass(2 * second)
		r.dial().publish("other", "a")
		for range 40 {
			r.dial().publish("other", strings.Repeat("x", 500))
		}
		if n := len(r.core.writer.Files); n > 3 {
			t.Errorf("%d files are kept for nothing", n)
		}
	}
}

// A publish that races with the deletion of its topic is either refused or retried, and
// blocks no other client.
func TestPublishWhileItsTopicIsDeleted(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lead := c.leader(c.nodes[1].core.Meta.ByName["t"].Group)
	at := c.other(lead)
	r := c.nodes[at]
	r.request(step.Request{Kind: step.ReqDelete, Topic: "t"})
	for range 50 {
		p := r.dial()
		p.Publish("t", []byte("x"))
		cl := c.nodes[lead].dial()
		cl.Subscribe("t", "ch")
		c.pass(2 * step.Millisecond)
		defer func() {
			if got := fmt.Sprint(p.got()); got != "[OK]" && !strings.Contains(got, "E_PUB_FAILED the topic was deleted") {
				t.Errorf("a publish meanwhile: %s", got)
			}
		}()
	}
	c.pass(6 * second)
	c.publish(at, "OK", "after")
	c.same()
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		if q := c.nodes[id].core.Quarantined(); q != "" || len(c.nodes[id].core.clients.Works) > 0 {
			t.Errorf("node %d: quarantine %q, %d topics are being worked on", id, q, len(c.nodes[id].core.clients.Works))
		}
	}
}

// A deletion completes even if the node crashes between the metadata entry and the
// partition's entry.
func TestDeletionCutShort(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a")
	r.step(step.Event{Kind: step.EvRequest, Request: &step.Request{ID: 99, Kind: step.ReqDelete, Topic: "t"}})
	for r.core.Meta.ByName["t"] != nil {
		if !r.work() {
			t.Fatal("the topic is never deleted")
		}
	}
	if len(r.core.Groups[0].Partitions) == 0 {
		t.Fatal("both went at once")
	}
	r.restart()
	r.settle()
	if len(r.core.Groups[0].Partitions) > 0 {
		t.Error("the partition of a topic that was deleted stays")
	}
}

// A node that is fetching a snapshot does not wait for the messages of a topic that is
// deleted during the transfer.
func TestDeletedWhileItIsFetched(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 2 << 10, FileSize: 16 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	away := c.other(lead)
	c.kill(away)
	for range 100 {
		c.publish(lead, "OK", strings.Repeat("x", 100))
	}
	fetches := 0
	c.carry = func(from uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) bool {
			is := from == away && slices.Contains(itemKinds(e.Data), cluster.Fetch)
			if is {
				fetches++
			}
			return is
		})
	}
	c.start(away)
	c.pass(500 * step.Millisecond)
	if fetches == 0 {
		t.Fatal("nothing is fetched")
	}
	c.manage(lead, step.Request{Kind: step.ReqDelete, Topic: "t"})
	c.carry = nil
	c.pass(5 * second)
	c.same()
}

func TestManagingWhatIsNotThere(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a")
	for _, kind := range []step.RequestKind{step.ReqDelete, step.ReqEmpty, step.ReqPause, step.ReqResume} {
		if reply := r.request(step.Request{Kind: kind, Topic: "absent"}); reply.Code != "TOPIC_NOT_FOUND" {
			t.Errorf("%d of an absent topic: %+v", kind, reply)
		}
		if reply := r.request(step.Request{Kind: kind, Topic: "t", Channel: "absent"}); reply.Code != "CHANNEL_NOT_FOUND" {
			t.Errorf("%d of an absent channel: %+v", kind, reply)
		}
	}
}

// Messages held by a paused topic survive the deletion of its last channel, and go to the
// next channel.
func TestPausedTopicKeepsWhatItHolds(t *testing.T) {
	r := newRig(t, step.Config{})
	do := func(kind step.RequestKind, channel string) {
		t.Helper()
		if reply := r.request(step.Request{Kind: kind, Topic: "t", Channel: channel}); reply == nil || reply.Code != "" {
			t.Fatalf("%d %s: %+v", kind, channel, reply)
		}
	}
	p := r.dial()
	p.publish("t", "a")
	do(step.ReqCreateChannel, "ch")
	do(step.ReqPause, "")
	p.publish("t", "b")
	p.DeferredPublish("t", 1000, []byte("c"))
	p.want("OK")
	do(step.ReqDelete, "ch")
	r.restart()
	do(step.ReqCreateChannel, "next")
	cl := r.consumer("t", "next", 10)
	r.pass(2 * second)
	cl.want()
	do(step.ReqResume, "")
	wantBodies(t, finishAll(cl), "b", "c")
	r.pass(second)
	r.restart()
	if s := r.stats("t", "next"); s.Depth != 0 || s.MessageCount != 2 {
		t.Errorf("%+v", s)
	}

	cl, p = r.consumer("t", "next", 10), r.dial()
	do(step.ReqPause, "")
	p.DeferredPublish("t", 10_000, []byte("d"))
	p.want("OK")
	do(step.ReqResume, "")
	r.pass(9 * second)
	cl.want()
	r.pass(second)
	cl.want("d/1")
}

// Once a node acknowledges the creation of a topic or channel, that topic or channel really
// exists. This holds even if the node had missed an earlier deletion and believed that it
// still existed. Otherwise later publishes would not be kept for the channel.
func TestCreateAtANodeThatMissedTheDeletion(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lead := c.leader(0)
	lags := c.other(lead, c.leader(1))
	r := c.nodes[lags]
	for _, channel := range []string{"ch", ""} {
		q := step.Request{Kind: step.ReqCreateTopic, Topic: "t", Channel: channel}
		if channel != "" {
			q.Kind = step.ReqCreateChannel
		}
		c.manage(lead, q)
		c.cut = func(_, to uint64) bool { return to == lags }
		c.manage(lead, step.Request{Kind: step.ReqDelete, Topic: "t", Channel: channel})
		r.request(q)
		c.cut = nil
		c.pass(second)
		if reply := r.replies[r.lastReq]; reply == nil || reply.Code != "" {
			t.Fatalf("%+v: %+v", q, reply)
		}
		topic := c.nodes[lead].core.Meta.ByName["t"]
		if topic == nil || channel != "" && len(topic.Channels) == 0 {
			t.Errorf("%+v is answered, and it is not there", q)
		}
	}
}

// A refusal would claim that the pause never had an effect.
func TestAPauseSucceedsAlthoughADeletionFollowsIt(t *testing.T) {
	for _, channel := range []string{"", "ch"} {
		c := newCluster(t, 3, step.Config{})
		c.manage(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t"})
		c.manage(1, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "ch"})
		r := c.nodes[1]
		r.request(step.Request{Kind: step.ReqPause, Topic: "t", Channel: channel})
		pause := r.lastReq
		c.manage(1, step.Request{Kind: step.ReqDelete, Topic: "t", Channel: channel})
		if reply := r.replies[pause]; reply == nil || reply.Code != "" {
			t.Errorf("the pause of %q got %+v", "t/"+channel, reply)
		}
	}
}

// A refused publish creates its topic, but opens no partition.
func TestAPauseReachesAPartitionThatIsNotOpenYet(t *testing.T) {
	c := newCluster(t, 3, step.Config{InitialLevel: 2})
	c.nodes[2].request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{[]byte("refused")}, Partition: new(3)})
	c.settle()
	c.manage(2, step.Request{Kind: step.ReqPause, Topic: "t"})
	c.manage(1, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "ch"})
	c.publish(1, "OK", "a")
	if got, want := c.backlog(1), "topic 1, ch 0"; got != want {
		t.Errorf("the cluster holds %q, want %q", got, want)
	}
}

// The growth sees a partition that is still paused, although the metadata already has the resume.
func TestAGrowthDoesNotUndoAConcurrentResume(t *testing.T) {
	for _, channel := range []string{"", "ch"} {
		c := newCluster(t, 3, step.Config{})
		c.manage(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t"})
		c.manage(1, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "ch"})
		c.manage(1, step.Request{Kind: step.ReqPause, Topic: "t", Channel: channel})
		lead := c.topicLeader()
		metadataLead := c.leader(0)
		third := c.nodes[c.other(lead, metadataLead)]
		c.cut = func(from, to uint64) bool { return from == metadataLead && to == lead }
		third.request(step.Request{Kind: step.ReqResume, Topic: "t", Channel: channel})
		c.pass(100 * step.Millisecond)
		third.request(step.Request{Kind: step.ReqGrow, Topic: "t", Partitions: 2})
		c.pass(100 * step.Millisecond)
		c.cut = nil
		c.pass(second)
		node := c.nodes[lead].core
		for number := range 2 {
			if p := node.PartitionAt(node.Meta.ByName["t"].At(number)); p.Paused || p.Channels[0].Paused {
				t.Errorf("%q is paused on partition %d", "t/"+channel, number)
			}
		}
	}
}
