package core

import (
	"testing"

	"pestle/broker/internal/tally"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

func TestChannelAtMaxRetryingHoldsBackDueMessagesAndKeepsItsLimits(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_retrying": 1, "backoff": "1m"}`)
	c.must(1, setRetention(`{"ttl": "5s"}`))
	c.kills("failed")
	c.must(1, publishing(1000, "delayed"))
	c.send("waiting")
	c.run(c.consumer(1, 10), 8*second, func(n nsq.Notice) { t.Errorf("%s is delivered", n.Body) })
	c.wantRemovals(tally.Removals{tally.TTL: 2})
	c.check()
}

func TestMaxRetryingIsDividedAmongPartitionsThatComeLater(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{DataGroups: 2}, `{"max_retrying": 4, "backoff": "1m"}`)
	c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "source", Partitions: 2})
	c.createChannel("source", "ch")
	c.must(1, setPolicy("source", "ch", `{"dead_letter_topic": "t"}`)) // Topic t gains a partition.
	c.send(messageBodies(10)...)
	cl := c.consumer(1, 1)
	c.run(cl, second, func(n nsq.Notice) { cl.Requeue(n.ID, 0) })
	if got := c.nodes[1].stats("t", "ch").Retrying; got != 2 {
		t.Errorf("%d messages have failed in one of two partitions", got)
	}
}

// The metadata forgets a topic before its partitions are closed.
func TestMaxRetryingHoldsWhileTheTopicIsDeleted(t *testing.T) {
	c := policyRig{newCluster(t, 1, step.Config{DataGroups: 2})}
	c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 2})
	c.createChannel("t", "ch")
	c.must(1, setPolicy("t", "ch", `{"max_retrying": 4, "backoff": "1m"}`))
	c.send(messageBodies(10)...)
	cl := c.consumer(1, 1)
	c.run(cl, second, func(n nsq.Notice) { cl.Requeue(n.ID, 0) })
	cl.Ready(100)
	c.pass(second)
	c.must(1, step.Request{Kind: step.ReqDelete, Topic: "t"}) // The rig checks every step for a lost wake-up.
	wantBodies(t, c.finishAll(cl))
}
