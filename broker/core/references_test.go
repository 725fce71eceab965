package core

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// backlogRigs is a cluster whose messages are only on its disks.
type backlogRigs struct {
	*relayRigs
	bodies []string
	reads  map[uint64]int // by node
}

func newBacklogRigs(t *testing.T, cfg step.Config, count, size int) *backlogRigs {
	c := &backlogRigs{relayRigs: newRelayRigs(t, cfg, 1), reads: map[uint64]int{}}
	p := c.nodes[c.third].dial()
	for i := range count {
		c.bodies = append(c.bodies, fmt.Sprintf("body %0*d", size, i))
		p.Publish("t", []byte(c.bodies[i]))
		c.pass(step.Millisecond)
	}
	c.pass(second)
	for id, r := range c.nodes {
		r.evictBodies()
		r.badRead = func(_ uint64, _ int64, data []byte) bool {
			c.reads[id] += bytes.Count(data, []byte("body "))
			return false
		}
	}
	return c
}

// wantBacklog checks that a client gets every message soon, in order and as its first attempt.
func (c *backlogRigs) wantBacklog(cl *connection) {
	c.t.Helper()
	var got []string
	for range 30 {
		c.pass(10 * step.Millisecond)
		for _, n := range cl.deliveries() {
			if n.Attempts != 1 {
				c.t.Errorf("%.20s has attempt %d", n.Body, n.Attempts)
			}
			got = append(got, string(n.Body))
			cl.Finish(n.ID)
		}
	}
	if !slices.Equal(got, c.bodies) {
		c.t.Errorf("got %d messages, want all %d in order", len(got), len(c.bodies))
	}
	c.wantUnfinished(0)
}

func TestFollowerReadsABacklogFromItsOwnJournal(t *testing.T) {
	for level, isLocal := range map[uint8]bool{state.Level4: false, state.Level5: true} {
		c := newBacklogRigs(t, step.Config{InitialLevel: level}, 300, 1000)
		c.wantBacklog(c.client(c.follower, "a", 100))
		reader, other := c.lead, c.follower
		if isLocal {
			reader, other = other, reader
		}
		if c.reads[reader] != 300 || c.reads[other] != 0 {
			t.Errorf("at level %d, the leader read %d messages and the follower %d", level, c.reads[c.lead], c.reads[c.follower])
		}
	}
}

func TestFollowerReadsTheIndexPagesOfABacklog(t *testing.T) {
	c := newBacklogRigs(t, step.Config{FileSize: 64 << 10, CacheBytes: 1}, 300, 1000)
	c.kill(c.follower)
	home := c.start(c.follower)
	c.pass(second)
	c.wantBacklog(c.client(c.follower, "a", 100))
	if home.points[step.PointPageRead] == 0 || c.reads[c.lead] != 0 {
		t.Errorf("the follower read %d index pages, and the leader %d messages", home.points[step.PointPageRead], c.reads[c.lead])
	}
}

func TestLeaderSendsWhatAFollowerCannotRead(t *testing.T) {
	for name, breakNode := range map[string]func(*rig){
		"reads that hang": func(r *rig) { r.slowReads = true },
		"reads that fail": func(r *rig) { r.badRead = func(uint64, int64, []byte) bool { return true } },
		"one damaged message": func(r *rig) {
			r.badRead = func(_ uint64, _ int64, data []byte) bool {
				if bytes.HasSuffix(data, []byte("07")) {
					data[0]++
				}
				return false
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newBacklogRigs(t, step.Config{}, 20, 100)
			breakNode(c.nodes[c.follower])
			c.wantBacklog(c.client(c.follower, "a", 100))
		})
	}
}

func TestPullWithoutAWaitSucceedsAtAFollowerWhoseReadsHang(t *testing.T) {
	c := newBacklogRigs(t, step.Config{}, 5, 100)
	c.nodes[c.follower].slowReads = true
	q := pullOf(1, 60*second)
	q.Pull.Wait = 0
	for i, want := range c.bodies {
		if got := pulledBodies(c.call(c.follower, q)); got != want {
			t.Errorf("pull %d got %q, want message %d", i, got, i)
		}
	}
}

func TestCachedMessageWaitsBehindAReference(t *testing.T) {
	c := newBacklogRigs(t, step.Config{}, 3, 100)
	c.bodies = append(c.bodies, c.fill(3)...)
	c.wantBacklog(c.client(c.follower, "a", 100))
}

func TestMessageThatWaitedAtAFollowerRespectsAPause(t *testing.T) {
	c := newBacklogRigs(t, step.Config{}, 3, 100)
	cl := c.client(c.follower, "a", 0)
	c.holdReads(c.nodes[c.follower], func() {
		cl.Ready(10)
		c.pass(5 * step.Millisecond)
		c.nodes[c.lead].request(step.Request{Kind: step.ReqPause, Topic: "t", Channel: "ch"})
		c.pass(20 * step.Millisecond)
	})
	c.receive(cl, "")
	c.do(c.lead, step.Request{Kind: step.ReqResume, Topic: "t", Channel: "ch"})
	c.wantBacklog(cl)
}

func TestReadsOfAFollowerShareOneBudget(t *testing.T) {
	const budget = 64 * 4 * baseWindow
	c := newBacklogRigs(t, step.Config{Thresholds: step.Thresholds{OutputWindow: baseWindow}}, 100, 8000)
	home := c.nodes[c.follower]
	home.slowReads = true
	for i := range 50 {
		c.client(c.follower, fmt.Sprint(i), 1)
	}
	outstanding := int64(0)
	for _, e := range home.reads {
		outstanding += e.N
	}
	if outstanding < budget/2 || outstanding > budget {
		t.Errorf("the follower reads %d bytes at once, want nearly %d", outstanding, budget)
	}
}

func TestFollowerDeliversNoMessageAfterItsTimeToLive(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	for _, ttl := range []string{"1s", "1h"} {
		q := publishing(0, ttl)
		q.Extension = &nsq.Extension{Headers: []nsq.Header{{Name: []byte(nsq.TTLHeader), Value: []byte(ttl)}}}
		c.must(c.lead, q)
	}
	c.pass(2 * second)
	c.nodes[c.lead].evictBodies()
	c.receive(c.client(c.follower, "a", 10), "1h/1")
}
