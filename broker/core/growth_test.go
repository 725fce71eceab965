package core

import (
	"fmt"
	"slices"
	"testing"

	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

func growTo(partitions int) step.Request {
	return step.Request{Kind: step.ReqGrow, Topic: "t", Partitions: partitions}
}

func idempotent(i int) *nsq.Extension { return &nsq.Extension{IdempotencyKey: fmt.Sprint("order-", i)} }

// wantCodeAt checks the error code of a request.
func (c *rigs) wantCodeAt(at uint64, q step.Request, code string) {
	c.t.Helper()
	if got := c.call(at, q); got.Code != code {
		c.t.Errorf("request of kind %d: %q %s, want %q", q.Kind, got.Code, got.Text, code)
	}
}

// crashAll kills every node, and starts them again.
func (c *rigs) crashAll() {
	for node := range uint64(3) {
		c.kill(node + 1)
	}
	for node := range uint64(3) {
		c.start(node + 1)
	}
	c.pass(3 * second)
}

func TestTopicGrowsWhileItIsInUse(t *testing.T) {
	for _, from := range []int{1, 2} {
		c := newWideCluster(t, from)
		c.createChannel("t", "second")
		consumer, producer := c.join(2, 100), c.nodes[3].dial()
		var sent, got []string
		c.nodes[1].request(growTo(7))
		id := c.nodes[1].lastReq
		for i := range 60 {
			sent = append(sent, fmt.Sprintf("m%02d", i))
			producer.Publish("t", []byte(sent[i]))
			c.pass(10 * step.Millisecond)
		}
		for _, n := range c.received(consumer) {
			got = append(got, string(n.Body))
		}
		if slices.Sort(got); !slices.Equal(got, sent) {
			t.Errorf("from %d partitions: the connected consumer received %v", from, got)
		}
		reply := c.nodes[1].replies[id]
		if want := fmt.Sprintf(`{"topic":"t","partitions":7,"previous_partitions":%d}`, from); string(reply.Value) != want {
			t.Errorf("the response is %s %s %s", reply.Code, reply.Text, reply.Value)
		}
		c.createChannel("t", "third")
		for i, p := range c.partitionsAt(1) {
			if p.Next == 0 || len(p.Channels) != 3 || p.Channels[1].Start != 0 {
				t.Errorf("partition %d has %d messages and %d channels, or the second missed some", i, p.Next, len(p.Channels))
			}
		}
		c.crashAll()
		c.same()
		if got := c.store(2, keyed("k"), "m"); got.Partition != state.RouteKey([]byte("k"), 7) {
			t.Errorf("after a restart, a key goes to partition %d", got.Partition)
		}
	}
}

func TestGrowthIsRefused(t *testing.T) {
	c := newOrderedCluster(t, 2, `{"ordered": true}`)
	c.wantCodeAt(1, growTo(0), "INVALID_PARTITIONS")
	c.wantCodeAt(1, growTo(1025), "INVALID_PARTITIONS")
	c.wantCodeAt(1, growTo(1), "PARTITION_COUNT_MISMATCH")
	c.wantCodeAt(1, growTo(2), "")
	c.wantCodeAt(1, growTo(3), "ORDER_AT_RISK")
	c.wantCodeAt(1, step.Request{Kind: step.ReqGrow, Topic: "u", Partitions: 3}, "TOPIC_NOT_FOUND")

	c = newCluster(t, 1, step.Config{InitialLevel: state.Level2})
	c.createChannel("t", "ch")
	c.wantCodeAt(1, growTo(3), "FEATURE_LEVEL_TOO_LOW")
	c.wantCodeAt(1, deduplicate("t", `{"window": "1s"}`), "FEATURE_LEVEL_TOO_LOW")
}

func TestOrderedPartitionsAreSharedAgainAfterGrowth(t *testing.T) {
	c := newOrderedCluster(t, 1, `{"ordered": true}`)
	clients := []*connection{c.join(1, 10), c.join(1, 10), c.join(1, 10)}
	c.must(2, step.Request{Kind: step.ReqGrow, Topic: "t", Partitions: 3, Reorder: true})
	c.pass(2 * second)
	for _, cl := range clients {
		if !slices.Contains(c.owners(), cl.asOwner()) {
			t.Errorf("consumer %v is not among the owners %v", cl.asOwner(), c.owners())
		}
	}
}

func TestNewPartitionsInheritPausesAndSettings(t *testing.T) {
	c := newCluster(t, 3, step.Config{DataGroups: 3, InitialLevel: state.Level2})
	c.createChannel("t", "ch")
	c.createChannel("t", "running")
	c.must(1, step.Request{Kind: step.ReqPause, Topic: "t"})
	c.must(1, step.Request{Kind: step.ReqPause, Topic: "t", Channel: "ch"})
	c.must(1, step.Request{Kind: step.ReqSet, Topic: "t", Setting: state.RetentionSetting, Value: []byte(`{"max_length": 9}`)})
	c.must(1, step.Request{Kind: step.ReqUpgrade})
	c.pass(2 * second)
	c.must(2, growTo(4))
	for i, p := range c.partitionsAt(2) {
		if !p.Paused || !p.Channels[0].Paused || p.Channels[1].Paused || p.Retention.MaxLength != 9 {
			t.Errorf("partition %d: paused %t, its channels %t and %t, retention %+v", i, p.Paused, p.Channels[0].Paused, p.Channels[1].Paused, p.Retention)
		}
	}
}

func TestIdempotencyKeysSurviveGrowth(t *testing.T) {
	c := newWideCluster(t, 2)
	var first []step.Receipt
	check := func(c *rigs, when string) {
		t.Helper()
		for i, want := range first {
			if want.Duplicate = true; c.store(uint64(1+i%3), idempotent(i), "again") != want {
				t.Fatalf("%s, the retry of key %d is not a duplicate of %+v", when, i, want)
			}
		}
	}
	for _, width := range []int{3, 8} {
		for range 12 {
			first = append(first, c.store(1, idempotent(len(first)), "m"))
		}
		c.must(2, growTo(width))
		c.pass(100 * step.Millisecond)
		check(c, fmt.Sprint("with ", width, " partitions"))
	}
	data := c.backup(1, nil)
	c.crashAll()
	check(c, "after a restart")
	check(c.restored(data, data, data), "after a restore")
}

// An attempt that was routed with the old count arrives after its retry was stored with the new one.
func TestLateAttemptIsRefusedAfterGrowth(t *testing.T) {
	c := newWideCluster(t, 1)
	c.must(1, growTo(64))
	stored := c.store(1, idempotent(1), "retry")
	if stored.Partition == 0 {
		t.Fatal("the key has not moved")
	}
	core := c.nodes[1].core
	topic := core.Meta.ByName["t"]
	g, err := state.LoadGroup(core.Group(topic.Group).Checkpoint(), state.Nowhere{})
	if err != nil {
		t.Fatal(err)
	}
	for _, width := range []int{0, 1} {
		run := state.Run{Count: 1, Sequence: state.KeySequence(idempotent(1).IdempotencyKey), Width: width}
		entry := state.AppendMessage(run.Append(state.PublishHead(state.Level3, topic.Partition, 0)), []byte("late"))
		entry[0] = state.Version3
		done, err := g.Apply(state.KindPublish, entry, journal.Position{})
		if err != nil || len(done.Skipped) != 1 || done.Skipped[0].Reason != state.Rerouted {
			t.Errorf("an attempt with width %d: skipped %+v, %v", width, done.Skipped, err)
		}
	}
}

func TestGrowthCompletesAfterACrash(t *testing.T) {
	c := newWideCluster(t, 2)
	at := c.leader(0)
	r := c.nodes[at]
	c.cut = func(from, _ uint64) bool { return from == at && r.core.Meta.ByName["t"].Width() > 2 }
	r.request(growTo(6))
	c.pass(100 * step.Millisecond)
	c.kill(at)
	c.cut = nil
	c.pass(3 * second)
	other := c.other(at)
	for i := range 6 {
		if got := c.store(other, nil, "m"); got.Partition != i {
			t.Errorf("publish %d went to partition %d", i, got.Partition)
		}
	}
	if got := c.received(c.join(other, 10)); len(got) != 6 {
		t.Errorf("%d of 6 messages arrive", len(got))
	}
}

func TestDeadLetterTopicGrows(t *testing.T) {
	c := newWideCluster(t, 3)
	c.must(1, setPolicy("t", "ch", `{"max_attempts": 1, "dead_letter_topic": "dead"}`))
	before := slices.Clone(c.nodes[1].core.Meta.ByName["dead"].Others)
	for _, width := range []int{2, 5} {
		c.must(1, step.Request{Kind: step.ReqGrow, Topic: "dead", Partitions: width})
		m, err := state.LoadMetadata(c.nodes[1].core.Meta.Checkpoint())
		if err != nil || m.Sum() != c.nodes[1].core.Meta.Sum() {
			t.Fatalf("the checkpoint differs from the metadata: %v", err)
		}
		if dead := m.ByName["dead"]; dead.PublishWidth() != width || dead.Width() != max(3, width) || !slices.Equal(dead.Others[:2], before) {
			t.Errorf("%d of the partitions %v take publishes, want %d", dead.PublishWidth(), dead.Others, width)
		}
	}
}

func TestDeletingAGrownTopicKeepsOtherTombstones(t *testing.T) {
	c := newCluster(t, 1, step.Config{FileSize: 1 << 20})
	c.createChannel("t", "ch")
	c.createChannel("between", "ch")
	r := c.nodes[1]
	between := state.Deletion{Partition: r.core.Meta.ByName["between"].Partition}
	c.must(1, growTo(300))
	c.must(1, step.Request{Kind: step.ReqDelete, Topic: "between"})
	c.createChannel("after", "ch")
	c.must(1, step.Request{Kind: step.ReqDelete, Topic: "t"})
	if g := r.core.Group(1); len(g.Partitions) != 1 || !g.Ended(between) {
		t.Errorf("%d partitions are left, or a tombstone is forgotten", len(g.Partitions))
	}
}

func TestCreateSetsTheCountOfATopicThatAClientCreated(t *testing.T) {
	c := newCluster(t, 3, step.Config{DataGroups: 3})
	c.store(1, nil, "m")
	c.crashAll()
	c.must(2, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 4})
	if n := len(c.partitionsAt(2)); n != 4 {
		t.Errorf("the topic has %d partitions", n)
	}
	c.wantCodeAt(2, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 5}, "PARTITION_COUNT_MISMATCH")
}

// The data groups of a stopped node can know of a growth that its metadata has not seen.
func TestGrowthIsAdoptedFromTheDataGroups(t *testing.T) {
	c := newWideCluster(t, 2)
	core := c.nodes[1].core
	old, err := state.LoadMetadata(core.Meta.Checkpoint())
	if err != nil {
		t.Fatal(err)
	}
	c.must(1, growTo(5))
	(&state.Shared{Meta: old, Groups: core.Groups}).AdoptFromGroups()
	if old.Sum() != core.Meta.Sum() {
		t.Errorf("the adopted topic is %+v, want %+v", old.ByName["t"], core.Meta.ByName["t"])
	}
}

// Growth adds a partition to the dead-letter topic, which nobody opens until it is needed.
func TestPauseOfADeadLetterTopicThatGainsAPartition(t *testing.T) {
	for headStart := range 24 {
		c := newPolicyRig(t, 1, step.Config{DataGroups: 3}, `{"max_attempts": 1}`)
		c.must(1, growTo(2))
		r, grow, pause := c.nodes[1], growTo(3), step.Request{ID: 1001, Kind: step.ReqPause, Topic: "t.dead"}
		grow.ID = 1000
		r.step(step.Event{Kind: step.EvRequest, Request: &grow})
		for range headStart {
			r.work()
		}
		r.step(step.Event{Kind: step.EvRequest, Request: &pause})
		c.pass(second)
		if reply := r.replies[pause.ID]; reply == nil || reply.Code != "" {
			t.Errorf("after a head start of %d, the pause got the reply %v", headStart, reply)
		}
	}
}
