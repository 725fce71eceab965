package core

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pestle/broker/step"
)

// The rig overwrites every frame after its step and every proposal buffer that a node releases.

const streamedSize = 16 << 10

// streamed returns n different bodies of streamedSize bytes.
func streamed(n int) (bodies []string) {
	for i := range n {
		bodies = append(bodies, strings.Repeat(fmt.Sprintf("%07d ", i), streamedSize/8))
	}
	return bodies
}

// stream sends the bodies to a node without waiting for its responses.
func (c *rigs) stream(at uint64, bodies []string) *connection {
	p := c.nodes[at].dial()
	for _, body := range bodies {
		p.Publish("t", []byte(body))
	}
	c.settle()
	return p
}

// newStreamingCluster returns three nodes with a topic, and the ID of its leader.
func newStreamingCluster(t *testing.T, cfg step.Config) (c *rigs, lead uint64) {
	c = newCluster(t, 3, cfg)
	lead = c.leader(1)
	c.consumer(lead, 0)
	return c, lead
}

func TestReusedBuffersKeepMessagesIntact(t *testing.T) {
	c, lead := newStreamingCluster(t, step.Config{FileSize: 1 << 20})
	bodies, late := streamed(300), c.other(lead)
	c.cut = func(_, to uint64) bool { return to == late } // It gets these entries from the log, long after they were applied.
	c.stream(lead, bodies[:100])
	c.cut = nil
	c.pass(second)
	c.stream(late, bodies[100:200])
	c.pass(second)
	c.stream(lead, bodies[200:])
	c.pass(second)
	c.same()

	c.kill(lead)
	c.pass(3 * second)
	if got := c.finishAll(c.consumer(late, 50)); !slices.Equal(got, bodies) {
		t.Errorf("the %d delivered messages differ from the %d published ones", len(got), len(bodies))
	}
}

func TestAForwardedPublishThatWaitsForAFileKeepsItsBytes(t *testing.T) {
	c, lead := newStreamingCluster(t, step.Config{FileSize: 256 << 10})
	bodies := streamed(40)
	c.nodes[lead].slow = true
	c.stream(c.other(lead), bodies)
	c.nodes[lead].slow = false
	c.pass(2 * second)
	if got := c.finishAll(c.consumer(lead, 50)); !slices.Equal(got, bodies) {
		t.Errorf("the %d delivered messages differ from the %d published ones", len(got), len(bodies))
	}
}

// The last message of an entry keeps the whole entry in memory, and the cache must know that.
func TestTheCacheCountsTheEntryOfABody(t *testing.T) {
	const count = 10
	c, lead := newStreamingCluster(t, step.Config{FileSize: 4 << 20})
	c.nodes[lead].dial().MultiPublish("t", slices.Repeat([][]byte{make([]byte, streamedSize)}, count))
	consumer := c.consumer(lead, count)
	for _, m := range consumer.deliveries()[1:] {
		consumer.Finish(m.ID)
	}
	c.pass(second)
	if size := c.nodes[c.other(lead)].core.writer.Cache.Size; size < count*streamedSize {
		t.Errorf("a follower's cache counts %d bytes, which is less than the entry", size)
	}
	if size := c.nodes[lead].core.writer.Cache.Size; size != streamedSize {
		t.Errorf("the leader's cache counts %d bytes, although a delivered body is a copy", size)
	}
}

func TestALeaderStaysCloseToItsFollowers(t *testing.T) {
	const window = 256 << 10
	c, lead := newStreamingCluster(t, step.Config{FileSize: 4 << 20, Thresholds: step.Thresholds{AppendBytes: window, MaxUnanswered: window}})
	log := c.nodes[lead].core.consensus.Replica(1).Log
	before := log.Size()
	c.cut = func(from, _ uint64) bool { return from == lead }
	p := c.stream(lead, streamed(100))
	if ahead := log.Size() - before; ahead > 2*window {
		t.Errorf("the leader is %d bytes ahead, with a window of %d", ahead, window)
	}
	c.cut = nil
	c.pass(second)
	if got := p.got(); !slices.Equal(got, slices.Repeat([]string{"OK"}, 100)) {
		t.Errorf("the publishes got %q", got)
	}
}

func TestANodeAllocatesAStreamedMessageOnce(t *testing.T) {
	const rounds, perRound = 4, 30
	r := newRig(t, step.Config{FileSize: 16 << 20})
	r.dial().publish("t", "first")
	request := step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{make([]byte, streamedSize)}}
	allocated := uint64(0)
	for round := range 1 + rounds { // The first round fills the pools.
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		r.fx.Reset()
		for range perRound {
			r.lastReq++
			request.ID = r.lastReq
			r.core.Take(r.now, step.Event{Kind: step.EvRequest, Request: new(request)}, &r.fx)
		}
		r.core.Settle(r.now, &r.fx)
		runtime.ReadMemStats(&after)
		if round > 0 {
			allocated += after.TotalAlloc - before.TotalAlloc
		}
		r.collect()
		r.settle()
	}
	if each := allocated / (rounds * perRound); each > streamedSize*3/2 {
		t.Errorf("proposing a message of %d bytes allocates %d", streamedSize, each)
	}
}
