package core

import (
	"strings"
	"testing"

	"pestle/broker/internal/client"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// These tests publish as a stock client does, which may take one error for all its unanswered
// publishes.

const topicFull = "E_PUB_FAILED TOPIC_FULL topic t has reached its max_length: nothing was stored; try again when its consumers have caught up"

func mixedOutcome(reason string) string {
	return "E_PUB_FAILED the oldest unanswered publish failed (" + reason + "), but later ones on this connection may have been stored"
}

// followerOfFullTopic returns a cluster with the full topic t and the empty topic u. It also returns
// a follower, which learns only from the log that t is full.
func followerOfFullTopic(t *testing.T) (*rigs, *rig) {
	c := retaining(t, 3, step.Config{}, `{"max_length": 1}`)
	c.createChannel("u", "ch")
	c.must(1, publishing(0, "a"))
	return c, c.nodes[c.other(c.topicLeader())]
}

// pipeline sends one publish to each topic, without waiting for a response.
func (c *connection) pipeline(topics ...string) {
	for _, topic := range topics {
		c.Publish(topic, []byte("m"))
	}
	c.r.step(step.Event{Kind: step.EvData, Conn: c.id, Data: c.TakeOutput()})
}

func (r *rig) wantStoredIn(topic string, want int) {
	r.t.Helper()
	got := 0
	if t := r.core.Meta.ByName[topic]; t != nil && r.core.PartitionOf(t) != nil {
		got = int(r.core.PartitionOf(t).Next)
	}
	if got != want {
		r.t.Errorf("topic %s has %d messages, want %d", topic, got, want)
	}
}

func TestRefusalOfPipelinedPublishesIsTrueOfAll(t *testing.T) {
	for _, x := range []struct {
		name, topic, want string
		stored            int
	}{
		{"the later one is refused too", "t", topicFull, 1},
		{"the later one is stored", "u", mixedOutcome("topic t has reached its max_length"), 1},
		{"the later one waits for its topic", "new", topicFull, 0},
	} {
		t.Run(x.name, func(t *testing.T) {
			c, r := followerOfFullTopic(t)
			producer := r.dial()
			c.settle()
			producer.pipeline("t", x.topic)
			c.pass(second)
			producer.want(x.want)
			r.wantStoredIn(x.topic, x.stored)
			if r.core.clients.Unanswered != 0 {
				t.Errorf("%d bytes count as unanswered", r.core.clients.Unanswered)
			}
		})
	}
}

func TestStopStoresNothingBehindAPublishThatItRefuses(t *testing.T) {
	c, r := followerOfFullTopic(t)
	producer := r.dial()
	c.settle()
	producer.pipeline("new", "u")
	r.step(step.Event{Kind: step.EvStop})
	c.pass(second)
	producer.want("E_PUB_FAILED " + client.StopText)
	c.nodes[c.topicLeader()].wantStoredIn("u", 0)
}

func TestBusyNodeStoresNothingBehindARefusal(t *testing.T) {
	const capacity, size = 256 << 10, 16 << 10
	const stepsPerPublish = int(second / linkStep * size / (3 * capacity))
	c := overloadCluster(t, capacity)
	r := c.nodes[c.topicLeader()]
	producer := r.dialAs(nsq.ClientConfig{HeartbeatMS: -1})
	steps, acked, refusal := 0, 0, ""
	c.run(12*second, func() {
		steps++
		if refusal == "" && steps%stepsPerPublish == 0 {
			producer.Publish("t", make([]byte, size))
		}
		for _, line := range producer.got() {
			if line == "OK" {
				acked++
			} else {
				refusal = line
			}
		}
	})
	if !strings.HasPrefix(refusal, "E_PUB_FAILED REFUSED the cluster is busy") {
		t.Errorf("the refusal is %q", refusal)
	}
	r.wantStoredIn("t", acked)
}
