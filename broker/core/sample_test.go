package core

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

// sampler subscribes at a node with a sample rate. The rig's client cannot ask for one, so
// the IDENTIFY that it has prepared is replaced.
func (c *relayRigs) sampler(at uint64, rate int, ready int64) *connection {
	cl := c.nodes[at].dial()
	cl.TakeOutput()
	body := fmt.Sprintf(`{"feature_negotiation":true,"sample_rate":%d}`, rate)
	data := binary.BigEndian.AppendUint32([]byte(nsq.Magic+"IDENTIFY\n"), uint32(len(body)))
	c.nodes[at].step(step.Event{Kind: step.EvData, Conn: cl.id, Data: append(data, body...)})
	cl.Subscribe("t", "ch")
	cl.Ready(ready)
	c.pass(50 * step.Millisecond)
	return cl
}

func TestSampleRateFinishesTheSkippedMessages(t *testing.T) {
	var samples [][]string
	for _, test := range []struct {
		name       string
		follower   bool
		partitions int
		ready      int64
	}{
		{"at the leader", false, 1, 1},
		{"at a follower", true, 1, 20},
		{"with partitions", true, 3, 20},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newRelayRigs(t, step.Config{}, test.partitions)
			at := c.lead
			if test.follower {
				at = c.follower
			}
			cl := c.sampler(at, 10, test.ready)
			p := c.nodes[c.third].dial()
			for i := range 150 { // long runs of skipped messages exceed the connection's output window
				p.Publish("t", fmt.Append(nil, i, strings.Repeat(" ", 4000)))
			}
			got, _ := c.work(60, cl)
			if samples = append(samples, got); len(got) < 7 || len(got) > 25 {
				t.Errorf("received %d of 150 messages, want about 15", len(got))
			}
			c.wantUnfinished(0)
			s := c.nodes[at].stats("t", "ch").Clients[0]
			if n := int64(len(got)); s.SampleRate != 10 || s.MessageCount != n || s.FinishCount != n || s.InFlight != 0 {
				t.Errorf("after %d messages, the client's statistics are %+v", n, s)
			}
		})
	}
	if !slices.Equal(samples[0], samples[1]) {
		t.Error("the sample at a follower differs from the one at the leader")
	}
}

func TestRequeuedMessageStaysInTheSample(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	cl := c.sampler(c.follower, 20, 100)
	c.fill(50)
	first := cl.deliveries()
	for _, n := range first {
		cl.Requeue(n.ID, 0)
	}
	if again, _ := c.work(10, cl); len(first) == 0 || len(first) == 50 || len(again) != len(first) {
		t.Errorf("requeued %d of 50 messages, and received %d again", len(first), len(again))
	}
	c.wantUnfinished(0)
}

func TestLatenciesLeaveTheWindow(t *testing.T) {
	c := newRelayRigs(t, step.Config{LatencyWindow: 2000 * step.Millisecond}, 1)
	c.fill(3)
	c.pass(300 * step.Millisecond)
	c.work(3, c.client(c.follower, "a", 3))
	h := c.nodes[c.lead].stats("t", "ch").Latency
	if ms := h.Nth(2) / step.Millisecond; h.Count() != 3 || ms < 400 || ms > 500 {
		t.Errorf("%d latencies with a median of %d ms, want 3 of about 460 ms", h.Count(), ms)
	}
	c.pass(2000 * step.Millisecond)
	if h := c.nodes[c.lead].stats("t", "ch").Latency; h != nil {
		t.Errorf("%d latencies are left after the window", h.Count())
	}
}

func TestSamplingContinuesAcrossLeaderChanges(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	cl := c.sampler(c.follower, 30, 2)
	c.fill(200)
	var got []string
	for _, to := range []uint64{c.follower, c.third, c.lead} {
		bodies, _ := c.work(2, cl)
		got = append(got, bodies...)
		c.transfer(to)
	}
	rest, _ := c.work(100, cl)
	got = append(got, rest...)
	if distinct := slices.Compact(slices.Sorted(slices.Values(got))); len(rest) == 0 || len(distinct) != len(got) || len(got) < 40 || len(got) > 80 {
		t.Errorf("received %q, want about 60 different messages", got)
	}
	c.wantUnfinished(0)
}
