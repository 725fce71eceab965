package core

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

// The tests in this file use channel ch of topic t.

func setRetention(body string) step.Request {
	return step.Request{Kind: step.ReqSet, Topic: "t", Setting: state.RetentionSetting, Value: []byte(body)}
}

func seekTo(kind step.PositionKind, value uint64) step.Request {
	return step.Request{Kind: step.ReqSeek, Topic: "t", Channel: "ch", History: step.HistoryRequest{Position: step.Position{Kind: kind, Value: value}}}
}

func removal(kind step.RequestKind, id string) step.Request {
	number, _ := nsq.MessageID([]byte(id)).Position()
	return step.Request{Kind: kind, Topic: "t", History: step.HistoryRequest{Position: step.Position{Kind: step.AtMessage, Value: number}}}
}

func publishing(deferMS int64, bodies ...string) step.Request {
	q := step.Request{Kind: step.ReqPublish, Topic: "t", DeferMS: deferMS}
	for _, body := range bodies {
		q.Bodies = append(q.Bodies, []byte(body))
	}
	return q
}

// numbered returns n message bodies of 100 bytes that start with their number.
func numbered(from, n int) (bodies []string) {
	for i := range n {
		bodies = append(bodies, fmt.Sprintf("%-100d", from+i))
	}
	return bodies
}

// retaining returns a cluster with the channel and with retention limits on its topic.
func retaining(t *testing.T, nodes int, cfg step.Config, limits string) *rigs {
	t.Helper()
	c := newCluster(t, nodes, cfg)
	c.createChannel("t", "ch")
	c.must(c.other(), setRetention(limits))
	return c
}

// topicLeader returns the node that leads the topic's first partition.
func (c *rigs) topicLeader() uint64 {
	return c.leader(c.nodes[c.other()].core.Meta.ByName["t"].Group)
}

// consumeAll finishes and returns all messages that the channel can deliver now.
func (c *rigs) consumeAll() []string {
	consumer := c.consumer(c.topicLeader(), 100)
	bodies := c.finishAll(consumer)
	consumer.hangUp()
	c.settle()
	return bodies
}

func (c *rigs) wantConsumed(want ...string) {
	c.t.Helper()
	if got := c.consumeAll(); !slices.Equal(got, want) {
		c.t.Fatalf("the channel delivered %d messages, want %d:\n got %.20q\nwant %.20q", len(got), len(want), got[:min(len(got), 20)], want[:min(len(want), 20)])
	}
	c.wantConsistent()
}

func (c *rigs) wantConsistent() {
	c.t.Helper()
	c.pass(200 * step.Millisecond)
	c.same()
	for id, r := range c.nodes {
		if wrong := r.core.Miscounted(); wrong != "" {
			c.t.Fatalf("node %d: %s", id, wrong)
		}
		group := r.core.Meta.ByName["t"].Group
		if _, offset, found := r.core.Surplus(group); found {
			c.t.Fatalf("node %d stores offset %d, which nothing needs", id, offset)
		}
		if n := r.core.PartitionOf(r.core.Meta.ByName["t"]).Lacks(); n != 0 {
			c.t.Fatalf("node %d lacks %d messages", id, n)
		}
	}
}

// peekAll lists the messages of a channel at a node, or all stored ones if channel is "".
func (c *rigs) peekAll(at uint64, channel string, state step.MessageState) (list []step.Peeked) {
	c.t.Helper()
	for next := (&step.Position{Kind: step.AtOffset}); next != nil; {
		reply := c.call(at, step.Request{Kind: step.ReqPeek, Topic: "t", Channel: channel, History: step.HistoryRequest{Position: *next, State: state, Count: 50}})
		if reply.Code != "" {
			c.t.Fatalf("peek: %s %s", reply.Code, reply.Text)
		}
		list, next = append(list, reply.Page.Messages...), reply.Page.Next
	}
	return list
}

func (c *rigs) wantCode(q step.Request, code string) {
	c.t.Helper()
	if reply := c.call(c.other(), q); reply.Code != code {
		c.t.Errorf("request of kind %d: %q %s, want %s", q.Kind, reply.Code, reply.Text, code)
	}
}

func (c *rigs) expired() int64 {
	core := c.nodes[c.topicLeader()].core
	p := core.PartitionOf(core.Meta.ByName["t"])
	n := p.Unclaimed
	for _, ch := range p.Channels {
		n += ch.Expired
	}
	return int64(n)
}

func TestRetainedMessagesAreReplayedFromAnyPosition(t *testing.T) {
	c := retaining(t, 3, paged(), `{"max_age": "1h"}`)
	all := numbered(0, 600)
	for i := 0; i < len(all); i += 50 {
		c.must(1, publishing(0, all[i:i+50]...))
		c.pass(second)
	}
	c.wantConsumed(all...)
	stored := c.peekAll(2, "", 0)
	middle := uint64(stored[300].LogTime)
	c.restartAll()
	follower := c.other(c.topicLeader())
	id, _ := nsq.MessageID([]byte(stored[590].ID)).Position()
	for _, test := range []struct {
		to   step.Request
		from int
	}{
		{seekTo(step.AtEarliest, 0), 0}, {seekTo(step.AtTime, middle), 300}, {seekTo(step.AtTime, middle+1), 350},
		{seekTo(step.AtOffset, 599), 599}, {seekTo(step.AtMessage, id), 590}, {seekTo(step.AtAge, 0), 600},
	} {
		c.must(follower, test.to)
		c.wantConsumed(all[test.from:]...)
	}
	c.must(follower, seekTo(step.AtEarliest, 0))
	c.must(follower, seekTo(step.AtLatest, 0))
	c.wantConsumed()
	c.wantCode(seekTo(step.AtOffset, 601), "INVALID_POSITION")
	c.wantCode(seekTo(step.AtMessage, 77*state.MaxOffset), "MESSAGE_NOT_FOUND")

	c.must(follower, step.Request{Kind: step.ReqUnset, Topic: "t", Setting: state.RetentionSetting})
	c.must(follower, seekTo(step.AtEarliest, 0))
	c.wantConsumed()
}

func TestFinishFromBeforeASeekDoesNotSkipTheReplay(t *testing.T) {
	c := retaining(t, 1, step.Config{}, `{"max_age": "1h"}`)
	c.must(1, publishing(0, "a", "b"))
	consumer := c.consumer(1, 2)
	held := consumer.deliveries()
	consumer.Ready(0)
	consumer.Finish(held[0].ID)
	c.must(1, seekTo(step.AtEarliest, 0))
	consumer.Finish(held[1].ID)
	c.pass(second)
	c.wantConsumed("a", "b")
}

func TestRetentionKeepsTheBacklogThatExistsWhenItIsEnabled(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.createChannel("t", "ch")
	c.must(1, publishing(0, "a", "b", "c"))
	consumer := c.consumer(1, 3)
	consumer.Finish(consumer.deliveries()[1].ID)
	c.settle()
	consumer.hangUp()
	c.pass(second)
	c.must(1, setRetention(`{"max_age": "1h"}`))
	c.consumeAll()
	c.restartAll()
	c.must(1, seekTo(step.AtEarliest, 0))
	c.wantConsumed("a", "c")
}

func TestLimitsDiscardTheOldestMessages(t *testing.T) {
	old, recent := numbered(0, 400), numbered(400, 100)
	all := slices.Concat(old, recent)
	for _, test := range []struct {
		limits            string
		delivered, replay []string
	}{
		{`{"max_age": "20s", "keep_unfinished": false}`, recent, recent},
		{`{"max_age": "20s"}`, all, recent},
		{`{"max_bytes": 10000, "keep_unfinished": false}`, recent, recent},
		{`{"max_bytes": 10000}`, all, recent},
		{`{"ttl": "20s"}`, recent, nil},
		{`{"max_length": 100, "when_full": "drop_oldest"}`, recent, nil},
	} {
		for _, hasChannel := range []bool{true, false} {
			t.Run(fmt.Sprint(test.limits, hasChannel), func(t *testing.T) {
				c := newCluster(t, 1, paged())
				if c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t"}); hasChannel {
					c.createChannel("t", "ch")
				}
				c.must(1, setRetention(test.limits))
				for i := 0; i < len(all); i += 50 {
					if c.must(1, publishing(0, all[i:i+50]...)); i+50 == len(old) {
						c.restartAll()
						c.pass(12 * second)
					}
				}
				c.pass(10 * second)
				if got, want := c.expired(), int64(len(all)-len(test.delivered)); got != want {
					t.Errorf("%d messages expired without a consumer, want %d", got, want)
				}
				c.wantConsumed(test.delivered...)
				c.must(1, seekTo(step.AtEarliest, 0))
				c.wantConsumed(test.replay...)
			})
		}
	}
}

func TestIdleTopicGivesItsDiskSpaceBack(t *testing.T) {
	c := retaining(t, 1, paged(), `{"max_age": "10s", "keep_unfinished": false}`)
	for i := range 40 {
		c.must(1, publishing(0, numbered(50*i, 50)...))
	}
	before := len(c.nodes[1].core.writer.Files)
	c.pass(15 * second)
	if after := len(c.nodes[1].core.writer.Files); before < 10 || after > 2 {
		t.Errorf("the journal went from %d files to %d", before, after)
	}
}

func TestDelayedAndHeldMessagesDoNotExpire(t *testing.T) {
	c := retaining(t, 1, step.Config{}, `{"ttl": "5s"}`)
	c.must(1, publishing(0, "held", "old"))
	c.must(1, publishing(20_000, "delayed"))
	consumer := c.consumer(1, 1)
	held := consumer.deliveries()
	c.pass(22 * second)
	consumer.Finish(held[0].ID)
	consumer.want("delayed/1")
	if c.pass(second); c.expired() != 1 {
		t.Errorf("%d messages expired, want 1", c.expired())
	}
}

func TestCancelledMessageStaysGone(t *testing.T) {
	for _, hasChannel := range []bool{true, false} {
		c := newCluster(t, 3, step.Config{})
		if c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t"}); hasChannel {
			c.createChannel("t", "ch")
		}
		c.must(1, setRetention(`{"max_age": "1h"}`))
		c.must(1, publishing(0, "now"))
		c.must(1, publishing(20_000, "a", "b", "c"))
		stored, follower := c.peekAll(1, "", 0), c.other(c.topicLeader())
		c.must(follower, removal(step.ReqCancel, stored[2].ID))
		c.wantConsistent()
		c.wantCode(removal(step.ReqCancel, stored[2].ID), "MESSAGE_NOT_FOUND")
		c.wantCode(removal(step.ReqCancel, stored[0].ID), "MESSAGE_ALREADY_DUE")
		c = c.restored(c.backup(follower, nil))
		c.pass(25 * second)
		c.wantConsumed("now", "a", "c")
		c.must(1, removal(step.ReqDeleteMessage, stored[1].ID))
		c.restartAll()
		c.must(1, seekTo(step.AtEarliest, 0))
		c.wantConsumed("now", "c")
	}
}

func TestMessageDeletedDuringABackupIsInIt(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.must(1, publishing(0, "a", "b", "c"))
	id := c.peekAll(1, "", 0)[1].ID
	c = c.restored(c.backup(1, atCopy(1, func() { c.must(1, removal(step.ReqDeleteMessage, id)) })))
	c.pass(3 * second)
	c.wantConsumed("a", "b", "c")
}

func TestPeekShowsEachStateAndChangesNothing(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.createChannel("t", "ch")
	c.must(1, publishing(0, "finished", "requeued", "held", "waiting"))
	c.must(1, publishing(60_000, "delayed"))
	consumer := c.consumer(c.topicLeader(), 3)
	held := consumer.deliveries()
	consumer.Ready(0)
	consumer.Finish(held[0].ID)
	consumer.Requeue(held[1].ID, 60_000)
	c.pass(second)
	for id := range c.nodes {
		var got []string
		for _, state := range []step.MessageState{step.MessageWaiting, step.MessageInFlight, step.MessageDeferred} {
			for _, m := range c.peekAll(id, "ch", state) {
				got = append(got, fmt.Sprintf("%s:%s/%d/%t", m.State, m.Stored, m.Attempts, m.Due != 0))
			}
		}
		if want := "waiting:waiting/0/false in_flight:held/1/false deferred:requeued/1/true deferred:delayed/0/true"; strings.Join(got, " ") != want {
			t.Errorf("node %d shows %q, want %q", id, got, want)
		}
	}
	consumer.Ready(3)
	c.settle()
	consumer.want("waiting/1")
}

// Removals, seeks and expiry change a channel while its consumer finishes and requeues
// messages, and while leaders change. The counters must stay right, and a removed message
// must stay gone.
func TestHistoryOperationsInRandomOrder(t *testing.T) {
	limits := []string{`{}`, `{"max_age": "2s", "keep_unfinished": false}`, `{"max_bytes": 3000, "keep_unfinished": false}`, `{"ttl": "1s"}`, `{"max_age": "1h"}`, `{"max_length": 20, "when_full": "drop_oldest"}`}
	for seed := range uint64(6) {
		dice := rand.New(rand.NewPCG(seed, 0))
		c := retaining(t, 3, paged(), limits[seed])
		consumer, removed, published := c.consumer(c.topicLeader(), 5), map[string]bool{}, 0
		var held []nsq.Notice
		for range testsize.Pick(50, 150) {
			for _, m := range consumer.deliveries() {
				if held = append(held, m); removed[m.ID.String()] {
					t.Fatalf("seed %d: message %s was delivered after its removal", seed, m.ID)
				}
			}
			switch n := dice.IntN(40); {
			case n < 8:
				c.must(c.other(), publishing(int64(dice.IntN(2)*dice.IntN(2000)), numbered(published, 10)...))
				published += 10
			case n < 18 && len(held) > 0:
				consumer.Finish(held[0].ID)
				held = held[1:]
			case n < 22 && len(held) > 0:
				consumer.Requeue(held[0].ID, int64(dice.IntN(1500)))
				held = held[1:]
			case n < 30:
				if stored := c.peekAll(c.other(), "", 0); len(stored) > 0 {
					id := stored[dice.IntN(min(len(stored), 12))].ID
					reply := c.call(c.other(), removal(step.ReqDeleteMessage, id))
					held = append(held, consumer.deliveries()...)
					removed[id] = reply.Code == ""
				}
			case n < 32:
				c.must(c.other(), seekTo(step.AtAge, uint64(dice.Int64N(3*second))))
			case n < 33:
				c.must(c.other(), setRetention(limits[dice.IntN(len(limits))]))
			case n < 34:
				c.must(c.other(), step.Request{Kind: step.ReqEmpty, Topic: "t"})
			case n < 35:
				leader := c.topicLeader()
				c.kill(leader)
				c.pass(2 * second)
				c.start(leader)
				c.pass(2 * second)
				consumer.hangUp()
				consumer, held = c.consumer(c.topicLeader(), 5), nil
			default:
				c.pass(dice.Int64N(second))
			}
			if wrong := c.nodes[c.topicLeader()].core.Miscounted(); wrong != "" {
				t.Fatalf("seed %d: %s", seed, wrong)
			}
		}
		c.must(c.other(), setRetention(`{}`))
		c.wantConsistent()
	}
}

func TestMaximumLengthRefusesWhatDoesNotFit(t *testing.T) {
	c := retaining(t, 3, step.Config{}, `{"max_length": 3}`)
	once := publishing(0, "a")
	once.Extension = &nsq.Extension{IdempotencyKey: "once"}
	c.must(1, once)
	c.wantCode(publishing(0, "x", "y", "z"), "TOPIC_FULL")
	c.must(2, publishing(0, "b", "c"))
	c.must(3, once)
	c.publish(c.other(c.topicLeader()), "E_PUB_FAILED TOPIC_FULL", "x")
	once.Extension, once.Bodies = &nsq.Extension{IdempotencyKey: "later"}, [][]byte{[]byte("d")}
	c.wantCode(once, "TOPIC_FULL")
	c.wantConsumed("a", "b", "c")
	c.must(1, once)
	c.wantConsumed("d")
}

func TestMessageExpiresByItsOwnTimeToLive(t *testing.T) {
	for _, cfg := range []step.Config{{}, paged()} {
		c := newCluster(t, 1, cfg)
		for _, ttl := range []string{"1s", "1h", "2s"} {
			q := publishing(0, ttl)
			q.Extension = &nsq.Extension{Headers: []nsq.Header{{Name: []byte(nsq.TTLHeader), Value: []byte(ttl)}}}
			c.must(1, q)
		}
		c.pass(3 * second)
		if c.wantConsumed("1h"); c.expired() != 2 {
			t.Errorf("%d messages expired, want 2", c.expired())
		}
	}
}

func TestLongDelayIsForwardedAndNeverEarly(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.createChannel("t", "ch")
	const month = 30 * 24 * 3600 * 1000
	q := publishing(month, "later")
	c.wantCode(q, "INVALID_DEFER")
	q.LongDelay = true
	c.must(c.other(c.topicLeader()), q)
	c.wantConsumed()
	if list := c.peekAll(1, "ch", step.MessageDeferred); len(list) != 1 || list[0].Due-list[0].LogTime != month*step.Millisecond {
		t.Errorf("the deferred messages are %+v", list)
	}
}

func TestStatsShowTheAgeAndSizeOfABacklogThatIsOnlyOnDisk(t *testing.T) {
	c := newCluster(t, 1, paged())
	c.createChannel("t", "ch")
	for i := range 12 {
		c.must(1, publishing(0, numbered(50*i, 50)...))
		c.pass(second)
	}
	c.restartAll()
	stats := c.call(1, step.Request{Kind: step.ReqStats}).Stats
	topic := stats.Topics[0]
	if age := topic.Channels[0].OldestAge; age < 12*second || age > 16*second {
		t.Errorf("the oldest message is %d ms old, want 12 to 16 s", age/step.Millisecond)
	}
	if topic.StoredBytes != 600*100 || stats.NeededBytes < topic.StoredBytes || stats.JournalBytes < topic.StoredBytes {
		t.Errorf("the topic has %d bytes, and the journal needs %d of %d", topic.StoredBytes, stats.NeededBytes, stats.JournalBytes)
	}
}

func TestSizeLimitMeasuresThePartlyTrimmedIndexPage(t *testing.T) {
	c := retaining(t, 1, step.Config{}, `{"max_bytes": "1GiB", "keep_unfinished": false}`)
	c.must(1, publishing(0, slices.Repeat([]string{strings.Repeat("x", 1000)}, 8)...))
	c.must(1, publishing(0, numbered(0, 40)...))
	for file := c.nodes[1].core.writer.Current().Seq; c.nodes[1].core.writer.Current().Seq < file+2; {
		c.must(1, step.Request{Kind: step.ReqPublish, Topic: "other", Bodies: [][]byte{make([]byte, 1000)}})
	}
	c.nodes[1].restart()
	c.pass(second)
	c.must(1, setRetention(`{"max_bytes": 4500, "keep_unfinished": false}`)) // the small messages take 4,000 bytes
	c.pass(3 * second)
	c.wantConsumed(numbered(0, 40)...)
}
