package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/history"
	"pestle/history/stream"
	"pestle/systems/adapter"
	"pestle/workload"
)

// Values of the "transactions" setting that simulate a slow network in aborted
// transactions. lateMessages delays the messages, lateEnds delays the EndTxn request, and
// late alternates between the two. lateMarkers delays the coordinator's abort marker.
// The setting's other values are "no" and "yes".
const (
	late         = "late"
	lateMessages = "late-messages"
	lateEnds     = "late-ends"
	lateMarkers  = "late-markers"
)

const (
	// abortEvery makes the producer abort one in this many transactions.
	abortEvery = 10

	// One in pollEvery transactions also reads, from pollReach offsets before each of its writes.
	pollEvery, pollReach = 4, 8

	// transactionTimeout is how long brokers let a transaction stay open.
	transactionTimeout = 10 * time.Second

	// newEnd and newProduce are the versions of the EndTxn and Produce requests that enable
	// Kafka's newer transaction protocol. In it, brokers bump the producer epoch for every
	// transaction, and add a partition to the transaction on its first message.
	newEnd, newProduce = 5, 12

	// newTransactions is that protocol's level of the feature transaction.version, and newMarker
	// the first version of the WriteTxnMarkers request that carries the level.
	newTransactions, newMarker = 2, 2
)

// transactor is a producer that sends each publish as one transaction, and aborts every
// tenth. It builds its own protocol requests, so that it can simulate a network that
// delivers some of them late.
type transactor struct {
	producer
	*session
	name   string
	report func(workload.Event)
	late   string // the "transactions" setting: selects which requests to delay, if any

	mu         sync.Mutex // serializes transactions
	id         string     // transactional ID, <topic>.<name>; these IDs are global to a cluster
	began      int        // number of transactions started
	registered bool       // the fields below are valid; if false, the producer must register first
	producerID int64      // producer ID assigned by the coordinator
	epoch      int16
	newer      bool                // the brokers support the request versions newEnd and newProduce
	next       map[int]int32       // next sequence number, by partition
	joined     []int               // partitions added to the current transaction
	delayed    *kmsg.EndTxnRequest // duplicate abort request to send late, during a later transaction

	markerVersion int16 // version of the request with which coordinators write markers
	aborted       []int // partitions whose abort marker is to be repeated during the next transaction
}

// publish implements adapter.Publish. A failure before the commit is a definite refusal,
// because consumers never see uncommitted messages.
func (t *transactor) publish(ctx context.Context, e workload.Effect) (positions []string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if stream.Now() > e.Deadline { // otherwise the retries of a slow period would queue up without end
		return nil, adapter.Refused(errors.New("not sent: earlier transactions took too long"))
	}
	t.id = e.Topic + "." + t.name
	if !t.registered {
		if err := t.register(ctx); err != nil {
			return nil, adapter.Refused(fmt.Errorf("register: %w", err))
		}
	}
	t.joined = nil
	if t.began++; t.began%abortEvery == 0 {
		return nil, adapter.Refused(adapter.Because(history.CauseAborted, t.abort(ctx, e)))
	}
	writes, err := t.writeAll(ctx, e)
	if err != nil {
		t.registered = false
		return nil, adapter.Refused(adapter.Because(history.CauseAborted, fmt.Errorf("not committed: %w", err)))
	}
	for _, w := range writes {
		w.At, positions = stream.Now(), append(positions, w.Position)
		t.report(w)
	}
	if _, err := t.end(ctx, true); err != nil {
		t.registered = false
		return nil, fmt.Errorf("commit: %w", err)
	}
	return positions, nil
}

// writeAll writes the messages of a transaction, and returns for each the event that announces
// its commit.
func (t *transactor) writeAll(ctx context.Context, e workload.Effect) ([]workload.Event, error) {
	writes, parts, aborted := make([]workload.Event, len(e.Sends)), t.partsOf(e.Sends), t.aborted
	t.aborted = nil
	for _, part := range parts {
		if err := t.join(ctx, e.Topic, part.partition); err != nil {
			return nil, err
		}
		offset, err := t.write(ctx, e.Topic, part, t.epoch)
		if err != nil {
			return nil, err
		}
		for i, at := range part.at {
			writes[at] = workload.Event{
				Kind: workload.EvCommitting, ID: e.Sends[at].ID, Try: t.began,
				Position: position(part.partition, offset+int64(i)), Target: t.route.nameAt(t.leaders[part.partition]),
			}
		}
		if t.began%pollEvery == 0 {
			t.poll(ctx, e.Topic, part.partition, offset)
		}
		if slices.Contains(aborted, part.partition) {
			t.repeatAbortMarker(ctx, e.Topic, part.partition)
		}
		if t.delayed != nil && len(parts) > 1 {
			_, _ = t.coordinate(ctx, t.delayed) // simulates a late duplicate, so the response is ignored
			t.delayed = nil
		}
	}
	return writes, nil
}

// part holds the messages that a transaction writes to one partition.
type part struct {
	partition int
	sends     []workload.Send
	at        []int // index of each send in the publish's list of sends
}

// partsOf groups sends by partition, in order of each partition's first appearance.
func (t *transactor) partsOf(sends []workload.Send) (parts []part) {
	for at, one := range sends {
		partition := t.partitionOf(one)
		i := slices.IndexFunc(parts, func(p part) bool { return p.partition == partition })
		if i < 0 {
			i = len(parts)
			parts = append(parts, part{partition: partition})
		}
		parts[i].sends, parts[i].at = append(parts[i].sends, one), append(parts[i].at, at)
	}
	return parts
}

// abort starts a transaction, writes the messages that go to the request's first partition,
// and aborts the transaction. It always returns an error.
func (t *transactor) abort(ctx context.Context, e workload.Effect) error {
	first, epoch := t.partsOf(e.Sends)[0], t.epoch
	err := t.join(ctx, e.Topic, first.partition)
	if err == nil && !t.delays(lateMessages) {
		_, err = t.write(ctx, e.Topic, first, epoch)
	}
	var request *kmsg.EndTxnRequest
	if err == nil {
		request, err = t.end(ctx, false)
	}
	switch {
	case err != nil:
		t.registered = false
		return err
	case t.late == lateMarkers:
		t.aborted = []int{first.partition}
	case t.delays(lateEnds):
		t.delayed = request
	case t.delays(lateMessages):
		_, _ = t.writeOnce(ctx, e.Topic, first, epoch) // simulates a write that arrives after the abort, so the response is ignored
		t.registered = false                           // like a real client whose write got no response, register again
	}
	return errors.New("aborted")
}

// delays reports whether the transaction being aborted should send one kind of request
// late: its messages (lateMessages) or its EndTxn request (lateEnds).
func (t *transactor) delays(what string) bool {
	turn := lateMessages
	if t.began/abortEvery%2 == 0 {
		turn = lateEnds
	}
	return t.late == what || t.late == late && turn == what
}

// register obtains a producer ID and epoch, which also aborts any transaction that the
// producer left open.
func (t *transactor) register(ctx context.Context) error {
	answer, err := t.askAny(ctx, &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "pestle", ClientSoftwareVersion: "1"})
	if err != nil {
		return err
	}
	versions := answer.(*kmsg.ApiVersionsResponse)
	_, level := levelsOf(versions, "transaction.version") // a cluster in an upgrade has not raised it yet
	t.newer, t.markerVersion = level >= newTransactions, min(newMarker, highestVersion(versions, kmsg.WriteTxnMarkers))
	request := kmsg.NewPtrInitProducerIDRequest()
	request.Version, request.TransactionalID, request.TransactionTimeoutMillis = initProducerVersion, &t.id, int32(transactionTimeout.Milliseconds())
	if answer, err = t.coordinate(ctx, request); err != nil {
		return err
	}
	got := answer.(*kmsg.InitProducerIDResponse)
	t.registered, t.producerID, t.epoch, t.next = true, got.ProducerID, got.ProducerEpoch, map[int]int32{}
	return nil
}

// join adds a partition to the current transaction, unless the brokers do that implicitly.
func (t *transactor) join(ctx context.Context, topic string, partition int) error {
	if t.newer || slices.Contains(t.joined, partition) {
		return nil
	}
	request := kmsg.NewPtrAddPartitionsToTxnRequest()
	request.Version, request.TransactionalID, request.ProducerID, request.ProducerEpoch = 3, t.id, t.producerID, t.epoch
	request.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{int32(partition)}}}
	_, err := t.coordinate(ctx, request)
	t.joined = append(t.joined, partition)
	return err
}

// end commits or aborts the transaction, and returns the request that it sent.
func (t *transactor) end(ctx context.Context, commit bool) (*kmsg.EndTxnRequest, error) {
	request := kmsg.NewPtrEndTxnRequest()
	request.Version, request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Commit = 3, t.id, t.producerID, t.epoch, commit
	if t.newer {
		request.Version = newEnd
	}
	answer, err := t.coordinate(ctx, request)
	if err == nil && t.newer {
		got := answer.(*kmsg.EndTxnResponse)
		t.producerID, t.epoch, t.next = got.ProducerID, got.ProducerEpoch, map[int]int32{}
	}
	return request, err
}

// coordinate sends a request to the producer's transaction coordinator.
func (t *transactor) coordinate(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	return t.askCoordinator(ctx, transactionCoordinator, t.id, request)
}

// write sends the messages for one partition and returns the offset of the first. It retries
// while the previous transaction is still being completed; the broker has then stored nothing.
func (t *transactor) write(ctx context.Context, topic string, p part, epoch int16) (offset int64, err error) {
	for {
		offset, err = t.writeOnce(ctx, topic, p, epoch)
		if !errors.Is(err, kerr.ConcurrentTransactions) || !backOff(ctx) {
			break
		}
	}
	if err != nil {
		return 0, err
	}
	t.next[p.partition] += int32(len(p.sends))
	return offset, nil
}

// writeOnce sends one produce request with the partition's next sequence number.
func (t *transactor) writeOnce(ctx context.Context, topic string, p part, epoch int16) (offset int64, err error) {
	batch, err := t.encode(kmsg.RecordBatch{Attributes: transactionalBatch, ProducerID: t.producerID, ProducerEpoch: epoch, FirstSequence: t.next[p.partition]}, topic, p.sends)
	if err != nil {
		return 0, err
	}
	request := produceRequest(topic, p.partition, batch)
	if request.TransactionID = &t.id; t.newer {
		request.Version = newProduce
	}
	return t.produce(ctx, request)
}

// poll reads the committed messages around one that the open transaction has just written, and
// reports them. A failed read shows nothing, and leaves the transaction as it is.
func (t *transactor) poll(ctx context.Context, topic string, partition int, written int64) {
	request, leader := fetchRequest(topic, partition, max(0, written-pollReach), true), t.leaders[partition]
	request.MaxWaitMillis = 0
	got, _ := t.fetchFrom(ctx, leader, request)
	for _, m := range got.messages[:min(len(got.messages), 2*pollReach)] {
		if id, err := workload.ParseID(idOf(m)); err == nil {
			t.report(workload.Event{Kind: workload.EvTransactionRead, ID: id, Try: t.began, Position: position(partition, m.Offset), Target: t.route.nameAt(leader), At: stream.Now()})
		}
	}
}
