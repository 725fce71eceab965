package core

import (
	"reflect"
	"testing"

	"pestle/broker/internal/tally"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

func onChannel(kind step.RequestKind, channel string) step.Request {
	return step.Request{Kind: kind, Topic: "t", Channel: channel}
}

// topicAt returns a node's statistics of topic t.
func (c *rigs) topicAt(node uint64) step.TopicStats {
	return c.call(node, step.Request{Kind: step.ReqStats, Topic: "t"}).Stats.Topics[0]
}

// wantRemovals checks the counts of channel ch on every node.
func (c *rigs) wantRemovals(want tally.Removals) {
	c.t.Helper()
	c.pass(200 * step.Millisecond)
	for id, r := range c.nodes {
		if got := r.stats("t", "ch").Removals; got != want {
			c.t.Fatalf("node %d counts the removals %v, want %v", id, got, want)
		}
	}
}

func TestEveryRemovalIsCountedByItsCause(t *testing.T) {
	c := retaining(t, 3, step.Config{}, `{"max_length": 2, "when_full": "drop_oldest"}`)
	c.must(1, publishing(0, "a", "b", "c"))
	c.pass(100 * step.Millisecond)
	c.wantConsumed("b", "c")
	for i, limits := range []string{`{"ttl": "1s"}`, `{"max_age": "1s", "keep_unfinished": false}`, `{"max_bytes": 1, "keep_unfinished": false}`} {
		c.must(1, setRetention(limits))
		c.must(1, publishing(0, numbered(0, 3+i)...))
		c.pass(3 * second)
	}
	c.must(1, setRetention(`{}`))
	id := c.call(1, publishing(0, numbered(0, 7)...)).Stored.ID(0).String()
	c.must(2, removal(step.ReqDeleteMessage, id))
	c.must(1, onChannel(step.ReqCreateChannel, "other"))
	c.must(1, onChannel(step.ReqEmpty, "ch"))
	want := tally.Removals{tally.MaxLength: 1, tally.Finished: 2, tally.TTL: 3, tally.MaxAge: 4, tally.MaxBytes: 5, tally.Deleted: 1, tally.Emptied: 6}
	c.wantRemovals(want)

	c.must(1, publishing(0, "a", "b"))
	c.must(1, onChannel(step.ReqDelete, "other"))
	c.must(1, onChannel(step.ReqPause, ""))
	c.must(1, publishing(0, "c"))
	c.must(1, onChannel(step.ReqEmpty, ""))
	c = c.restored(c.backup(1, nil))
	c.pass(3 * second)
	c.wantRemovals(want)
	if got := c.topicAt(1).Removals; got != (tally.Removals{tally.ChannelDeleted: 2, tally.Emptied: 1}) {
		t.Errorf("the topic counts the removals %v", got)
	}
}

func TestLevel2CountsOnlyWhatItsCheckpointHas(t *testing.T) {
	c := retaining(t, 1, step.Config{InitialLevel: 2}, `{"ttl": "1s"}`)
	c.must(1, publishing(0, "a"))
	c.pass(3 * second)
	c.must(1, publishing(0, "b"))
	c.wantConsumed("b")
	c.wantRemovals(tally.Removals{tally.Expired: 1})
}

func TestRefusalsAndDuplicatesAreCounted(t *testing.T) {
	c := retaining(t, 3, step.Config{}, `{"max_length": 3}`)
	once := publishing(0, "a", "b")
	once.Extension = &nsq.Extension{IdempotencyKey: "k"}
	for range 2 {
		c.must(1, once)
		c.wantCode(publishing(0, "c", "d"), "TOPIC_FULL")
	}
	want := tally.Unstored{Duplicates: 2, Refused: []tally.Refusal{{Code: "TOPIC_FULL", Messages: 4}}}
	if got := c.topicAt(1).Unstored; !reflect.DeepEqual(got, want) || !c.nodes[1].logged("reached its max_length") {
		t.Errorf("node 1 counts %+v, and logs %q", got, c.nodes[1].logs)
	}
}
