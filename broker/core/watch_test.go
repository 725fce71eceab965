package core

import (
	"slices"
	"strings"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

// watch returns a connection that watches a topic.
func (c *rigs) watch(at uint64, topic string) *connection {
	cl := c.nodes[at].dialAs(nsq.ClientConfig{Watch: true})
	cl.Subscribe(topic, "unused")
	c.settle()
	return cl
}

func (c *rigs) wantWatched(cl *connection, want ...string) {
	c.t.Helper()
	c.pass(second)
	var got []string
	for _, n := range cl.deliveries() {
		got = append(got, string(n.Body))
	}
	if !slices.Equal(got, want) {
		c.t.Fatalf("the watch got %d messages, want %d:\n got %.20q\nwant %.20q", len(got), len(want), got[:min(len(got), 20)], want[:min(len(want), 20)])
	}
}

// tags returns the distinct cluster tags of the running nodes.
func (c *rigs) tags() (tags []uint32) {
	c.t.Helper()
	for _, id := range c.runningIDs() {
		server := c.watch(id, "t").notices[0].Negotiated
		if !server.HasUniqueTag() {
			c.t.Fatalf("node %d has the tag %d", id, server.ClusterTag)
		}
		tags = append(tags, server.ClusterTag)
	}
	return slices.Compact(tags)
}

func TestClustersWithEqualMembersHaveDifferentTags(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	first := c.tags()
	for id := range uint64(3) {
		c.kill(id + 1)
		delete(c.disks, id+1)
	}
	for id := range uint64(3) {
		c.boot(id+1, c.cfg)
	}
	c.pass(3 * second)
	other := c.tags()
	if len(first) != 1 || len(other) != 1 || first[0] == other[0] {
		t.Fatalf("the tags are %v and %v", first, other)
	}
	c.kill(1)
	c.pass(5 * second)
	c.replace(1, 4, 2, 3)
	c.pass(5 * second)
	if got := c.tags(); len(got) != 1 {
		t.Errorf("after a replacement, the tags are %v", got)
	}
}

func TestAWatchLeavesEveryMessageToTheNextChannel(t *testing.T) {
	for name, before := range map[string][]step.Request{
		"the topic has no channel":       nil,
		"the topic's channel is deleted": {onChannel(step.ReqCreateChannel, "old")},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{})
			c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t"})
			for _, q := range before {
				c.must(1, q)
			}
			early := c.watch(2, "t")
			if before != nil {
				c.must(1, onChannel(step.ReqDelete, "old"))
			}
			c.must(1, publishing(0, "a", "b"))
			late := c.watch(3, "t")
			c.must(1, publishing(0, "c"))
			c.wantWatched(early, "a", "b", "c")
			c.wantWatched(late, "a", "b", "c")
			c.wantConsumed("a", "b", "c")
		})
	}
}

func TestAWatchBesideAChannelGetsOnlyNewPublicMessages(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.createChannel("t", "ch")
	c.must(1, publishing(0, "old"))
	cl := c.watch(1, "t")
	c.must(1, publishingTo("ch", "private"))
	c.must(1, publishing(0, "new"))
	c.wantWatched(cl, "new")
	c.must(1, onChannel(step.ReqPause, ""))
	c.must(1, publishing(0, "held back"))
	c.wantWatched(cl)
	c.must(1, onChannel(step.ReqResume, ""))
	c.wantWatched(cl, "held back")
	c.wantConsumed("old", "private", "new", "held back")
}

func TestAWatchCreatesAndDeletesNothing(t *testing.T) {
	const topic = "t#ephemeral"
	c := newCluster(t, 1, step.Config{})
	cl := c.watch(1, topic)
	if topics := c.nodes[1].core.Stats().Topics; len(topics) > 0 {
		t.Fatalf("the watch has created %+v", topics)
	}
	producer := c.nodes[1].dial()
	producer.publish(topic, "a")
	producer.hangUp()
	c.wantWatched(cl, "a")
	cl.hangUp()
	c.pass(5 * second)
	wantBodies(t, c.drain(topic, "ch#ephemeral"), "a")
	c.pass(5 * second)
	if left := c.nodes[1].core.clients.Leftover(); left != "" {
		t.Error(left)
	}
}

func TestAWatchReadsABacklogFromTheDisk(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	bodies := c.fill(1, "t", 600, 500)
	c.nodes[1].evictBodies()
	c.wantWatched(c.watch(1, "t"), bodies...)
	c.wantConsumed(bodies...)
}

func TestAWatchOnALaggingFollowerSeesFinishedMessages(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.createChannel("t", "ch")
	lead := c.topicLeader()
	follower := c.other(lead, c.leader(0))
	cl, consumer := c.watch(follower, "t"), c.consumer(lead, 10)
	c.cut = func(_, to uint64) bool { return to == follower }
	c.must(lead, publishing(0, "a", "b"))
	wantBodies(t, c.finishAll(consumer), "a", "b")
	c.pass(100 * step.Millisecond)
	c.cut = nil
	c.wantWatched(cl, "a", "b")
}

func TestAWatchFollowsATopicThatIsCreatedAgain(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.must(1, publishing(0, "a", "b"))
	cl := c.watch(1, "t")
	c.wantWatched(cl, "a", "b")
	c.must(1, onChannel(step.ReqDelete, ""))
	c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 3})
	for _, body := range []string{"c", "d", "e"} {
		c.must(1, publishing(0, body))
		c.wantWatched(cl, body)
	}
}

func TestAWatchCannotAnswerMessages(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.must(1, publishing(0, "a"))
	cl := c.watch(1, "t")
	cl.Finish(cl.deliveries()[0].ID)
	if got := cl.got(); len(got) != 1 || !strings.HasPrefix(got[0], "E_INVALID") {
		t.Errorf("a FIN got %q", got)
	}
	sampler := c.nodes[1].dialAs(nsq.ClientConfig{Watch: true, SampleRate: 10})
	if got := sampler.got(); len(got) != 1 || !strings.HasPrefix(got[0], "E_BAD_BODY") {
		t.Errorf("a sample got %q", got)
	}
	c.wantConsumed("a")
}
