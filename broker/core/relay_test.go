package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/history/random"
)

// relayRigs is a three-node cluster whose topic t has the channel ch.
type relayRigs struct {
	*rigs
	lead, follower, third uint64 // roles in the group of t's first partition, at the start
}

func newRelayRigs(t *testing.T, cfg step.Config, partitions int) *relayRigs {
	cfg.DataGroups = uint32(min(partitions, 3))
	c := &relayRigs{rigs: newCluster(t, 3, cfg)}
	c.do(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: partitions})
	c.do(1, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "ch"})
	c.lead = c.leader(c.nodes[1].core.Meta.ByName["t"].Group)
	c.follower = c.other(c.lead)
	c.third = c.other(c.lead, c.follower)
	return c
}

// do makes a request that must succeed.
func (c *relayRigs) do(at uint64, q step.Request) {
	c.t.Helper()
	r := c.nodes[at]
	r.request(q)
	id := r.lastReq
	if c.pass(200 * step.Millisecond); r.replies[id] == nil || r.replies[id].Code != "" {
		c.t.Fatalf("request %+v: %+v", q, r.replies[id])
	}
}

// client subscribes at a node with the given client ID.
func (c *relayRigs) client(at uint64, id string, ready int64) *connection {
	cl := c.nodes[at].dialAs(nsq.ClientConfig{ClientID: id})
	cl.Subscribe("t", "ch")
	cl.Ready(ready)
	c.pass(50 * step.Millisecond)
	return cl
}

// fill publishes the numbers from 0 up to count, one by one, and returns them.
func (c *relayRigs) fill(count int) (bodies []string) {
	p := c.nodes[c.third].dial()
	for i := range count {
		bodies = append(bodies, fmt.Sprint(i))
		p.Publish("t", []byte(bodies[i]))
	}
	c.pass(100 * step.Millisecond)
	return bodies
}

// receive checks the messages that a client has received, and returns their IDs.
func (c *relayRigs) receive(cl *connection, want string) (ids []nsq.MessageID) {
	c.t.Helper()
	c.pass(100 * step.Millisecond)
	var got []string
	for _, n := range cl.notices {
		if line := describe(n); line != "" {
			got, ids = append(got, line), append(ids, n.ID)
		}
	}
	if cl.notices = nil; strings.Join(got, " ") != want || cl.gone {
		c.t.Fatalf("got %q (disconnected: %v), want %q", got, cl.gone, want)
	}
	return ids
}

func (c *relayRigs) transfer(to uint64) {
	c.t.Helper()
	c.do(c.leader(1), step.Request{Kind: step.ReqTransfer, Group: 1, Node: to})
}

// wantUnfinished checks the leader's count of unfinished messages, and all recounts.
func (c *relayRigs) wantUnfinished(want int64) {
	c.t.Helper()
	c.pass(100 * step.Millisecond)
	if s := c.nodes[c.leader(1)].stats("t", "ch"); s.Depth+s.InFlight+s.Deferred != want {
		c.t.Errorf("the leader's statistics are %+v, want %d unfinished messages", s, want)
	}
	for id, r := range c.nodes {
		if wrong := r.core.Miscounted(); wrong != "" {
			c.t.Errorf("node %d: %s", id, wrong)
		}
	}
}

// work finishes every message that the clients receive, for the given number of rounds of
// 10 ms. It returns the bodies in the order of their arrival, and each client's count.
func (c *relayRigs) work(rounds int, clients ...*connection) (bodies []string, counts []int) {
	counts = make([]int, len(clients))
	for range rounds {
		c.pass(10 * step.Millisecond)
		for i, cl := range slices.Backward(clients) {
			for _, n := range cl.notices {
				if n.Kind == nsq.NoticeDelivered {
					if n.Overrun {
						c.t.Errorf("client %d has more in flight than its RDY count allows", i)
					}
					bodies, counts[i] = append(bodies, string(n.Body)), counts[i]+1
					cl.Finish(n.ID)
				}
			}
			cl.notices = nil
		}
	}
	return bodies, counts
}

func TestConsumerAtAFollower(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	cl := c.client(c.follower, "a", 2)
	c.fill(5)
	ids := c.receive(cl, "0/1 1/1")
	here, there := c.nodes[c.follower].stats("t", "ch"), c.nodes[c.lead].stats("t", "ch")
	if len(there.Clients) != 0 || there.InFlight != 2 || len(here.Clients) != 1 || here.Clients[0].InFlight != 2 || here.Clients[0].Ready != 2 {
		t.Errorf("the follower reports %+v, and the leader %+v", here, there)
	}
	cl.Finish(ids[0])
	cl.Requeue(ids[1], 1000)
	more := c.receive(cl, "2/1 3/1")
	if s := c.nodes[c.lead].stats("t", "ch"); s.Deferred != 1 {
		t.Errorf("the leader reports %+v, want the requeued message to be deferred", s)
	}
	cl.Finish(ids[0])
	c.receive(cl, "E_FIN_FAILED FIN "+ids[0].String()+" failed ID not in flight")
	cl.Ready(0)
	cl.Finish(more[0])
	c.receive(cl, "")
	c.pass(second)
	cl.Ready(3)
	c.receive(cl, "4/1 1/2")
	cl.StartClose()
	cl.Finish(more[1])
	c.fill(1)
	c.receive(cl, "CLOSE_WAIT")
	if s := c.nodes[c.follower].stats("t", "ch").Clients[0]; s.MessageCount != 6 || s.FinishCount != 3 || s.RequeueCount != 1 {
		t.Errorf("the client's counters are %+v", s)
	}
	cl.hangUp()
	c.receive(c.client(c.third, "b", 5), "4/2 1/3 0/1")
}

func TestRelayedLeases(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	cl := c.nodes[c.follower].dialAs(nsq.ClientConfig{ClientID: "a", MsgTimeoutMS: 1000})
	cl.Subscribe("t", "ch")
	cl.Ready(3)
	c.fill(3)
	ids := c.receive(cl, "0/1 1/1 2/1")
	c.pass(500 * step.Millisecond)
	cl.Touch(ids[0])
	cl.Ready(0)
	c.pass(600 * step.Millisecond)
	cl.Finish(ids[1]) // It has timed out, but nobody else has it.
	cl.Ready(3)
	c.receive(cl, "2/2")
	if s := c.nodes[c.lead].stats("t", "ch"); s.TimeoutCount != 2 || s.InFlight != 2 {
		t.Errorf("the leader reports %+v, want 2 timeouts and 2 messages in flight", s)
	}
	c.wantUnfinished(2)
}

func TestLeaderChangeKeepsConnectionsAndLeases(t *testing.T) {
	for _, at := range []string{"old leader", "new leader", "third node"} {
		t.Run(at, func(t *testing.T) {
			c := newRelayRigs(t, step.Config{}, 1)
			home := map[string]uint64{"old leader": c.lead, "new leader": c.follower, "third node": c.third}[at]
			cl := c.client(home, "a", 3)
			c.fill(5)
			ids := c.receive(cl, "0/1 1/1 2/1")
			cl.Finish(ids[0]) // The leader changes before it has replicated this.
			c.settle()
			c.transfer(c.follower)
			c.receive(cl, "3/1")
			cl.Touch(ids[1])
			cl.Finish(ids[1])
			cl.Requeue(ids[2], 0)
			c.receive(cl, "4/1 2/2")
			c.wantUnfinished(3)
		})
	}
}

func TestAnswersOutliveAKilledLeader(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	cl := c.client(c.follower, "a", 2)
	c.fill(4)
	ids := c.receive(cl, "0/1 1/1")
	c.kill(c.lead)
	cl.Finish(ids[0])
	c.pass(second)
	c.receive(cl, "2/1")
	cl.Finish(ids[1])
	c.receive(cl, "3/1")
	c.wantUnfinished(2)
}

// A new leader needs many steps to schedule a large number of requeued messages. A message
// that is requeued during that time must not be scheduled twice.
func TestRequeueWhileANewLeaderSchedulesIsDeliveredOnce(t *testing.T) {
	const waiting = 400
	c := newRelayRigs(t, step.Config{Thresholds: step.Thresholds{StepBudget: 1}}, 1)
	cl := c.client(c.follower, "a", waiting+1)
	bodies := c.fill(waiting + 1)
	ids := c.receive(cl, strings.Join(bodies, "/1 ")+"/1")
	for _, id := range ids[:waiting] {
		cl.Requeue(id, 60_000)
	}
	c.pass(second)
	c.kill(c.lead)
	for i := range 2 * waiting { // Each step takes 5 ms.
		if i == 3*waiting/4 { // The election is over, but the scheduling is not.
			cl.Requeue(ids[waiting], 10_000)
		}
		c.now.Mono, c.now.Wall = c.now.Mono+5*step.Millisecond, c.now.Wall+5*step.Millisecond
		c.pass(0)
	}
	c.pass(10 * second)
	c.receive(cl, fmt.Sprint(waiting, "/2"))
	c.wantUnfinished(waiting + 1)
}

// A new leader adopts a lease while the message's index page is only on disk. When the consumer leaves, the
// message returns to its place after the older ones.
func TestAdoptedMessageKeepsItsPlace(t *testing.T) {
	cfg := step.Config{FileSize: 16 << 10, CacheBytes: 1, Thresholds: step.Thresholds{MinSegment: 1, MaxSegment: 2, HotChunks: 1}}
	cfg.InitialLevel = state.Level4 // At later levels, the follower would read that page for its own consumer.
	c := newRelayRigs(t, cfg, 1)
	for i := range 60 {
		c.publish(c.lead, "OK", fmt.Sprint(i))
		if i >= 10 {
			c.publish(c.lead, "OK", strings.Repeat("x", 2000))
		}
	}
	c.receive(c.client(c.lead, "a", 4), "0/1 1/1 2/1 3/1")
	holder := c.client(c.follower, "b", 1)
	c.receive(holder, "4/1")
	c.kill(c.lead)
	c.pass(5 * second)
	p := c.nodes[c.leader(1)].core.Group(1).Partitions[0]
	if m, _ := p.Messages.At(4); m.Unread == nil {
		t.Fatal("the new leader has the index page in memory")
	}
	holder.hangUp()
	c.pass(second)
	c.receive(c.client(c.leader(1), "c", 6), "0/2 1/2 2/2 3/2 4/2 5/1")
}

func TestCutOffNodeDisconnectsItsConsumers(t *testing.T) {
	for name, cut := range map[string]func(home, from, to uint64) bool{
		"both ways": func(home, from, to uint64) bool { return from == home || to == home },
		"outgoing":  func(home, from, _ uint64) bool { return from == home },
		"incoming":  func(home, _, to uint64) bool { return to == home },
	} {
		t.Run(name, func(t *testing.T) {
			c := newRelayRigs(t, step.Config{}, 1)
			cl := c.client(c.follower, "a", 1)
			c.fill(1)
			c.receive(cl, "0/1")
			other := c.client(c.third, "b", 1)
			c.cut = func(from, to uint64) bool { return cut(c.follower, from, to) }
			c.pass(2 * second)
			c.receive(other, "0/2")
			c.receive(cl, "")
			if c.pass(2 * second); !cl.gone {
				t.Error("the consumer is still connected")
			}
		})
	}
}

// A removed node can no longer report that its consumers left, so the leader must not wait
// for that.
func TestMessagesOfARemovedNodeAreRequeuedAtOnce(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	cl := c.client(c.follower, "a", 1)
	c.fill(1)
	c.receive(cl, "0/1")
	other := c.client(c.third, "b", 1)
	c.change(c.lead, removeRequest(c.follower))
	c.pass(100 * step.Millisecond)
	c.receive(other, "0/2")
}

// The followers commit and apply a new channel before a leader with a slow disk does, so a
// subscription can reach the leader before the channel exists there.
func TestSubscriptionArrivesBeforeItsChannel(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	c.transfer(c.other(c.leader(0)))
	lead := c.nodes[c.leader(1)]
	lead.hung = true
	cl := c.nodes[c.leader(0)].dial()
	cl.Subscribe("t", "new")
	cl.Ready(1)
	c.pass(200 * step.Millisecond)
	lead.hung = false
	c.pass(second)
	cl.notices = nil
	c.fill(1)
	c.receive(cl, "0/1")
}

func TestRelayedChannelAdministration(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	cl := c.client(c.follower, "a", 1)
	c.fill(2)
	c.receive(cl, "0/1")
	c.do(c.third, step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	c.do(c.third, step.Request{Kind: step.ReqPause, Topic: "t", Channel: "ch"})
	c.fill(1)
	c.receive(cl, "")
	c.do(c.third, step.Request{Kind: step.ReqResume, Topic: "t", Channel: "ch"})
	c.receive(cl, "0/1")
	if c.do(c.third, step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "ch"}); !cl.gone {
		t.Error("the consumer of a deleted channel is still connected")
	}
}

func TestRelayStartsWhenTheLevelIsRaised(t *testing.T) {
	c := newRelayRigs(t, step.Config{InitialLevel: state.Level1}, 1)
	near, far := c.client(c.lead, "a", 1), c.client(c.follower, "b", 1)
	c.fill(3)
	ids := c.receive(near, "0/1")
	c.receive(far, "")
	c.do(c.lead, step.Request{Kind: step.ReqUpgrade})
	c.pass(second)
	c.receive(far, "1/1")
	c.transfer(c.third)
	near.Finish(ids[0])
	c.receive(near, "2/1")
}

func TestOneCreditServesAllPartitions(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 6)
	cl := c.client(c.follower, "a", 1)
	want := c.fill(60)
	got, _ := c.work(12, cl)
	seen := map[int]bool{}
	for _, body := range got {
		seen[slices.Index(want, body)%6] = true
	}
	if len(seen) != 6 {
		t.Errorf("the first messages are %q, want some of each partition", got)
	}
	rest, _ := c.work(60, cl)
	if got = append(got, rest...); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("got %q, want each of 60 messages once", got)
	}
}

func TestClientAtAllNodesGetsMessagesInOrder(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	all := []*connection{c.client(c.lead, "a", 2), c.client(c.follower, "a", 2), c.client(c.third, "a", 2)}
	want := c.fill(40)
	got, counts := c.work(10, all...)
	if counts[0] != len(got) {
		t.Errorf("the connections got %v messages, want all at the leader", counts)
	}
	c.transfer(c.third)
	rest, _ := c.work(20, all...)
	if got = append(got, rest...); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestNoConsumerIsStarvedByOneAtTheLeader(t *testing.T) {
	for _, id := range []string{"same", "other"} {
		t.Run(id+" client ID", func(t *testing.T) {
			c := newRelayRigs(t, step.Config{}, 1)
			near, far := c.client(c.lead, "same", 5), c.client(c.follower, id, 5)
			c.fill(300)
			if _, counts := c.work(30, near, far); counts[0] < counts[1]/2 || counts[1] < counts[0]/2 {
				t.Errorf("the consumers got %v messages", counts)
			}
		})
	}
	t.Run("stuck sibling", func(t *testing.T) {
		c := newRelayRigs(t, step.Config{}, 1)
		near, far := c.client(c.lead, "a", 1), c.client(c.follower, "a", 1)
		c.client(c.third, "a", 0)
		c.fill(2)
		c.receive(near, "0/1")
		c.receive(far, "")
		c.pass(second)
		c.receive(far, "1/1")
	})
}

func TestRelayedBytesAreBounded(t *testing.T) {
	c := newRelayRigs(t, step.Config{FileSize: 8 << 20}, 1)
	p := c.nodes[c.lead].dial()
	for range 200 {
		p.Publish("t", make([]byte, 16<<10))
	}
	c.pass(200 * step.Millisecond)
	var clients []*connection
	for i := range 10 {
		clients = append(clients, c.client(c.follower, fmt.Sprint(i), 0))
	}
	sent := 0
	c.carry = func(from uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) bool {
			if from == c.lead && e.Node == c.follower {
				sent += len(e.Data)
			}
			return sent > 0 && from == c.follower && slices.Contains(itemKinds(e.Data), cluster.Relay)
		})
	}
	for _, cl := range clients {
		cl.Ready(100)
	}
	if c.pass(100 * step.Millisecond); sent < 200<<10 || sent > 320<<10 {
		t.Errorf("the leader sent %d bytes without an acknowledgement, want about 256 KiB", sent)
	}
	c.carry = nil
	if got, _ := c.work(50, clients...); len(got) != 200 {
		t.Errorf("got %d messages, want 200", len(got))
	}
}

// Consumers change their RDY counts and leaders move, while frames are lost, duplicated and
// reordered. Every message arrives, and no client ever holds more than it allows.
func TestRelayOverABadNetwork(t *testing.T) {
	for seed := range uint64(6) {
		c := newRelayRigs(t, step.Config{}, 1+3*int(seed%2))
		want, dice := c.fill(150), random.New(seed)
		var late []step.Effect
		c.carry = func(_ uint64, told []step.Effect) (now []step.Effect) {
			for _, e := range told {
				switch dice.Below(10) {
				case 0:
				case 1:
					late = append(late, e)
				case 2:
					now, late = append(append(now, e, e), late...), nil
				default:
					now = append(now, e)
				}
			}
			return now
		}
		clients := []*connection{c.client(1, "a", 1), c.client(2, "b", 3), c.client(3, "b", 2)}
		seen := map[string]bool{}
		for round := 0; len(seen) < len(want) && round < 300; round++ {
			clients[dice.Below(3)].Ready(dice.Below(4))
			if round%10 == 5 {
				c.nodes[1].request(step.Request{Kind: step.ReqTransfer, Group: 1, Node: uint64(1 + dice.Below(3))})
			}
			got, _ := c.work(3, clients...)
			for _, body := range got {
				seen[body] = true
			}
		}
		if len(seen) < len(want) || slices.ContainsFunc(clients, func(cl *connection) bool { return cl.gone }) {
			t.Fatalf("seed %d: a client was disconnected, or only these messages arrived: %q", seed, slices.Sorted(maps.Keys(seen)))
		}
		c.carry = nil
		for _, cl := range clients {
			cl.Ready(3)
		}
		c.work(100, clients...)
		c.wantUnfinished(0)
	}
}

// scaleRelayed has the consumers of a topic at a follower.
func scaleRelayed(partitions int) func(*scaleRun) {
	return func(s *scaleRun) {
		s.askOne(step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: partitions})
		follower := s.nodes[s.other(s.leader(1))]
		var clients []*connection
		s.cell("created", func() { clients = s.subscribe(follower, s.n, 1, oneChannel) })
		s.cell("delivered", func() { s.fill(3*s.n, 0); s.pass(400 * step.Millisecond) })
		s.expect(s.n, nsq.NoticeDelivered, clients...)
		s.cell("finished", func() { s.answer(clients, finishMessage); s.pass(400 * step.Millisecond) })
		s.expect(s.n, nsq.NoticeDelivered, clients...)
		s.observe()
		s.changeLeader()
		s.changeLeader()
		s.expect(s.n, nsq.NoticeDelivered, clients...)
		s.cell("disconnected", func() { s.hangUp(clients) })
		s.subscribe(follower, s.n, 1, oneChannel)
		s.cell("timed out", func() { s.pass(61 * second) })
		s.restart()
	}
}
