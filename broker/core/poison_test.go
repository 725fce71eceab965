package core

import (
	"testing"

	"pestle/broker/step"
	"pestle/internal/testsize"
)

func TestMessageThatCrashesItsConsumerDiesAlone(t *testing.T) {
	testsize.Large(t)
	for _, test := range []struct {
		partitions int
		policy     string
	}{
		{1, `{"max_attempts": 1}`},
		{1, `{"max_attempts": 3, "backoff": "100ms", "jitter": 0}`},
		{6, `{"max_attempts": 1}`},
		{6, `{"max_attempts": 1, "ordered": true}`},
	} {
		c := policyRig{newOrderedCluster(t, test.partitions, test.policy)}
		c.send("poison")
		for _, body := range messageBodies(30) {
			c.send(body)
		}
		finished := 0
		for range 12 { // A supervisor restarts the consumer. It handles the poison first.
			cl := c.joinAs("worker", c.lead(), 50)
			for crashed, rounds := false, 0; !crashed && rounds < 100; rounds++ {
				list := cl.deliveries()
				for _, n := range list {
					crashed = crashed || string(n.Body) == "poison"
				}
				for i := 0; i < len(list) && !crashed; i++ {
					cl.Finish(list[i].ID)
					finished++
				}
				c.pass(10 * step.Millisecond)
			}
			cl.hangUp()
			c.pass(1500 * step.Millisecond)
		}
		if c.wantStored("t.dead", "poison"); finished != 30 {
			t.Errorf("%+v: %d of 30 healthy messages are finished", test, finished)
		}
		c.check()
	}
}

func TestPrefetchedMessagesDoNotFailWithoutALimitOnAttempts(t *testing.T) {
	c := policyRig{newOrderedCluster(t, 1, `{"max_attempts": 0}`)}
	c.send("a", "b")
	for range 2 {
		cl := c.joinAs("worker", c.lead(), 50)
		c.pass(100 * step.Millisecond)
		cl.hangUp()
		c.pass(100 * step.Millisecond)
	}
	c.pass(2 * second)
	if s := c.nodes[c.lead()].stats("t", "ch"); s.TimeoutCount != 2 || s.Retrying != 0 {
		t.Errorf("%d messages have timed out and %d have failed, want 2 and 0", s.TimeoutCount, s.Retrying)
	}
}
