package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

func TestSnapshotOnASlowLinkDisturbsNobody(t *testing.T) {
	testsize.Large(t)
	for _, rate := range []int64{1 << 20, 3 << 20} {
		t.Run(fmt.Sprint(rate>>20, " MiB a second"), func(t *testing.T) {
			c := newCluster(t, 3, step.Config{FileSize: 16 << 20, LogBytes: 1 << 20, DataGroups: 3})
			c.createChannel("t", "ch")
			leader := c.topicLeader()
			away := c.other(leader)
			c.kill(away)
			c.pass(2 * second)
			backlog := 0
			for range 12 {
				bodies := append(strings.Fields(strings.Repeat(strings.Repeat("m", 2000)+" ", 100)), strings.Repeat("m", 1_000_000))
				c.store(leader, nil, bodies...)
				backlog += 1_200_000
			}
			links := newSlowLinks(c, map[uint64]int64{away: rate})
			trickle := newOfferedLoad(c.nodes[leader], 200, 6000)
			terms := c.terms(leader)
			follower := c.start(away)
			for began := c.now.Mono; follower.points[step.PointSnapshotInstalled] == 0; links.run(linkStep, trickle.advance) {
				if c.now.Mono-began > 2*int64(backlog)*second/rate {
					t.Fatal("the snapshot takes twice as long as the link needs")
				}
			}
			if sent := links.received[away]; sent > backlog*14/10 {
				t.Errorf("%d bytes were sent for a backlog of %d", sent, backlog)
			}
			if now := c.terms(leader); now != terms {
				t.Errorf("there were %d elections", now-terms)
			}
			links.run(6*second, func() {})
			c.same()
			if c.terms(leader) == terms {
				t.Error("the follower gets no leadership after it has caught up")
			}
		})
	}
}

func TestNodeThatCopiesASnapshotIsNotReadyAndStoresNothing(t *testing.T) {
	l := newLagging(t, step.Config{}, 1000)
	follower := l.start(l.away)
	l.dropFrames(cluster.Messages)
	l.pass(second)
	if why := follower.core.Unready(); !strings.Contains(why, "catching up") {
		t.Errorf("the reason for not being ready is %q", why)
	}
	stored := storedIn(l.nodes[l.lead])
	load := newOfferedLoad(follower, 10, 0)
	load.send()
	l.pass(6 * second)
	load.advance()
	if load.outcomes["NOT_READY"] != 1 {
		t.Errorf("a publish gave %v: %s", load.outcomes, load.refusal)
	}
	l.checkCaughtUp()
	if why := follower.core.Unready(); why != "" {
		t.Errorf("after the snapshot: %s", why)
	}
	if now := storedIn(l.nodes[l.lead]); now != stored {
		t.Error("the refused publish was stored")
	}
}

func TestNodeThatLagsInTheLogIsNotReady(t *testing.T) {
	testsize.Slow(t)
	c := newCluster(t, 3, step.Config{FileSize: 16 << 20, Thresholds: step.Thresholds{AppendBytes: 32 << 10, MaxUnanswered: 64 << 10}})
	c.createChannel("t", "ch")
	leader := c.topicLeader()
	slow := c.other(leader)
	links := newSlowLinks(c, map[uint64]int64{slow: 256 << 10})
	load := newOfferedLoad(c.nodes[leader], 4<<10, 200<<10)
	links.run(4*second, load.advance)
	if why := c.nodes[slow].core.Unready(); why != "" {
		t.Errorf("while the link suffices: %s", why)
	}
	load.rate *= 3
	links.run(6*second, load.advance)
	if why := c.nodes[slow].core.Unready(); !strings.Contains(why, "catching up") {
		t.Errorf("while the link is too slow, the reason for not being ready is %q", why)
	}
	if !c.nodes[c.other(leader, slow)].core.peers.IsBehind(slow) {
		t.Error("the third node does not know that the follower is behind")
	}
	links.run(12*second, func() {})
	if why := c.nodes[slow].core.Unready(); why != "" {
		t.Errorf("after the load: %s", why)
	}
}

func TestRequestWhoseEntryArrivesInASnapshotIsAnswered(t *testing.T) {
	for _, x := range []struct {
		name    string
		request step.Request
		code    string
	}{
		{"a barrier is repeated", step.Request{Kind: step.ReqPause, Topic: "t"}, ""},
		{"another entry is unknown", step.Request{Kind: step.ReqDrain}, "QUORUM_LOST"},
	} {
		t.Run(x.name, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{LogBytes: 1 << 10})
			c.createChannel("t", "ch")
			leader := c.leader(0)
			at := c.other(leader, c.leader(1))
			r := c.nodes[at]
			c.cut = func(_, to uint64) bool { return to == at }
			x.request.Node = at
			r.request(x.request)
			id := r.lastReq
			c.pass(50 * step.Millisecond)
			c.isolate(at)
			c.pass(3 * second / 2)
			for i := range 60 {
				c.nodes[leader].request(step.Request{Kind: step.ReqCreateTopic, Topic: fmt.Sprint("another-topic-", i)})
			}
			c.pass(second / 2)
			c.cut = nil
			c.until("the follower installs a snapshot", func() bool { return r.points[step.PointSnapshotInstalled] > 0 })
			c.pass(second)
			if reply := r.replies[id]; reply == nil || reply.Code != x.code {
				t.Errorf("the response is %+v, want the code %q", reply, x.code)
			}
		})
	}
}

// Only a large response shows that the link is slow. A small one that was late has met a stall.
func TestLateResponseDoesNotDelayTheRepeatOfALostOne(t *testing.T) {
	l := newLagging(t, step.Config{}, 1000)
	var late []step.Effect
	l.carry = func(_ uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) bool {
			isResponse := slices.Contains(itemKinds(e.Data), cluster.Messages)
			if isResponse {
				late = append(late, e)
			}
			return isResponse
		})
	}
	follower := l.start(l.away)
	for _, delay := range []int64{800 * step.Millisecond, 3 * second} {
		for len(late) == 0 {
			l.pass(step.Millisecond)
		}
		l.pass(delay)
		first := late[0]
		late = nil
		follower.step(step.Event{Kind: step.EvTold, Data: first.Data})
	}
	l.pass(100 * step.Millisecond)
	fetched := follower.points[step.PointBodiesFetched]
	if fetched != 2 {
		t.Fatalf("%d responses are stored, want the two late ones", fetched)
	}
	l.carry = nil
	l.pass(3 * second)
	if follower.points[step.PointBodiesFetched] == fetched {
		t.Error("the lost request is not repeated within 3 s")
	}
}

func TestDrainedLeaderPassesOverANodeThatIsBehindInAnotherGroup(t *testing.T) {
	l := newLagging(t, step.Config{DataGroups: 3}, 1000)
	follower := l.start(l.away)
	l.dropFrames(cluster.Messages)
	l.pass(second)
	for _, drained := range []uint64{l.lead, l.other(l.lead, l.away)} {
		l.must(drained, step.Request{Kind: step.ReqDrain, Node: drained})
		l.pass(2 * second)
		for group := range uint32(follower.core.GroupCount()) {
			if leader := l.leader(group); leader == l.away || leader == drained {
				t.Errorf("node %d leads group %d, although node %d is behind and node %d is drained", leader, group, l.away, drained)
			}
		}
		l.must(drained, step.Request{Kind: step.ReqDrain, Node: drained, Undo: true})
	}
}
