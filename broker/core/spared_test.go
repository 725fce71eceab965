package core

import (
	"testing"

	"pestle/broker/state"
	"pestle/broker/step"
)

func TestDelayedMessageIsRetainedFromItsDueTime(t *testing.T) {
	for name, end := range map[string]func(*rigs){
		"age":          func(c *rigs) { c.pass(10 * second) },
		"size":         func(c *rigs) { c.must(1, setRetention(`{"max_age": "10s", "max_bytes": 2, "keep_unfinished": false}`)) },
		"emptying":     func(c *rigs) { c.must(1, step.Request{Kind: step.ReqEmpty, Topic: "t"}) },
		"no retention": func(c *rigs) { c.must(1, setRetention(`{"ttl": "1h"}`)) },
		"deletion":     func(c *rigs) { c.must(1, removal(step.ReqDeleteMessage, c.peekAll(1, "", 0)[0].ID)) },
	} {
		t.Run(name, func(t *testing.T) {
			c := retaining(t, 1, step.Config{}, `{"max_age": "10s", "keep_unfinished": false}`)
			partition := func() *state.Partition { return c.partitionsAt(1)[0] }
			c.must(1, publishing(15_000, "delayed"))
			c.must(1, publishing(0, "old"))
			c.wantConsumed("old")
			c.pass(15 * second)
			c.wantConsumed("delayed")
			c = c.restored(c.backup(1, nil))
			if n := partition().Retained(); n != 1 {
				t.Errorf("%d messages count as retained", n)
			}
			c.wantSeek(seekTo(step.AtEarliest, 0), step.SeekCounts{Replayed: 1})
			c.wantConsumed("delayed")
			end(c)
			if c.pass(second); partition().Messages.Count() != 0 {
				t.Error("the message is still stored")
			}
			c.wantConsistent()
		})
	}
}

func TestDelayedMessageDoesNotHoldUpExpiryWithoutChannels(t *testing.T) {
	for _, x := range []struct {
		limits string
		level  uint8
		left   int64
	}{
		{`{"ttl": "2s"}`, 4, 2},
		{`{"max_age": "2s", "keep_unfinished": false}`, 4, 2},
		{`{"max_length": 1, "when_full": "drop_oldest"}`, 4, 2},
		{`{"ttl": "2s", "max_age": "1h"}`, 4, 5},
		{`{"max_age": "2s", "keep_unfinished": true}`, 4, 5},
		{`{"ttl": "2s"}`, 3, 5},
	} {
		c := newCluster(t, 3, step.Config{InitialLevel: x.level})
		c.must(1, publishing(15_000, "late"))
		c.must(1, setRetention(x.limits))
		c.must(1, publishing(0, "old"))
		c.must(1, publishing(3000, "soon"))
		c.must(1, publishing(0, "old"))
		c.pass(10 * second)
		c.must(1, publishing(0, "new"))
		c.pass(second + second/5)
		if p := c.partitionsAt(1)[0]; p.Length() != x.left || int64(p.Messages.Count()) != x.left || int64(p.Unclaimed) != 5-x.left {
			t.Errorf("%+v: %d messages wait, %d are stored and %d have expired", x, p.Length(), p.Messages.Count(), p.Unclaimed)
		}
		c.wantConsistent()
		if x.left == 2 {
			c.must(1, setRetention(`{"ttl": "1h"}`))
			c.createChannel("t", "ch")
			c.wantConsumed("new")
			c.pass(5 * second)
			c.wantConsumed("late")
		}
	}
}

func TestSeekOverDelayedMessagesIsSpreadOverSteps(t *testing.T) {
	const delayed = 1500
	c := retaining(t, 1, step.Config{Thresholds: step.Thresholds{StepBudget: 50}}, `{"max_age": "1s", "keep_unfinished": false}`)
	for range delayed {
		c.must(1, publishing(0, "now"))
		c.must(1, publishing(3_000_000, "later"))
	}
	c.pass(5 * second)
	create, back := seekTo(step.AtEarliest, 0), seekTo(step.AtAge, uint64(second))
	create.Channel, create.History.Create = "late", true
	back.Channel = create.Channel

	r := c.nodes[1]
	r.core.TakeWork()
	r.meter = &meter{}
	if reply := c.call(1, create); reply.Sought.Replayed != delayed {
		t.Fatalf("the new channel gives %+v", reply)
	}
	c.wantSeek(back, step.SeekCounts{})
	if r.meter.largest > delayed/5 {
		t.Errorf("a step did %d units of work", r.meter.largest)
	}
	r.meter = nil
	c.pass(second)
	if r.stats("t", "late").Deferred != delayed {
		t.Errorf("the channel has %+v", r.stats("t", "late"))
	}
}
