package core

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"pestle/broker/internal/proposal"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// unlimited returns protocol limits that allow any duration.
func unlimited() nsq.Limits {
	l := nsq.DefaultLimits()
	l.MaxDeferMS, l.MaxRequeueMS, l.MaxMsgTimeoutMS, l.MaxHeartbeatMS = math.MaxInt64, math.MaxInt64, math.MaxInt64, math.MaxInt64
	return l
}

// wantNoQuarantine checks that every node is serving, also after a restart.
func (c *rigs) wantNoQuarantine() {
	c.t.Helper()
	for range 2 {
		for id := uint64(1); id <= uint64(len(c.nodes)); id++ {
			if r := c.nodes[id]; r.exited != "" || r.core.Quarantined() != "" {
				c.t.Fatalf("node %d: exit %q, quarantine %q", id, r.exited, r.core.Quarantined())
			}
			c.kill(id)
			c.start(id)
		}
		c.pass(second)
	}
}

// Delays and timeouts of 285 years would overflow when they are added to a timestamp.
func TestVeryLongDurationsDoNotOverflow(t *testing.T) {
	const long = 9_000_000_000_000
	for _, level := range []uint8{1, 2} {
		c := newCluster(t, 3, step.Config{InitialLevel: level, Limits: unlimited()})
		consumer := c.nodes[c.leader(1)].dialAs(nsq.ClientConfig{HeartbeatMS: long, MsgTimeoutMS: math.MaxInt64})
		consumer.Subscribe("t", "ch")
		consumer.Ready(5)
		c.publish(1, "OK", "requeued", "held")
		got := consumer.deliveries()
		consumer.Requeue(got[0].ID, long)
		consumer.Touch(got[1].ID)
		for _, at := range []uint64{c.leader(1), c.other(c.leader(1))} {
			p := c.nodes[at].dial()
			p.DeferredPublish("t", long, []byte("deferred"))
			c.pass(second)
			p.want("OK")
		}
		consumer.want()
		if s := c.nodes[c.leader(1)].stats("t", "ch"); s.Deferred != 3 || s.InFlight != 1 || consumer.gone {
			t.Errorf("level %d: %+v, disconnected: %t", level, s, consumer.gone)
		}
		c.wantNoQuarantine()
	}
}

// With a wall clock in the year 2250, even a delay of 20 years overflows. The entry looks
// valid until it has its timestamp, so the leader must validate it after setting the
// timestamp.
func TestEntryIsCheckedWithItsTimestamp(t *testing.T) {
	c := newCluster(t, 3, step.Config{Limits: unlimited()})
	c.publish(1, "OK", "a")
	lead := c.nodes[c.leader(1)]
	lead.core.consensus.Replicas[1].Clock.Hear(c.now, 280*365*86_400*second)
	const delay = 20 * 365 * 86_400_000

	p := c.nodes[c.other(c.leader(1))].dial()
	p.DeferredPublish("t", delay, []byte("forwarded"))
	c.settle()
	if got := p.got(); len(got) != 1 || !strings.Contains(got[0], "out of range") {
		t.Errorf("forwarded publish: %q", got)
	}
	request := step.Request{ID: 1, Kind: step.ReqPublish, Topic: "t", DeferMS: delay, Bodies: [][]byte{[]byte("own")}}
	var fx step.Effects
	// Call Step directly, because the test helper would fail the test when the broker
	// reports the malformed entry.
	lead.core.Step(c.now, step.Event{Kind: step.EvRequest, Request: &request}, &fx)
	if last := fx.List[len(fx.List)-1]; last.Reply == nil || !strings.Contains(last.Reply.Text, "out of range") || lead.core.Anomaly() == "" {
		t.Errorf("the leader's own publish: %+v, anomaly %q", fx.List, lead.core.Anomaly())
	}
	lead.core.Malformed = ""
	c.wantNoQuarantine()
}

// A message's key and headers are stored together with its body. NSQ clients see only the
// body, however the message reaches them.
func TestEnvelopesStayInvisible(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 8 << 10, LogBytes: 1 << 10})
	c.consumer(1, 0).hangUp()
	lead := c.nodes[c.leader(1)]
	late := c.other(lead.cfg.Node)
	c.kill(late)
	c.pass(2 * second)

	stored, sum := state.Content{Key: []byte("k"), Headers: []state.Header{{Name: []byte("h")}}, Body: []byte("body")}.Seal()
	entry := state.AppendStored(state.Run{Count: 1}.Append(state.PublishHead(state.Level2, 1, 0)), stored, sum)
	lead.core.consensus.Propose(proposal.Proposal{Group: 1, Kind: state.KindPublish, Payload: entry})
	c.publish(lead.cfg.Node, "OK", string(stored)) // A plain body that looks like an encoded message with headers is delivered unchanged.
	want := []string{"body", string(stored)}

	other := lead.consumer("other", "ch", 10)
	for i := 0; i < 200 && lead.points[step.PointBodyMoved] < 2; i++ {
		lead.dial().Publish("other", make([]byte, 2000))
		c.pass(50 * step.Millisecond)
		c.finishAll(other)
	}
	c.start(late)
	c.pass(5 * second)
	if lead.points[step.PointBodyMoved] < 2 || c.nodes[late].points[step.PointBodiesFetched] == 0 {
		t.Fatal("the messages were not both compacted and sent in a snapshot")
	}
	c.wantNoQuarantine()
	c.pass(5 * second)
	c.same()
	for id, r := range c.nodes {
		var got []string
		for _, m := range r.request(step.Request{Kind: step.ReqRead, Topic: "t", Count: 5}).Read {
			got = append(got, string(m.Body))
		}
		if size := r.core.Stats().Topics[0].MessageBytes; fmt.Sprint(got) != fmt.Sprint(want) || size != int64(4+len(stored)) {
			t.Errorf("node %d has %q in %d bytes, want %q", id, got, size, want)
		}
	}
	wantBodies(t, c.finishAll(c.consumer(c.leader(1), 5)), want...)
}

// Whatever clients send, every committed entry applies, on every node and in every replay.
// The input is raw protocol bytes, in which ID stands for a delivered message, and the fields
// of an HTTP request.
func FuzzClientInput(f *testing.F) {
	f.Add("DPUB t 9000000000000\n\x00\x00\x00\x01x", uint8(0), "t", "", int64(math.MaxInt64), uint64(0), uint8(0))
	f.Add("REQ ID 99999999999999999999\nFIN ID\nFIN ID\n", uint8(step.ReqEmpty-1), "t", "ch", int64(0), uint64(0), uint8(1))
	f.Add("TOUCH ID\nMPUB u#ephemeral\n\x00\x00\x00\x09\x00\x00\x00\x01\x00\x00\x00\x01\xf5CLS\n", uint8(step.ReqDelete-1), "t", "", int64(-1), uint64(2), uint8(6))
	f.Add("FIN ID\nRDY 0\n", uint8(step.ReqDrain-1), strings.Repeat("x", 65), "c#ephemeral", int64(1), uint64(2), uint8(3))
	f.Fuzz(func(t *testing.T, commands string, kind uint8, topic, channel string, delay int64, number uint64, mode uint8) {
		c := newCluster(t, 1+2*int(mode&1), step.Config{InitialLevel: 1 + mode>>1&1, Limits: unlimited()})
		consumer := c.consumer(c.leader(1), 1)
		c.publish(1, "OK", "a", "b")
		commands = strings.ReplaceAll(commands, "ID", consumer.deliveries()[0].ID.String())
		consumer.stuck = true // The client has not sent these commands, so it must not see the responses.
		consumer.r.step(step.Event{Kind: step.EvData, Conn: consumer.id, Data: []byte(commands)})

		at := c.nodes[1+uint64(mode>>2)%uint64(len(c.nodes))]
		at.request(step.Request{
			Kind: step.ReqPublish + step.RequestKind(kind)%step.ReqDrain, Topic: topic, Channel: channel, DeferMS: delay,
			Bodies: [][]byte{[]byte(commands)}, Offset: number, Count: int(delay), Group: uint32(number >> 32), Node: number,
		})
		producer := at.dial()
		at.settle()
		producer.stuck = true
		at.step(step.Event{Kind: step.EvData, Conn: producer.id, Data: []byte(commands)})
		c.pass(100 * step.Millisecond)
		c.wantNoQuarantine()
	})
}
