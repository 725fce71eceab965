package core

import (
	"fmt"
	"slices"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// newWideCluster returns three nodes with three data groups, and topic t with the given
// number of partitions and the channel ch.
func newWideCluster(t *testing.T, partitions int) *rigs {
	c := newCluster(t, 3, step.Config{DataGroups: 3})
	c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: partitions})
	c.must(2, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "ch"})
	c.pass(100 * step.Millisecond)
	return c
}

// store publishes to topic t at a node, and returns where the messages are stored.
func (c *rigs) store(at uint64, x *nsq.Extension, bodies ...string) step.Receipt {
	c.t.Helper()
	q := step.Request{Kind: step.ReqPublish, Topic: "t", Extension: x}
	for _, body := range bodies {
		q.Bodies = append(q.Bodies, []byte(body))
	}
	reply := c.call(at, q)
	if reply.Code != "" {
		c.t.Fatalf("publish %q: %s %s", bodies, reply.Code, reply.Text)
	}
	return reply.Stored
}

func keyed(key string) *nsq.Extension { return &nsq.Extension{Key: []byte(key)} }

// partitionsAt returns the partitions of topic t at a node; those that are not open are nil.
func (c *rigs) partitionsAt(node uint64) (list []*state.Partition) {
	core := c.nodes[node].core
	for _, x := range core.Meta.ByName["t"].Placements {
		list = append(list, core.PartitionAt(x))
	}
	return list
}

func TestPartitionsSpreadOverTheGroups(t *testing.T) {
	c := newWideCluster(t, 6)
	for _, g := range c.nodes[3].core.Groups {
		if len(g.Partitions) != 2 {
			t.Errorf("a group has %d partitions, want 2", len(g.Partitions))
		}
	}
	for i := range 12 {
		if got := c.store(1, nil, "a", "b"); got.Partition != i%6 || got.Offset != uint64(i/6*2) || got.Count != 2 {
			t.Errorf("publish %d without a key is stored at %+v", i, got)
		}
	}
	first := c.store(1, keyed("k"), "m")
	for node := uint64(2); node <= 3; node++ {
		if got := c.store(node, keyed("k"), "m"); got.Partition != first.Partition || got.Offset != first.Offset+node-1 {
			t.Errorf("node %d stores the key at %+v, and node 1 at %+v", node, got, first)
		}
	}
	six := 6
	for _, x := range []struct {
		request step.Request
		code    string
	}{
		{step.Request{Kind: step.ReqCreateTopic, Topic: "t"}, ""},
		{step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 6}, ""},
		{step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 1}, "PARTITION_COUNT_MISMATCH"},
		{step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 7}, "PARTITION_COUNT_MISMATCH"},
		{step.Request{Kind: step.ReqCreateTopic, Topic: "u", Partitions: 1025}, "INVALID_PARTITIONS"},
		{step.Request{Kind: step.ReqPublish, Topic: "t", Partition: &six, Bodies: [][]byte{{1}}}, "PARTITION_NOT_FOUND"},
		{step.Request{Kind: step.ReqRead, Topic: "t", Partition: &six}, "PARTITION_NOT_FOUND"},
		{step.Request{Kind: step.ReqPublish, Topic: "t", Extension: keyed("k"), Bodies: [][]byte{make([]byte, 1<<20)}}, "MSG_TOO_BIG"},
	} {
		if got := c.call(3, x.request); got.Code != x.code {
			t.Errorf("request of kind %d: %s %s, want %q", x.request.Kind, got.Code, got.Text, x.code)
		}
	}
	c.pass(second)
	c.same()
}

// The node that received a request dies after the metadata has committed it, and before any
// partition has heard of it.
func TestRequestReachesAllPartitionsAfterACrash(t *testing.T) {
	channel := func(kind step.RequestKind, name string) step.Request {
		return step.Request{Kind: kind, Topic: "t", Channel: name}
	}
	for name, x := range map[string]struct {
		request step.Request
		done    func(p *state.Partition) bool
	}{
		"create":      {channel(step.ReqCreateChannel, "new"), func(p *state.Partition) bool { return len(p.Channels) == 2 }},
		"delete":      {channel(step.ReqDelete, "ch"), func(p *state.Partition) bool { return len(p.Channels) == 0 }},
		"pause":       {channel(step.ReqPause, "ch"), func(p *state.Partition) bool { return p.Channels[0].Paused }},
		"pause topic": {channel(step.ReqPause, ""), func(p *state.Partition) bool { return p.Paused }},
		"empty":       {channel(step.ReqEmpty, "ch"), func(p *state.Partition) bool { return p.Channels[0].Floor() == 1 }},
	} {
		for _, leads := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", metadata leader: ", leads), func(t *testing.T) {
				c := newWideCluster(t, 4)
				for range 4 {
					c.store(1, nil, "m")
				}
				at := c.leader(0)
				if !leads {
					at = c.other(at)
				}
				r := c.nodes[at]
				before := r.core.View(0).Applied
				if x.request.Kind != step.ReqCreateChannel {
					before++ // a barrier comes first, since the node's metadata may be stale
				}
				c.cut = func(from, _ uint64) bool { return from == at && r.core.View(0).Applied > before }
				r.request(x.request)
				c.pass(100 * step.Millisecond)
				c.kill(at)
				c.cut = nil
				c.pass(3 * second)
				for i, p := range c.partitionsAt(c.other(at)) {
					if !x.done(p) {
						t.Errorf("the request has not reached partition %d", i)
					}
				}
			})
		}
	}
}

func TestPartitionsAreEmptiedOnlyOnce(t *testing.T) {
	c := newWideCluster(t, 3)
	c.store(1, keyed("k"), "old")
	c.must(1, step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	at := c.store(1, keyed("k"), "new")
	for node := uint64(1); node <= 3; node++ {
		c.kill(node)
		c.pass(2 * second)
		c.start(node)
		c.pass(2 * second)
	}
	if ch := c.partitionsAt(1)[at.Partition].Channels[0]; ch.Floor() != at.Offset {
		t.Errorf("the channel is finished below %d, want %d", ch.Floor(), at.Offset)
	}
}

func TestDeletingAWideTopicKeepsOtherTombstones(t *testing.T) {
	c := newCluster(t, 1, step.Config{FileSize: 1 << 20})
	c.createChannel("small", "ch")
	r := c.nodes[1]
	small := state.Deletion{Partition: r.core.Meta.ByName["small"].Partition}
	c.must(1, step.Request{Kind: step.ReqDelete, Topic: "small"})
	c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 300})
	c.createChannel("t", "ch")
	wide := r.core.Meta.ByName["t"]
	channel := state.Deletion{Partition: wide.Partition, Channel: wide.Channels[0].ID}
	c.must(1, step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "ch"})
	if !r.core.Group(1).Ended(channel) || len(r.core.delivery.Channels) != 0 {
		t.Errorf("the channel's tombstone is missing, or it is still open on %d partitions", len(r.core.delivery.Channels))
	}
	c.must(1, step.Request{Kind: step.ReqDelete, Topic: "t"})
	g, err := state.LoadGroup(r.core.Group(1).Checkpoint(), state.Nowhere{})
	if err != nil {
		t.Fatal(err)
	}
	if len(g.Partitions) != 0 || !g.Ended(small) || !g.Ended(state.Deletion{Partition: wide.Partition}) {
		t.Errorf("%d partitions are left, or a tombstone is forgotten", len(g.Partitions))
	}
}

func TestIdempotentPublishIsStoredOnce(t *testing.T) {
	c := newWideCluster(t, 5)
	once := func(i int) *nsq.Extension { return &nsq.Extension{IdempotencyKey: fmt.Sprint("order-", i)} }
	var first []step.Receipt
	for i := range 10 {
		first = append(first, c.store(1, once(i), "a", "b"))
	}
	c.kill(1)
	c.pass(3 * second)
	for i, want := range first {
		want.Duplicate = true
		if got := c.store(uint64(2+i%2), once(i), "a", "b", "c"); got != want {
			t.Errorf("the retry is answered with %+v, want %+v", got, want)
		}
	}
	producer := c.nodes[2].dial()
	producer.PublishExtended("t", once(0), []byte("a"))
	c.pass(100 * step.Millisecond)
	producer.want("OK")
	stored := uint64(0)
	for _, p := range c.partitionsAt(2) {
		stored += p.Next
	}
	if stored != 20 {
		t.Errorf("%d messages are stored, want 20", stored)
	}
}

// Publishes that share a log entry each learn their own offsets, although some are skipped.
func TestReceiptsOfOneEntry(t *testing.T) {
	c := newWideCluster(t, 1)
	r := c.nodes[c.other(c.leader(c.nodes[1].core.Meta.ByName["t"].Group))]
	for _, key := range []string{"a", "a", "", "b", "a", ""} {
		r.lastReq++
		r.arrived = append(r.arrived, step.Event{Kind: step.EvRequest, Request: &step.Request{
			ID: r.lastReq, Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{{1}, {2}}, Extension: &nsq.Extension{IdempotencyKey: key},
		}})
	}
	c.pass(100 * step.Millisecond)
	var got []string
	for id := r.lastReq - 5; id <= r.lastReq; id++ {
		got = append(got, fmt.Sprint(r.replies[id].Stored.Offset, r.replies[id].Stored.Duplicate))
	}
	if want := []string{"0 false", "0 true", "2 false", "4 false", "0 true", "6 false"}; !slices.Equal(got, want) {
		t.Errorf("receipts %q, want %q", got, want)
	}
}

// A new cluster raises its feature level by itself, so a request that comes early must wait.
func TestNewClusterAcceptsPartitionsAtOnce(t *testing.T) {
	c := newCluster(t, 0, step.Config{DataGroups: 2, Cluster: []step.Member{{ID: 1, Address: "a"}, {ID: 2, Address: "b"}, {ID: 3, Address: "c"}}})
	for id := uint64(1); id <= 3; id++ {
		c.boot(id, c.cfg)
	}
	c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 2})
}

func TestRestoreKeepsPartitionsKeysAndHeaders(t *testing.T) {
	c := newWideCluster(t, 4)
	x := &nsq.Extension{Key: []byte("k"), IdempotencyKey: "once", Headers: []nsq.Header{{Name: []byte("a"), Value: []byte("b")}}}
	want := c.store(1, x, "m")
	to := c.restored(c.backup(2, nil))
	read := to.call(1, step.Request{Kind: step.ReqRead, Topic: "t", Partition: &want.Partition}).Read
	if len(read) != 1 || fmt.Sprintf("%s %s %s", read[0].Key, read[0].Headers, read[0].Body) != "k [{a b}] m" {
		t.Errorf("the restored partition has %+v", read)
	}
	want.Duplicate = true
	if got := to.store(1, x, "m"); got != want {
		t.Errorf("a retry after the restore is answered with %+v, want %+v", got, want)
	}
}

func TestStatisticsAddUpThePartitions(t *testing.T) {
	c := newWideCluster(t, 3)
	for range 4 {
		c.store(1, nil, "m")
	}
	s := c.call(1, step.Request{Kind: step.ReqStats}).Stats.Topics[0]
	if s.PartitionCount != 3 || s.MessageCount != 4 || len(s.Channels) != 1 || s.Channels[0].Depth != 4 || len(s.Partitions) != 3 {
		t.Fatalf("statistics: %+v", s)
	}
	if p := s.Partitions[0]; p.Channels[0].Depth != 2 || p.Leader != c.leader(p.Group) {
		t.Errorf("partition 0: %+v", p)
	}
}

func TestEphemeralChannelOfAWideTopicLastsAsLongAsItsClient(t *testing.T) {
	r := newRig(t, step.Config{})
	r.request(step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 3})
	cl := r.consumer("t", "ch#ephemeral", 1)
	for range 15 {
		r.pass(10 * second)
	}
	if cl.gone || len(r.core.delivery.Channels) != 3 {
		t.Fatalf("the client was disconnected: %t; the channel is open on %d partitions", cl.gone, len(r.core.delivery.Channels))
	}
	cl.hangUp()
	if r.pass(second); len(r.core.delivery.Channels) != 0 {
		t.Errorf("the channel is still open on %d partitions", len(r.core.delivery.Channels))
	}
}

func TestLevel1RefusesPartitionsAndKeys(t *testing.T) {
	c := newCluster(t, 3, step.Config{InitialLevel: 1})
	for _, q := range []step.Request{
		{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 2},
		{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{{1}}, Extension: keyed("k")},
		{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{{1}}, Extension: &nsq.Extension{IdempotencyKey: "k"}},
	} {
		if reply := c.call(2, q); reply.Code != "FEATURE_LEVEL_TOO_LOW" {
			t.Errorf("%+v is answered with %+v", q, reply)
		}
	}
	c.must(2, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 1})
}
