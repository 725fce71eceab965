package core

import (
	"cmp"
	"strings"
	"testing"

	"pestle/broker/step"
	"pestle/internal/testsize"
)

// offeredLoad publishes to a topic at one node, whatever the responses are.
type offeredLoad struct {
	*rig
	topic    string
	body     []byte
	rate     int64 // In bytes a second.
	credit   int64
	pending  []sentRequest
	outcomes map[string]int // By error code; "" counts the acknowledgements.
	refusal  string         // The text of the last one.
	slowest  int64          // Longest wait for a response since the outcomes were cleared.
}

type sentRequest struct {
	id step.RequestID
	at int64
}

func newOfferedLoad(r *rig, size int, rate int64) *offeredLoad {
	return &offeredLoad{rig: r, topic: "t", body: make([]byte, size), rate: rate, outcomes: map[string]int{}}
}

func (l *offeredLoad) send() {
	l.lastReq++
	l.pending = append(l.pending, sentRequest{l.lastReq, l.now.Mono})
	l.step(step.Event{Kind: step.EvRequest, Request: &step.Request{ID: l.lastReq, Kind: step.ReqPublish, Topic: l.topic, Bodies: [][]byte{l.body}}})
}

// advance publishes what is due in one linkStep, and collects the responses.
func (l *offeredLoad) advance() {
	for l.credit += l.rate * linkStep / second; l.credit >= int64(len(l.body)); l.credit -= int64(len(l.body)) {
		l.send()
	}
	waiting := l.pending[:0]
	for _, x := range l.pending {
		reply := l.replies[x.id]
		if reply == nil {
			waiting = append(waiting, x)
			continue
		}
		l.outcomes[reply.Code]++
		l.slowest = max(l.slowest, l.now.Mono-x.at)
		if reply.Code != "" {
			l.refusal = reply.Text
		}
	}
	l.pending = waiting
}

func storedIn(r *rig) int { return int(r.core.PartitionOf(r.core.Meta.ByName["t"]).Next) }

func overloadCluster(t *testing.T, rate int64) *slowLinks {
	c := newCluster(t, 3, step.Config{FileSize: 16 << 20})
	c.createChannel("t", "ch")
	return newSlowLinks(c, map[uint64]int64{1: rate, 2: rate, 3: rate})
}

func TestOverloadIsRefusedAsBusy(t *testing.T) {
	testsize.Large(t)
	const size, seconds = 16 << 10, 20
	for _, x := range []struct {
		name             string
		capacity, excess int64
		atFollower       bool
	}{
		{"twice the capacity", 2 << 20, 2, false},
		{"ten times the capacity", 1 << 20, 10, false},
		{"through a follower", 1 << 20, 2, true},
	} {
		t.Run(x.name, func(t *testing.T) {
			c := overloadCluster(t, x.capacity)
			leader := c.topicLeader()
			at := leader
			if x.atFollower {
				at = c.other(leader)
			}
			r, terms := c.nodes[at], c.terms(leader)
			load := newOfferedLoad(r, size, x.excess*x.capacity)
			c.run(seconds/2*second, load.advance)
			load.slowest = 0
			admin := c.nodes[c.other(leader, at)]
			admin.request(step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "another"})
			creation := admin.lastReq
			c.run(5*second/2, load.advance)
			if reply := admin.replies[creation]; reply == nil || reply.Code != "" {
				t.Errorf("creating a channel gave %+v", reply)
			}
			c.run(seconds/2*second-5*second/2, load.advance)
			if acked, most := load.outcomes[""], int(seconds*x.capacity/size); acked < most*8/10 {
				t.Errorf("%d publishes are acknowledged, but the links carry %d", acked, most)
			}
			if load.slowest > 4*second {
				t.Errorf("a response took %d ms", load.slowest/step.Millisecond)
			}
			if !r.core.Stats().Refusals.Busy || !r.logged("busy: refusing publishes") || !strings.Contains(load.refusal, "busy") {
				t.Errorf("the statistics, the log or the refusal %q do not show the overload", load.refusal)
			}
			load.rate = 0
			c.run(8*second, load.advance)
			if len(load.outcomes) != 2 || load.outcomes["REFUSED"] == 0 {
				t.Errorf("the outcomes are %v, want only acknowledgements and REFUSED", load.outcomes)
			}
			if stored := storedIn(r); stored != load.outcomes[""] {
				t.Errorf("%d messages are stored, and %d acknowledged", stored, load.outcomes[""])
			}
			if r.core.Stats().Refusals.Busy {
				t.Error("the node is still busy after the load")
			}
			if now := c.terms(leader); now != terms {
				t.Errorf("there were %d elections", now-terms)
			}
		})
	}
}

func TestSlowDiskOfASingleNodeMakesItBusy(t *testing.T) {
	testsize.Slow(t)
	const capacity, size, seconds = 2 << 20, 16 << 10, 15
	c := newSlowLinks(newCluster(t, 1, step.Config{FileSize: 16 << 20}), nil)
	c.createChannel("t", "ch")
	r := c.nodes[1]
	load := newOfferedLoad(r, size, 2*capacity)
	r.hung = true
	credit := 0
	c.run(seconds*second, func() {
		load.advance()
		credit += capacity * linkStep / second
		for len(r.changes) > 0 && len(r.changes[0].Data) <= credit {
			e := r.changes[0]
			r.changes = r.changes[1:]
			credit -= len(e.Data)
			r.change(e)
		}
	})
	if acked, most := load.outcomes[""], seconds*capacity/size; acked < most*8/10 {
		t.Errorf("%d publishes are acknowledged, but the disk takes %d", acked, most)
	}
	if len(load.outcomes) != 2 || load.outcomes["REFUSED"] == 0 {
		t.Errorf("the outcomes are %v, want only acknowledgements and REFUSED", load.outcomes)
	}
}

func TestBurstThatFitsItsTimeIsAcknowledged(t *testing.T) {
	const capacity, size = 2 << 20, 16 << 10
	c := overloadCluster(t, capacity)
	load := newOfferedLoad(c.nodes[c.topicLeader()], size, 0)
	const burst = 3 * capacity / size
	for range burst {
		load.send()
	}
	c.run(5*second, load.advance)
	if load.outcomes[""] != burst {
		t.Errorf("the outcomes of %d publishes are %v", burst, load.outcomes)
	}
}

func TestOneStallIsNoOverload(t *testing.T) {
	c := newSlowLinks(newCluster(t, 1, step.Config{FileSize: 16 << 20}), nil)
	c.createChannel("t", "ch")
	load := newOfferedLoad(c.nodes[1], 16<<10, 1<<20)
	load.hung = true
	c.run(second/10, load.advance)
	load.hung = false
	c.run(linkStep, func() {})
	load.hung = true
	c.run(3*second, load.advance)
	load.hung = false
	c.run(second, load.advance)
	if len(load.outcomes) != 1 || load.outcomes[""] == 0 {
		t.Errorf("the outcomes are %v, want only acknowledgements", load.outcomes)
	}
}

// slowSyncs makes every sync of the running nodes take a time, whatever its size. Call the result before
// each linkStep.
func slowSyncs(c *rigs, length int64) func() {
	began := map[uint64]int64{}
	return func() {
		for _, id := range c.runningIDs() {
			r := c.nodes[id]
			r.hung = true
			for len(r.changes) > 0 {
				e := r.changes[0]
				if e.Kind == step.FxSync {
					began[id] = cmp.Or(began[id], c.now.Mono)
					if c.now.Mono-began[id] < length {
						break
					}
					delete(began, id)
				}
				r.changes = r.changes[1:]
				r.change(e)
			}
		}
	}
}

// A commit that is slow whatever its size leaves the capacity as it is.
func TestSlowSyncsAreNoOverload(t *testing.T) {
	for _, x := range []struct {
		name  string
		nodes int
		sync  int64
	}{
		{"a single node", 1, 800 * step.Millisecond},
		{"a cluster", 3, 500 * step.Millisecond},
	} {
		t.Run(x.name, func(t *testing.T) {
			c := newSlowLinks(newCluster(t, x.nodes, step.Config{FileSize: 16 << 20}), nil)
			c.createChannel("t", "ch")
			load := newOfferedLoad(c.nodes[c.topicLeader()], 8<<10, 600<<10)
			c.run(second, load.advance)
			advanceDisks := slowSyncs(c.rigs, x.sync)
			c.run(12*second, func() {
				load.advance()
				advanceDisks()
			})
			if len(load.outcomes) != 1 || load.outcomes[""] == 0 {
				t.Errorf("the outcomes are %v, want only acknowledgements", load.outcomes)
			}
		})
	}
}

func TestQueueAfterALongStallIsNoOverload(t *testing.T) {
	c := newSlowLinks(newCluster(t, 1, step.Config{FileSize: 16 << 20}), nil)
	c.createChannel("t", "ch")
	load := newOfferedLoad(c.nodes[1], 4<<10, 200<<10)
	advanceDisks := slowSyncs(c.rigs, linkStep)
	advanceAll := func() {
		load.advance()
		advanceDisks()
	}
	c.run(second, advanceAll)
	c.run(7*second, load.advance)
	c.run(2*second, advanceAll)
	if refused := load.outcomes["REFUSED"]; refused > 0 {
		t.Errorf("%d publishes are refused as busy", refused)
	}
	if strings.Contains(load.refusal, "no leader") {
		t.Errorf("the node, which has led all the time, says %q", load.refusal)
	}
}

func TestRefusalsStayTrueWhenTheLeaderDiesUnderOverload(t *testing.T) {
	testsize.Slow(t)
	const capacity, size = 1 << 20, 16 << 10
	c := overloadCluster(t, capacity)
	leader := c.topicLeader()
	at := c.other(leader)
	load := newOfferedLoad(c.nodes[at], size, 2*capacity)
	c.run(10*second, load.advance)
	c.kill(leader)
	c.run(6*second, load.advance)
	load.rate = 0
	c.run(8*second, load.advance)
	if most := load.outcomes[""] + load.outcomes["QUORUM_LOST"]; storedIn(c.nodes[at]) > most {
		t.Errorf("%d messages are stored, but the outcomes are %v", storedIn(c.nodes[at]), load.outcomes)
	}
	if stored := storedIn(c.nodes[at]); stored < load.outcomes[""] {
		t.Errorf("%d messages are stored, and %d acknowledged", stored, load.outcomes[""])
	}
}

// The commits of a very slow link must not pass for slow syncs, which would widen the window.
func TestOverloadOfAVerySlowLinkIsRefusedAsBusy(t *testing.T) {
	const capacity = 100 << 10
	c := overloadCluster(t, capacity)
	load := newOfferedLoad(c.nodes[c.topicLeader()], 4<<10, 2*capacity)
	c.run(20*second, load.advance)
	if len(load.outcomes) != 2 || load.outcomes["REFUSED"] == 0 {
		t.Errorf("the outcomes are %v, want only acknowledgements and REFUSED", load.outcomes)
	}
}

func TestAdministrativeRequestOvertakesQueuedPublishes(t *testing.T) {
	const capacity, size = 1 << 20, 16 << 10
	c := overloadCluster(t, capacity)
	r := c.nodes[c.topicLeader()]
	load := newOfferedLoad(r, size, 0)
	for range 3 * capacity / size {
		load.send()
	}
	r.request(step.Request{Kind: step.ReqPause, Topic: "t", Channel: "ch"})
	pause := r.lastReq
	c.run(3*second/2, load.advance)
	if reply := r.replies[pause]; reply == nil || reply.Code != "" {
		t.Errorf("pausing the channel gave %+v", reply)
	}
	if len(load.pending) == 0 {
		t.Error("no publish is left, so the request had none to overtake")
	}
}

// Commits that are more than a second apart shed nothing, so the publishes behind them time out.
func TestTimeoutUnderALeaderIsRefusedAsBusy(t *testing.T) {
	c := newSlowLinks(newCluster(t, 1, step.Config{FileSize: 16 << 20}), nil)
	c.createChannel("t", "ch")
	load := newOfferedLoad(c.nodes[c.topicLeader()], 64<<10, 1<<20)
	advanceDisks := slowSyncs(c.rigs, 2500*step.Millisecond)
	advanceAll := func() {
		load.advance()
		advanceDisks()
	}
	c.run(8*second, advanceAll)
	clear(load.outcomes)
	c.run(8*second, advanceAll)
	if load.outcomes["REFUSED"] == 0 || load.outcomes["READ_ONLY_DEGRADED"] > 0 {
		t.Errorf("the outcomes are %v, and the last refusal is %q", load.outcomes, load.refusal)
	}
}
