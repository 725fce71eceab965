package core

import (
	"testing"

	"pestle/broker/state"
	"pestle/broker/step"
)

// crashWhen kills a node as soon as its metadata meets a condition, and starts it again.
func (c *rigs) crashWhen(node uint64, reached func(*state.Metadata) bool) {
	c.cut = func(from, _ uint64) bool { return from == node && reached(c.nodes[node].core.Meta) }
	c.pass(100 * step.Millisecond)
	c.kill(node)
	c.cut = nil
	c.start(node)
	c.pass(2 * second)
}

func hasChannels(topic string, n int) func(*state.Metadata) bool {
	return func(m *state.Metadata) bool { return m.ByName[topic] != nil && len(m.ByName[topic].Channels) == n }
}

func TestChannelIsCreatedAndPositionedByOneRequest(t *testing.T) {
	for _, level := range []uint8{state.Level3, state.Level4} {
		c := newCluster(t, 3, step.Config{InitialLevel: level})
		c.createChannel("t", "first")
		c.must(1, setRetention(`{"max_age": "1h"}`))
		c.must(1, publishing(0, "a", "b", "c"))
		create, at := seekTo(step.AtOffset, 9), c.other(c.leader(0), c.topicLeader())
		create.History.Create = true
		c.wantCodeAt(at, create, "INVALID_POSITION")
		c.wantChannels("after a refusal", 1)
		create.History.Position.Value = 1
		if c.nodes[at].request(create); level >= state.Level4 {
			c.crashWhen(at, hasChannels("t", 2))
		}
		c.pass(second)
		c.wantConsumed("b", "c")
		c.must(at, create)
		c.wantConsumed()
		c.wantConsistent()
	}
}

func TestInterruptedSubscriptionLeavesNoEphemeralTopic(t *testing.T) {
	const topic, kept = "t#ephemeral", "published#ephemeral"
	for channels, wait := range []int64{15 * second, 135 * second} {
		c := newCluster(t, 3, step.Config{DataGroups: 1})
		c.must(1, step.Request{Kind: step.ReqPublish, Topic: kept, Bodies: [][]byte{{1}}})
		at := c.other(c.leader(0), c.leader(1))
		c.nodes[at].dial().Subscribe(topic, "ch#ephemeral")
		if c.crashWhen(at, hasChannels(topic, channels)); !hasChannels(topic, channels)(c.nodes[1].core.Meta) {
			t.Fatal("the subscription was not interrupted")
		}
		c.pass(wait)
		if all := c.nodes[1].core.Meta.ByName; all[topic] != nil || all[kept] == nil {
			t.Errorf("with %d channels, these topics are left: %v", channels, all)
		}
	}
}
