package core

import (
	"fmt"
	"testing"

	"pestle/broker/step"
	"pestle/internal/testsize"
)

// The tests in this file check how several loads share the links into each node.

// sharedLinks returns a cluster with the topics t0 to t4. Only t0 and t4 have the same group.
func sharedLinks(t *testing.T, rate int64) *slowLinks {
	t.Helper()
	testsize.Slow(t)
	c := newCluster(t, 3, step.Config{FileSize: 16 << 20, DataGroups: 4})
	for i := range 5 {
		c.createChannel(fmt.Sprint("t", i), "ch")
	}
	l := newSlowLinks(c, map[uint64]int64{1: rate, 2: rate, 3: rate})
	l.shared = true
	return l
}

// offer returns a load on a topic, at the node that is some places after the topic's leader.
func (l *slowLinks) offer(topic string, after uint64, size int, rate int64) *offeredLoad {
	leader := l.leader(l.nodes[1].core.Meta.ByName[topic].Group)
	load := newOfferedLoad(l.nodes[(leader-1+after)%3+1], size, rate)
	load.topic = topic
	return load
}

func (l *slowLinks) runLoads(length int64, loads ...*offeredLoad) {
	l.run(length, func() {
		for _, load := range loads {
			load.advance()
		}
	})
}

func wantOnlyAcks(t *testing.T, load *offeredLoad) {
	t.Helper()
	if len(load.outcomes) != 1 || load.outcomes[""] == 0 {
		t.Errorf("the outcomes of topic %s are %v, want only acknowledgements", load.topic, load.outcomes)
	}
}

func wantAcksAndRefusals(t *testing.T, load *offeredLoad) {
	t.Helper()
	if len(load.outcomes) != 2 || load.outcomes[""] == 0 || load.outcomes["REFUSED"] == 0 {
		t.Errorf("the outcomes of topic %s are %v, want only acknowledgements and REFUSED", load.topic, load.outcomes)
	}
}

// Each message takes longer on its links than an election timeout.
func TestLargeMessagesOnSlowLinksCauseNoElection(t *testing.T) {
	const capacity, size = 1 << 20, 1000 << 10
	c := sharedLinks(t, capacity)
	terms := c.terms(1)
	quiet := c.offer("t2", 0, 100, 1000)
	c.runLoads(10*second, c.offer("t0", 0, size, 2*capacity), quiet)
	if now := c.terms(1); now != terms {
		t.Errorf("there were %d elections", now-terms)
	}
	wantOnlyAcks(t, quiet)
}

// A follower's proposals take longer than the leader's own, and must still get their share.
func TestTopicAtAFollowerGetsItsShare(t *testing.T) {
	const capacity = 1 << 20
	c := sharedLinks(t, capacity)
	loud := c.offer("t0", 0, 32<<10, 2*capacity)
	c.runLoads(5*second, loud)
	modest := c.offer("t4", 1, 8<<10, capacity/4)
	c.runLoads(10*second, loud, modest)
	wantOnlyAcks(t, modest)
	wantAcksAndRefusals(t, loud)
}

// Each group could commit with one follower, and leave the other so far behind that its publishes time out.
func TestOverloadAtEveryNodeLeavesFewOutcomesUnknown(t *testing.T) {
	const capacity = 400 << 10
	c := sharedLinks(t, capacity)
	var loads []*offeredLoad
	for _, topic := range []string{"t0", "t1", "t2"} {
		for after := range uint64(3) {
			loads = append(loads, c.offer(topic, after, 8<<10, capacity/2))
		}
	}
	c.runLoads(25*second, loads...)
	for _, load := range loads {
		if load.outcomes[""] < 40 {
			t.Errorf("a producer of topic %s is starved: its outcomes are %v", load.topic, load.outcomes)
		}
		if 10*load.outcomes["QUORUM_LOST"] > load.outcomes[""] {
			t.Errorf("a producer of topic %s has many unknown outcomes: %v", load.topic, load.outcomes)
		}
	}
}

// The window of a link and that of the log must not hold each other down.
func TestDistantNodesUseTheirLinks(t *testing.T) {
	testsize.Large(t)
	const capacity, size = 8 << 20, 64 << 10
	for _, delay := range []int64{25, 100} {
		for after := range uint64(2) {
			c := sharedLinks(t, capacity)
			c.delay = delay * step.Millisecond
			load := c.offer("t0", after, size, capacity/2)
			c.runLoads(8*second, load)
			if len(load.outcomes) != 1 || len(load.pending) > capacity/2/size {
				t.Errorf("with a delay of %d ms at node %d after the leader, the outcomes are %v, and %d publishes have none", delay, after, load.outcomes, len(load.pending))
			}
		}
	}
}

func TestDistantLinkStaysOpenForAnOccasionalLargeMessage(t *testing.T) {
	c := sharedLinks(t, 16<<20)
	c.delay = 50 * step.Millisecond
	load := c.offer("t0", 0, 512<<10, 0)
	for range 3 {
		load.slowest = 0
		load.send()
		c.runLoads(3*second, load)
	}
	if roundTrip := 2 * c.delay; load.slowest > 2*roundTrip {
		t.Errorf("the third message took %d ms", load.slowest/step.Millisecond)
	}
}

// The link to the follower cannot carry each message twice. The other follower commits them meanwhile.
func TestRelayedConsumerDoesNotMakeItsNodeFallBehind(t *testing.T) {
	const capacity = 1 << 20
	c := sharedLinks(t, capacity)
	quiet := c.offer("t4", 1, 100, 1000)
	consumer := quiet.dial()
	consumer.Subscribe("t0", "ch")
	consumer.Ready(200)
	loud := c.offer("t0", 0, 16<<10, capacity*7/10)
	delivered := 0
	c.run(20*second, func() {
		quiet.advance()
		loud.advance()
		for _, n := range consumer.deliveries() {
			consumer.Finish(n.ID)
			delivered++
		}
	})
	if quiet.slowest > 2*second {
		t.Errorf("a publish at the consumer's node took %d ms", quiet.slowest/step.Millisecond)
	}
	if delivered < loud.outcomes[""]/4 {
		t.Errorf("the consumer got %d of %d messages, but the link has room for three in seven", delivered, loud.outcomes[""])
	}
}

// An election waits for several syncs, so on busy disks it could time out.
func TestLeadershipReturnsOnlyWhenTheDisksAreNotBusy(t *testing.T) {
	c := sharedLinks(t, 0)
	group := c.nodes[1].core.Meta.ByName["t0"].Group
	preferred := c.leader(group)
	c.cut = func(from, to uint64) bool { return from == preferred || to == preferred }
	c.pass(2 * second)
	load := c.offer("t0", 0, 8<<10, 200<<10)
	c.cut = nil
	advanceDisks := slowSyncs(c.rigs, 150*step.Millisecond)
	work := func() {
		load.advance()
		advanceDisks()
	}
	c.run(8*second, work)
	if c.leader(group) == preferred {
		t.Error("the leadership has returned while the disks were busy")
	}
	load.rate = 0
	c.run(8*second, work)
	if c.leader(group) != preferred {
		t.Error("the leadership has not returned to slow but idle disks")
	}
}
