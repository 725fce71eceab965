package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/step"
)

// changeParts lets a test change the parts that Settle runs.
func changeParts(t *testing.T, change func([]part)) {
	before := parts
	t.Cleanup(func() { parts = before })
	change(parts[:])
}

// The rig checks after every step that no work is left.
func TestStepsCompleteTheirWorkInReverseOrder(t *testing.T) {
	changeParts(t, slices.Reverse)
	t.Run("sampling", TestSampleRateFinishesTheSkippedMessages)
	t.Run("relaying", TestConsumerAtAFollower)
	t.Run("compaction", TestCompactionGoesOnAfterARoundWhoseMessagesWereFinished)
	t.Run("retiring", TestFileThatEmptiesBehindAnotherIsRetiredWithoutAFurtherEvent)
	t.Run("stopping", TestGracePeriodLetsConsumersFinish)
}

func TestPartThatDoesNotReportItsProgressIsNoticed(t *testing.T) {
	r := newRig(t, step.Config{})
	consumer := r.consumer("t", "ch", 1)
	changeParts(t, func(all []part) {
		all[len(all)-1].run = func(c *Core, now step.Time, _ *step.Effects) {
			c.clients.Sent(now, step.Event{Kind: step.EvSent, Conn: consumer.id})
		}
	})
	r.core.Step(r.now, step.Event{Kind: step.EvTimer}, &r.fx)
	if work := r.core.Idle(); !strings.Contains(work, "resumed connections") {
		t.Errorf("the work that is left is %q", work)
	}
}

func TestPolicyThatCreatesATopicWakesItsWaitingRequests(t *testing.T) {
	c := newCluster(t, 3, step.Config{DataGroups: 1})
	c.createChannel("t", "ch")
	at := c.other(c.leader(0), c.leader(1))
	r := c.nodes[at]
	c.carry = func(_ uint64, told []step.Effect) []step.Effect { // The node's own creation of the topic is lost.
		return slices.DeleteFunc(told, func(e step.Effect) bool { return slices.Contains(itemKinds(e.Data), cluster.Forward) })
	}
	r.request(step.Request{Kind: step.ReqPublish, Topic: "t.dead", Bodies: [][]byte{{1}}})
	hasTopic := func() bool { return r.core.Meta.ByName["t.dead"] != nil }
	c.cut = func(_, to uint64) bool { return to == at && hasTopic() } // No later entry wakes the request.
	c.must(c.leader(0), setPolicy("t", "ch", `{"max_attempts": 1}`))
	c.until("the node knows the topic", hasTopic)
	if len(r.core.consensus.Replicas[1].Proposed.All) == 0 {
		t.Error("the publish has not gone on to the topic's group")
	}
}

// BenchmarkSteps measures the time that all nodes spend in Step for a message that is published,
// delivered and finished on its own.
func BenchmarkSteps(b *testing.B) {
	for _, nodes := range []int{1, 3} {
		b.Run(fmt.Sprintf("%d-nodes", nodes), func(b *testing.B) {
			c := newCluster(b, nodes, step.Config{FileSize: 8 << 20})
			consumer, producer := c.consumer(1, 1), c.nodes[1].dial()
			c.pass(second)
			var m meter
			for _, r := range c.nodes {
				r.meter = &m
			}
			for b.Loop() {
				producer.Publish("t", []byte("message"))
				producer.send()
				c.settle()
				producer.notices = nil
				consumer.Finish(consumer.deliveries()[0].ID)
				consumer.send()
				c.settle()
			}
			b.ReportMetric(float64(m.elapsed.Nanoseconds())/float64(b.N), "step-ns/op")
		})
	}
}
