package core

import (
	"fmt"
	"slices"
	"testing"

	"pestle/broker/index"
	"pestle/broker/internal/storage"
	"pestle/broker/step"
)

// stall holds back a node's disk operations while the test does something, and then completes them.
func (c *rigs) stall(node uint64, during func()) {
	c.nodes[node].hung = true
	during()
	c.nodes[node].hung = false
	c.settle()
}

// drained returns the bodies that a new consumer at a node receives.
func (c *rigs) drained(at uint64) []string { return c.finishAll(c.consumer(at, 100)) }

func newSlowDiskRigs(t *testing.T) (c *rigs, lead uint64) {
	c = newCluster(t, 3, step.Config{FileSize: 1 << 20, CacheBytes: 1})
	c.createChannel("t", "ch")
	return c, c.topicLeader()
}

func TestOneStalledDiskDelaysNoClient(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			c, slow := newSlowDiskRigs(t)
			if role == "follower" {
				slow = c.other(slow)
			}
			producer, consumer := c.nodes[slow].dial(), c.consumer(slow, 1)
			c.stall(slow, func() {
				for i := range 300 {
					producer.Publish("t", fmt.Append(nil, i))
					c.pass(step.Millisecond)
					acks, got := producer.got(), consumer.deliveries()
					if !slices.Equal(acks, []string{"OK"}) || len(got) != 1 || string(got[0].Body) != fmt.Sprint(i) {
						t.Fatalf("after 1 ms, message %d has the responses %q and %d deliveries", i, acks, len(got))
					}
					consumer.Finish(got[0].ID)
				}
			})
			c.pass(second)
			c.same()
		})
	}
}

func TestTwoStalledDisksDelayTheAcknowledgement(t *testing.T) {
	for fast := uint64(1); fast <= 3; fast++ {
		c, lead := newSlowDiskRigs(t)
		first := c.other(fast)
		producer, consumer := c.nodes[first].dial(), c.consumer(lead, 1)
		c.stall(first, func() {
			c.stall(c.other(fast, first), func() {
				producer.Publish("t", []byte("m"))
				c.pass(300 * step.Millisecond)
				producer.want()
				consumer.want()
			})
			producer.want("OK")
		})
	}
}

func TestMessageOutlivesThePowerLossOfTheNodeThatAcknowledgedIt(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		c, slow := newSlowDiskRigs(t)
		if role == "follower" {
			slow = c.other(slow)
		}
		r := c.nodes[slow]
		r.hung = true
		c.publish(slow, "OK", "a", "b")
		r.powerLoss(func(int) int { return 0 })
		c.kill(slow)
		r.hung = false
		c.start(slow)
		c.pass(10 * second)
		if got := c.drained(slow); !slices.Equal(got, []string{"a", "b"}) || r.core.Quarantined() != "" {
			t.Errorf("the former %s delivers %q, and its quarantine is %q", role, got, r.core.Quarantined())
		}
		c.same()
	}
}

func TestDiskThatKeepsStallingGetsNoGroupBack(t *testing.T) {
	c, slow := newSlowDiskRigs(t)
	healthy := c.other(slow)
	var term uint64
	for round := range 5 {
		c.stall(slow, func() {
			c.publish(healthy, "OK", "m")
			c.pass(800 * step.Millisecond)
		})
		if round == 0 {
			term = c.nodes[healthy].core.View(1).Term
		}
		c.pass(5 * second)
	}
	if now := c.nodes[healthy].core.View(1).Term; now != term || c.topicLeader() == slow {
		t.Errorf("there were %d more elections, and node %d leads", now-term, c.topicLeader())
	}
	c.pass(10 * second)
	if c.topicLeader() != slow {
		t.Error("the node does not get its group back after its disk has recovered")
	}
}

// A backup may find a finished message whose body is neither in memory nor on the node's disk yet. It must not
// take that for damage, also if the disk catches up while the node reads the messages before it.
func TestBackupWaitsForABodyThatTheDiskHasYetToStore(t *testing.T) {
	c, lead := newSlowDiskRigs(t)
	r := c.nodes[lead]
	c.publish(lead, "OK", "durable")
	hold := r.core.writer.NewHold()
	r.hung = true
	c.publish(lead, "OK", "unwritten")
	c.drained(lead)
	at := r.core.Meta.ByName["t"]
	f := &storage.Fetch{Group: at.Group, Partition: at.Partition, UpTo: index.End, Most: 2, Bytes: 1 << 10, Done: func(*step.Effects) {}}
	var fx step.Effects
	r.core.writer.FetchHeld(hold, f, &fx)
	r.hung = false
	c.settle()
	if len(f.Items) != 2 || f.WasUnwritten(&f.Items[0]) || !f.WasUnwritten(&f.Items[1]) {
		t.Errorf("want only the second of two messages to count as unwritten: %+v", f.Items)
	}
}
