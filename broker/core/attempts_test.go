package core

import (
	"testing"

	"pestle/broker/state"
	"pestle/broker/step"
)

// holdReads keeps the node's disk reads from completing while it does other work.
func (c *rigs) holdReads(r *rig, during func()) {
	r.slowReads = true
	during()
	r.slowReads = false
}

func TestDeliveryThatNeverLeftIsNoAttempt(t *testing.T) {
	for name, interrupt := range map[string]func(c *rigs, cl *connection){
		"a crash": func(c *rigs, _ *connection) {
			c.kill(1)
			c.start(1)
			c.pass(3 * second)
		},
		"a seek": func(c *rigs, cl *connection) {
			cl.Ready(0)
			c.pass(second)
			c.must(1, seekTo(step.AtOffset, 1))
		},
	} {
		for level, extra := range map[uint8]uint16{state.Level4: 1, state.Level5: 0} {
			for earlier := range uint16(2) {
				c := newCluster(t, 1, step.Config{InitialLevel: level})
				c.createChannel("t", "ch")
				c.must(1, publishing(0, "waits", "next"))
				for range earlier {
					c.consumer(1, 1).hangUp()
				}
				c.pass(second)
				c.nodes[1].evictBodies()
				c.holdReads(c.nodes[1], func() {
					cl := c.consumer(1, 2)
					c.pass(second)
					interrupt(c, cl)
				})
				got := c.consumer(1, 1).deliveries()
				if n := got[0].Attempts; string(got[0].Body) != "waits" || n != earlier+1+extra {
					t.Errorf("%s at level %d after %d deliveries: got attempt %d of %s", name, level, earlier, n, got[0].Body)
				}
			}
		}
	}
}

func TestDeliveryThatLeftLateIsAnAttempt(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.createChannel("t", "ch")
	c.must(1, publishing(0, "m"))
	c.pass(second)
	c.nodes[1].evictBodies()
	c.holdReads(c.nodes[1], func() {
		c.consumer(1, 1)
		c.pass(second)
	})
	c.pass(second)
	c.kill(1)
	c.start(1)
	c.pass(3 * second)
	if got := c.consumer(1, 1).deliveries(); got[0].Attempts != 2 {
		t.Errorf("got attempt %d, want the second", got[0].Attempts)
	}
}

// The leader fails just after it has relayed a message, and the consumer then requeues that message.
func TestAttemptCountOutlivesALeaderThatHasNotRecordedIt(t *testing.T) {
	for _, isRecorded := range []bool{false, true} {
		c := newRelayRigs(t, step.Config{}, 1)
		cl := c.client(c.follower, "a", 1)
		c.nodes[c.third].dial().Publish("t", []byte("m"))
		c.pass(2 * step.Millisecond)
		first := cl.deliveries()
		if len(first) != 1 {
			t.Fatalf("got %d messages", len(first))
		}
		if isRecorded {
			c.pass(100 * step.Millisecond)
		}
		c.kill(c.lead)
		cl.Requeue(first[0].ID, 0)
		c.pass(2 * second)
		c.receive(cl, "m/2")
		c.wantUnfinished(1)
	}
}
