package core

import (
	"fmt"
	"strings"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// withFewKeys returns a cluster whose one group remembers 8 old keys, and takes 256 young ones.
func withFewKeys(t *testing.T, level uint8) *rigs {
	c := newCluster(t, 3, step.Config{DataGroups: 1, InitialLevel: level, Thresholds: step.Thresholds{MaxProducers: 8}})
	c.createChannel("t", "ch")
	return c
}

func (c *rigs) storeKeys(from, upTo int) {
	c.t.Helper()
	for i := from; i < upTo; i++ {
		c.store(1, idempotent(i), "m")
	}
}

// retry repeats a publish over a new connection, as a library does after an unknown outcome.
func (c *rigs) retry(at uint64, key int, age int64) string {
	cl := c.nodes[at].dialAs(nsq.ClientConfig{ClientID: "retry", Capabilities: nsq.CapReceipts | nsq.CapRetries})
	defer cl.hangUp()
	x := idempotent(key)
	x.AgeMS = age / step.Millisecond
	cl.PublishExtended("t", x, []byte("m"))
	c.pass(100 * step.Millisecond)
	for _, n := range cl.notices {
		switch {
		case n.Kind == nsq.NoticePublished && n.Receipt.Duplicate:
			return "duplicate"
		case n.Kind == nsq.NoticePublished:
			return "stored"
		case n.Kind == nsq.NoticeUnpublished:
			return string(n.Failure().Cause)
		}
	}
	return fmt.Sprint(cl.got())
}

func (c *rigs) wantRetry(key int, age int64, want string) {
	c.t.Helper()
	if got := c.retry(2, key, age); got != want {
		c.t.Errorf("the retry of key %d after %d ms: %s, want %s", key, age/step.Millisecond, got, want)
	}
}

func TestKeyLastsItsMinimumAge(t *testing.T) {
	c := withFewKeys(t, state.MaxLevel)
	c.storeKeys(0, 200)
	c.crashAll()
	c.pass(state.MinKeyAge - 4*second)
	c.storeKeys(200, 202)
	if !c.store(2, idempotent(0), "m").Duplicate {
		t.Error("a young key is forgotten")
	}
	c.pass(3 * second)
	c.must(1, publishing(0, "any entry frees the old keys"))
	c.wantConsistent()
	if got := c.keyStats(3); got.Count > 8+2 || got.Window < state.MinKeyAge {
		t.Errorf("after the minimum age, the statistics are %+v", got)
	}
}

func TestTooManyYoungKeysAreRefused(t *testing.T) {
	c := withFewKeys(t, state.MaxLevel)
	c.createChannel("quiet", "ch")
	c.storeKeys(0, 256)
	c.pass(100 * step.Millisecond)
	c.storeKeys(256, 256+9) // a thirtieth of the limit
	q := step.Request{Kind: step.ReqPublish, Topic: "t", Extension: idempotent(300), Bodies: [][]byte{{1}}}
	if reply := c.call(1, q); reply.Code != "REFUSED" || !strings.Contains(reply.Text, "busy") {
		t.Errorf("one key too many gets %s %s", reply.Code, reply.Text)
	}
	if !c.store(2, idempotent(0), "m").Duplicate {
		t.Error("a retry is not recognized")
	}
	c.must(2, publishing(0, "without a key"))
	other := q
	other.Topic = "quiet"
	c.must(1, other)
	c.pass(second)
	c.must(2, q)

	stored := 0
	for i := range 200 { // for 2 s
		q.Extension = idempotent(1000 + i)
		if c.call(2, q).Code == "" {
			stored++
		}
		c.pass(10 * step.Millisecond)
	}
	if stored < 2*4 || stored > 3*5 {
		t.Errorf("the topic has taken %d keys, at a pace of half the limit in 30 s", stored)
	}
}

func TestRetryIsNotStoredIfItsKeyMayBeForgotten(t *testing.T) {
	c := withFewKeys(t, state.MaxLevel)
	c.pass(40 * second)
	c.wantRetry(1000, 40*second, "stored") // the topic has forgotten nothing
	c.storeKeys(0, 100)
	c.pass(40 * second)
	c.must(1, publishing(0, "any entry frees the old keys"))
	c.crashAll()
	c.wantRetry(0, 44*second, "KEY_FORGOTTEN")
	c.wantRetry(99, 44*second, "duplicate")
	c.wantRetry(100, 20*second, "stored")
	c.wantConsistent()
	if n := c.topicAt(1).MessageCount; n != 103 {
		t.Errorf("the topic has %d messages", n)
	}
}

func TestRetryIsNotStoredBeyondAWindow(t *testing.T) {
	for _, setting := range []string{`{"window": "2s"}`, `{"window": "1h", "max_keys": 2}`} {
		for _, grows := range []bool{false, true} {
			c := withFewKeys(t, state.MaxLevel)
			c.must(1, deduplicate("t", setting))
			c.storeKeys(0, 12)
			c.pass(3 * second)
			if grows {
				c.must(1, growTo(4))
				c.pass(second)
			}
			for key := range 10 {
				c.wantRetry(key, 6*second, "KEY_FORGOTTEN")
			}
			c.wantRetry(20, 10*step.Millisecond, "stored")
		}
	}
}

func TestRetryAcrossAnUpgradeIsNotStoredTwice(t *testing.T) {
	c := withFewKeys(t, state.Level4)
	c.storeKeys(0, 100)
	c.consumeAll()
	c.fillFiles()
	c.kill(3) // its checkpoint does not say which keys it has forgotten
	c.start(3)
	c.pass(3 * second)
	c.upgrade(1)
	c.pass(second)
	c.wantLevel(state.Level5)
	c.wantRetry(0, 20*second, "KEY_FORGOTTEN")
	c.wantConsistent()
}
