package core

import (
	"strings"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

func TestSlowConsumerMakesNoDeadLetters(t *testing.T) {
	for _, partitions := range []int{1, 8} {
		c := policyRig{newOrderedCluster(t, partitions, `{"max_attempts": 3, "backoff": "100ms"}`)}
		for _, body := range messageBodies(200) {
			c.send(body)
		}
		cl := c.joinAs("slow", c.lead(), 40)
		var queue []nsq.Notice
		handled := 0
		for idle := 0; idle < 40; idle++ { // The handler takes 50 ms, so 40 messages take twice the timeout.
			if queue = append(queue, cl.deliveries()...); len(queue) > 0 {
				cl.Finish(queue[0].ID)
				queue, handled, idle = queue[1:], handled+1, 0
			}
			c.pass(50 * step.Millisecond)
		}
		c.wantStored("t.dead")
		if s := c.nodes[1].stats("t", "ch"); s.Depth+s.Deferred+s.InFlight != 0 || handled > 220 {
			t.Errorf("%d partitions: the handler ran %d times for 200 messages, and the channel has %+v", partitions, handled, s)
		}
		c.check()
	}
}

func TestLateFinishCountsUntilTheNextDelivery(t *testing.T) {
	for _, relayed := range []bool{false, true} {
		c := newPolicyRig(t, 3, step.Config{}, `{"max_attempts": 3, "backoff": "2s", "jitter": 0}`)
		at := c.lead()
		if relayed {
			at = c.other(at)
		}
		c.send("in backoff", "ready", "delivered again")
		slow := c.joinAs("slow", at, 3)
		held := slow.deliveries()
		slow.Ready(0)
		c.pass(1500 * step.Millisecond)
		other := c.joinAs("other", at, 0)
		other.Finish(held[1].ID) // It has never had the message.
		slow.Finish(held[0].ID)
		c.pass(2 * second)
		slow.Finish(held[1].ID)
		c.settle()
		other.Ready(3)
		c.pass(100 * step.Millisecond)
		slow.Finish(held[2].ID)
		c.pass(100 * step.Millisecond)
		if got := other.got(); len(got) != 2 || !strings.HasPrefix(got[0], "E_FIN_FAILED") || got[1] != "delivered again/2" {
			t.Errorf("relayed %t: the other consumer gets %q", relayed, got)
		}
		if got := slow.got(); len(got) != 1 || !strings.Contains(got[0], held[2].ID.String()) {
			t.Errorf("relayed %t: the slow consumer gets %q", relayed, got)
		}
		c.check()
	}
}

func TestLateFinishAfterARequeueWithoutThePolicy(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 3, "backoff": "100ms"}`)
	c.send("a")
	slow := c.joinAs("slow", 1, 1)
	id := slow.deliveries()[0].ID
	slow.Ready(0)
	c.pass(1500 * step.Millisecond)
	other := c.joinAs("other", 1, 1)
	other.want("a/2")
	c.must(1, step.Request{Kind: step.ReqUnset, Topic: "t", Channel: "ch", Setting: "policy"})
	other.Requeue(id, 500)
	c.settle()
	slow.Finish(id)
	c.pass(600 * step.Millisecond)
	other.want("a/3")
}

func TestWindowRecoversAfterTimeouts(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 0, "backoff": "0s"}`)
	c.send(messageBodies(200)...)
	cl := c.joinAs("stalled", 1, 16)
	cl.deliveries()
	c.pass(second)
	var sizes []int
	for range 12 {
		list := cl.deliveries()
		sizes = append(sizes, len(list))
		for _, n := range list {
			cl.Finish(n.ID)
		}
		c.settle()
	}
	if sizes[0] != 1 || sizes[11] != 16 {
		t.Errorf("the consumer receives batches of %v", sizes)
	}
}
