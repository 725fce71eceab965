package kafka

import (
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
)

// stored is a batch of one record in a scripted log. An empty value is a tombstone.
type stored struct {
	offset     int64
	key, value string
	producer   int64 // not 0 for a record of a transaction
	abort      bool  // the batch is the abort marker of the producer's transaction
}

func (s stored) encode() []byte {
	const transactional, control, upToLength, upToSum = 1 << 4, 1 << 5, 12, 21
	record := kmsg.Record{Key: []byte(s.key)}
	if s.value != "" {
		record.Value = []byte(s.value)
	}
	batch := kmsg.RecordBatch{FirstOffset: s.offset, Magic: 2, ProducerID: s.producer, NumRecords: 1}
	if s.producer != 0 {
		batch.Attributes = transactional
	}
	if s.abort {
		batch.Attributes, record.Key = transactional|control, make([]byte, 4)
	}
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	batch.Records = record.AppendTo(nil)
	written := batch.AppendTo(nil)
	batch.Length, batch.CRC = int32(len(written)-upToLength), int32(crc32.Checksum(written[upToSum:], crc32.MakeTable(crc32.Castagnoli)))
	return batch.AppendTo(nil)
}

// scriptedLog is one replica's copy of a partition that ends at scriptedEnd.
type scriptedLog struct {
	start   int64
	batches []stored
}

const scriptedEnd = 4

// answer returns the log's response to a request, or nil to leave it to the fake cluster.
func (l scriptedLog) answer(request kmsg.Request, policy string, nodes []kmsg.MetadataResponseBroker) kmsg.Response {
	switch answer := request.ResponseKind().(type) {
	case *kmsg.MetadataResponse:
		answer.Brokers = nodes
		answer.Topics = []kmsg.MetadataResponseTopic{{Topic: new("orders"), Partitions: []kmsg.MetadataResponseTopicPartition{{Replicas: []int32{0, 1}, ISR: []int32{0, 1}}}}}
		return answer
	case *kmsg.DescribeConfigsResponse:
		answer.Resources = []kmsg.DescribeConfigsResponseResource{{Configs: []kmsg.DescribeConfigsResponseResourceConfig{{Name: "cleanup.policy", Value: &policy}}}}
		return answer
	case *kmsg.ListOffsetsResponse:
		offset := l.start
		if request.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Timestamp == latestOffset {
			offset = scriptedEnd
		}
		answer.Topics = []kmsg.ListOffsetsResponseTopic{{Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Offset: offset}}}}
		return answer
	case *kmsg.FetchResponse:
		p := kmsg.FetchResponseTopicPartition{HighWatermark: scriptedEnd, LastStableOffset: scriptedEnd}
		for _, b := range l.batches {
			if b.offset >= request.(*kmsg.FetchRequest).Topics[0].Partitions[0].FetchOffset {
				p.RecordBatches = append(p.RecordBatches, b.encode()...)
			}
			if b.abort {
				p.AbortedTransactions = append(p.AbortedTransactions, kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: b.producer})
			}
		}
		answer.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{p}}}
		return answer
	}
	return nil
}

// inspectLogs serves each log from its own broker, and returns what Inspect says about it.
func inspectLogs(t *testing.T, policy string, logs ...scriptedLog) (views []systems.View) {
	t.Helper()
	c, err := kfake.NewCluster(kfake.NumBrokers(len(logs)))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	of := systems.Inspection{Topic: "orders", Compare: true}
	for _, address := range c.ListenAddrs() {
		of.Nodes = append(of.Nodes, systems.Node{Endpoints: systems.Endpoints{TCP: address}})
	}
	metadata, err := route{}.roundTrip(t.Context(), of.Nodes[0].TCP, kmsg.NewPtrMetadataRequest())
	if err != nil {
		t.Fatal(err)
	}
	c.Control(func(request kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		answer := logs[c.CurrentNode()].answer(request, policy, metadata.(*kmsg.MetadataResponse).Brokers)
		return answer, nil, answer != nil
	})
	for _, n := range of.Nodes {
		view, err := new(System).Inspect(t.Context(), n, of)
		if err != nil || len(view.Replicas) != 1 {
			t.Fatalf("got %+v and error %v, want one replica", view, err)
		}
		views = append(views, view)
	}
	return views
}

func TestReplicasAreComparedAfterTrimmingAndCompaction(t *testing.T) {
	a, b, c, d := stored{offset: 0, key: "a", value: "1"}, stored{offset: 1, key: "b", value: "1"}, stored{offset: 2, key: "c", value: "1"}, stored{offset: 3, key: "d", value: "1"}
	newA, deletedA := stored{offset: 2, key: "a", value: "2"}, stored{offset: 2, key: "a"}
	aborted, marker := stored{offset: 2, key: "x", value: "1", producer: 7}, stored{offset: 3, producer: 7, abort: true}
	from := func(start int64, batches ...stored) scriptedLog { return scriptedLog{start, batches} }
	for _, test := range []struct {
		name, policy string
		one, other   scriptedLog
		equal        bool
	}{
		{"the same log", "delete", from(0, a, b, c, d), from(0, a, b, c, d), true},
		{"one is trimmed further", "delete", from(1, b, c, d), from(2, c, d), true},
		{"trimmed, with another record", "delete", from(0, a, b, c, d), from(2, newA, d), false},
		{"one has a gap", "delete", from(0, a, b, c, d), from(0, a, c, d), false},
		{"an overwritten record is gone without compaction", "delete", from(0, a, b, newA, d), from(0, b, newA, d), false},
		{"one has compacted an overwritten record", "compact", from(0, a, b, newA, d), from(0, b, newA, d), true},
		{"one has compacted a deleted key", "compact", from(0, a, b, deletedA, d), from(0, b, d), true},
		{"one has compacted an aborted transaction at the end", "compact", from(0, a, b, aborted, marker), from(0, a, b), true},
		{"trimmed and compacted", "compact,delete", from(0, a, b, newA, d), from(2, newA, d), true},
		{"one has missed a tombstone", "compact", from(0, a, b, d), from(0, b, d), false},
		{"one has missed an abort marker", "compact", from(0, a, b, aborted), from(0, a, b), false},
	} {
		t.Run(test.name, func(t *testing.T) {
			views := inspectLogs(t, test.policy, test.one, test.other)
			one, other := views[0].Replicas[0], views[1].Replicas[0]
			if one.Position != other.Position || one.Content == "" || other.Content == "" {
				t.Fatalf("%+v and %+v cannot be compared", views[0].Summary, views[1].Summary)
			}
			if equal := one.Content == other.Content; equal != test.equal {
				t.Errorf("%+v and %+v: equal is %t, want %t", one, other, equal, test.equal)
			}
		})
	}
}

func TestUnreadableReplicaSaysThatItWasNotCompared(t *testing.T) {
	short := scriptedLog{batches: []stored{{key: "a", value: "1"}}}
	view := inspectLogs(t, "delete", short, short)[0]
	if text := strings.Join(view.Summary, "\n"); view.Replicas[0].Content != "" || !strings.Contains(text, "content not compared: offset 1 cannot be read yet") {
		t.Errorf("got content %q and summary %q", view.Replicas[0].Content, text)
	}
}

func TestBatchDigestIgnoresACutBatch(t *testing.T) {
	digest := func(responses ...[]byte) (d batchDigest, at int64) {
		for _, data := range responses {
			at, _ = d.add(&kmsg.FetchResponseTopicPartition{RecordBatches: data}, at)
		}
		return d, at
	}
	a, b := stored{offset: 0, key: "a"}.encode(), stored{offset: 1, key: "b"}.encode()
	whole, _ := digest(slices.Concat(a, b))
	if split, next := digest(slices.Concat(a, b[:len(b)-1]), b); split != whole || split.batches != 2 || next != 2 {
		t.Errorf("a response that ends inside a batch gives %+v up to %d, want %+v up to 2", split, next, whole)
	}
}

func FuzzBatchDigest(f *testing.F) {
	f.Add(slices.Concat(stored{offset: 0, key: "a"}.encode(), stored{offset: 3, key: "b"}.encode()))
	f.Fuzz(func(t *testing.T, data []byte) {
		var d batchDigest
		if next, _ := d.add(&kmsg.FetchResponseTopicPartition{RecordBatches: data}, 0); next < 0 || d.batches > len(data) {
			t.Errorf("got %+v up to %d from %d bytes", d, next, len(data))
		}
	})
}
