package core

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

func newOrderedCluster(t *testing.T, partitions int, policy string) *rigs {
	c := newWideCluster(t, partitions)
	c.must(1, setPolicy("t", "ch", policy))
	return c
}

// join subscribes a consumer to channel ch of topic t, and waits for the rebalance.
func (c *rigs) join(at uint64, ready int64) *connection {
	cl := c.nodes[at].dial()
	cl.Subscribe("t", "ch")
	cl.Ready(ready)
	c.pass(200 * step.Millisecond)
	return cl
}

// owners returns the owner of each partition of channel ch, according to its leader.
func (c *rigs) owners() (list []step.Owner) {
	for i, x := range c.nodes[c.other()].core.Meta.ByName["t"].Placements {
		s := c.nodes[c.leader(x.Group)].core.Stats().Topics[0]
		if len(s.Partitions) > 0 {
			s = s.Partitions[i].TopicStats
		}
		list = append(list, *s.Channels[0].Owner)
	}
	return list
}

func (c *connection) asOwner() step.Owner { return step.Owner{Node: c.r.cfg.Node, Conn: c.id} }

// received returns the messages that arrive at a consumer within 100 ms.
func (c *rigs) received(cl *connection) []nsq.Notice {
	c.pass(100 * step.Millisecond)
	return cl.deliveries()
}

// receiveOne checks that exactly the given message arrives at a consumer, and returns its ID.
func (c *rigs) receiveOne(cl *connection, body string) nsq.MessageID {
	c.t.Helper()
	got := c.received(cl)
	if len(got) != 1 || string(got[0].Body) != body {
		c.t.Fatalf("%d messages arrive, want only %q: %+v", len(got), body, got)
	}
	return got[0].ID
}

func TestRequeuedMessageHoldsUpItsPartition(t *testing.T) {
	c := newOrderedCluster(t, 2, `{"ordered": true}`)
	cl := c.join(1, 10)
	c.store(1, keyed("a"), "1", "2")
	cl.Requeue(c.receiveOne(cl, "1"), 5000)
	c.store(1, keyed("d"), "other partition")
	cl.Finish(c.receiveOne(cl, "other partition"))
	for _, node := range []uint64{2, 3} {
		c.must(1, step.Request{Kind: step.ReqTransfer, Group: step.AllGroups, Node: node})
		if c.pass(second); len(cl.deliveries()) > 0 {
			t.Fatal("a message overtakes the requeued one")
		}
	}
	c.pass(3 * second)
	cl.Finish(c.receiveOne(cl, "1"))
	c.receiveOne(cl, "2")
}

func TestDeadLetterReleasesItsPartition(t *testing.T) {
	c := newOrderedCluster(t, 1, `{"ordered": true, "max_attempts": 2, "backoff": "10ms"}`)
	cl := c.join(c.other(c.leader(c.nodes[1].core.Meta.ByName["t"].Group)), 10)
	c.store(1, nil, "poison", "next")
	cl.Requeue(c.receiveOne(cl, "poison"), 0)
	cl.Requeue(c.receiveOne(cl, "poison"), 0)
	c.receiveOne(cl, "next")
}

func TestNewOwnerWaitsForTheFormerOne(t *testing.T) {
	c := newOrderedCluster(t, 2, `{"ordered": true}`)
	former := c.join(1, 10)
	c.store(1, keyed("a"), "a1", "a2")
	c.store(1, keyed("d"), "d1", "d2")
	held := c.received(former)
	next := c.join(2, 10)
	if owners := c.owners(); len(held) != 2 || !slices.Contains(owners, next.asOwner()) || !slices.Contains(owners, former.asOwner()) {
		t.Fatalf("%d messages are in flight, and the owners are %v", len(held), owners)
	}
	if got := c.received(next); len(got) > 0 {
		t.Fatalf("the new owner receives %s while the former one holds a message", got[0].Body)
	}
	former.Finish(held[0].ID)
	former.Finish(held[1].ID)
	if a, b := len(c.received(former)), len(c.received(next)); a != 1 || b != 1 {
		t.Errorf("the owners receive %d and %d messages, want one each", a, b)
	}
}

func TestRebalanceMovesFewPartitions(t *testing.T) {
	c := newOrderedCluster(t, 12, `{"ordered": true}`)
	before := c.owners()
	check := func(when string, moves, share int) {
		t.Helper()
		now, shares := c.owners(), map[step.Owner]int{}
		for i, owner := range now {
			if shares[owner]++; owner != before[i] {
				moves--
			}
		}
		if before = now; moves != 0 || shares[step.Owner{}] > 0 || slices.Max(slices.Collect(maps.Values(shares))) != share {
			t.Errorf("%s: %d partitions too many have moved; the owners are %v", when, -moves, now)
		}
	}
	var clients []*connection
	for n := 1; n <= 4; n++ {
		clients = append(clients, c.joinAs(fmt.Sprint(n), uint64(1+n%2), 5))
		check(fmt.Sprint("consumer ", n, " has joined"), 12/n, 12/n)
	}
	c.kill(3)
	c.pass(3 * second)
	check("a node without consumers has failed", 0, 3)
	clients[1].hangUp()
	c.pass(200 * step.Millisecond)
	check("a consumer has left", 3, 4)
	clients[0].Ready(0)
	c.pass(500 * step.Millisecond)
	check("a consumer has just become idle", 0, 4)
	c.pass(second)
	check("a consumer stays idle", 4, 6)
}

func TestKeysStayInOrderWhileConsumersAndNodesFail(t *testing.T) {
	const keys, each = 6, 15
	c := newOrderedCluster(t, 4, `{"ordered": true}`)
	for i := range keys * each {
		c.store(1, keyed(fmt.Sprint(i%keys)), string([]byte{byte(i % keys), byte(i / keys)}))
	}
	clients := []*connection{c.join(1, 1), c.join(2, 3), c.join(3, 2)}
	var next [keys]byte
	for round, finished := 0, 0; finished < keys*each; round++ {
		switch round {
		case 5:
			c.kill(3)
			clients = clients[:2]
		case 20:
			clients[1].hangUp()
			clients[1] = c.join(2, 2)
		case 1000:
			t.Fatalf("only %d messages were delivered", finished)
		}
		c.pass(50 * step.Millisecond)
		for _, cl := range clients {
			for i, m := range cl.deliveries() {
				switch key, number := m.Body[0], m.Body[1]; {
				case number > next[key]:
					t.Fatalf("message %d of key %d arrives before message %d is finished", number, key, next[key])
				case (round+i)%7 == 0:
					cl.Requeue(m.ID, 80)
					continue
				case number == next[key]:
					next[key]++
					finished++
				}
				cl.Finish(m.ID)
			}
		}
	}
}

func TestChannelStopsBeingOrdered(t *testing.T) {
	c := newOrderedCluster(t, 1, `{"ordered": true}`)
	a, b := c.join(1, 1), c.join(1, 1)
	c.store(1, nil, "1", "2")
	c.receiveOne(a, "1")
	c.must(1, setPolicy("t", "ch", `{"ordered": false}`))
	c.receiveOne(b, "2")
}

func TestOnlyExtendedConsumersSeeKeysAndHeaders(t *testing.T) {
	c := newWideCluster(t, 3)
	plain := c.join(1, 5)
	extended := c.nodes[2].dialAs(nsq.ClientConfig{Extended: true})
	extended.Subscribe("t", "extended")
	extended.Ready(5)
	c.pass(100 * step.Millisecond)
	producer := c.nodes[3].dial()
	producer.PublishExtended("t", &nsq.Extension{Key: []byte("k"), Headers: []nsq.Header{{Name: []byte("a"), Value: []byte("b")}}}, []byte("m"))
	c.receiveOne(plain, "m")
	producer.Publish("t", []byte("bare"))
	var got []string
	for _, m := range c.received(extended) {
		got = append(got, fmt.Sprintf("%s %s", m.Extension.AppendJSON(nil), m.Body))
	}
	if want := []string{`{"##key":"k","a":"b"} m`, "{} bare"}; !slices.Equal(got, want) {
		t.Errorf("the extended consumer receives %q, want %q", got, want)
	}
}

// A partition's leader that learns of a new assignment from a snapshot of the metadata follows it at once.
func TestSnapshotOfTheMetadataChangesTheOwner(t *testing.T) {
	c := newCluster(t, 3, step.Config{DataGroups: 2, LogBytes: 1 << 10})
	c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 2})
	c.must(1, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "ch"})
	c.must(1, setPolicy("t", "ch", `{"ordered": true}`))
	c.pass(second)
	topic := c.nodes[1].core.Meta.ByName["t"]
	metaLead, assigner, lagging := c.leader(0), c.leader(topic.At(0).Group), c.leader(topic.At(1).Group)
	c.cut = func(from, to uint64) bool { return from != assigner && to != assigner }
	c.join(assigner, 1)
	assigned := c.join(assigner, 1)
	c.pass(second)
	for i := range 60 {
		c.nodes[metaLead].request(step.Request{Kind: step.ReqCreateTopic, Topic: fmt.Sprint("filler-", i)})
		c.pass(step.Millisecond)
	}
	if c.owners()[1] == assigned.asOwner() {
		t.Fatal("the leader knows the assignment already: nothing was tested")
	}
	c.cut = nil
	c.until("the leader has a snapshot", func() bool { return c.nodes[lagging].points[step.PointSnapshotInstalled] > 0 })
	if got := c.owners()[1]; got != assigned.asOwner() {
		t.Errorf("the owner is %+v, want %+v", got, assigned.asOwner())
	}
}
