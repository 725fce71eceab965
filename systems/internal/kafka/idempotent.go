package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems/adapter"
	"pestle/workload"
)

// rememberedMessages is how many of its latest messages an idempotent producer can recognize in
// a retry. It refuses to send an older one.
const rememberedMessages = 1 << 16

// idempotent is a producer that gives each message one sequence number, however often the
// workload retries it. It has one batch in flight, and repeats that batch until its outcome is
// known. Kafka must therefore never store a message twice.
type idempotent struct {
	producer
	*session

	mu         sync.Mutex
	registered bool // the next four fields are valid
	producerID int64
	epoch      int16
	next       map[int]int32      // next sequence number, by partition
	latest     map[int]*sequenced // the last acknowledged batch, by partition

	pending *sequenced                  // the batch whose outcome is unknown, if any
	sent    [rememberedMessages]outcome // indexed by the remainder of a message's counter
}

// sequenced is a batch that has its sequence numbers.
type sequenced struct {
	partition int
	sends     []workload.Send
	request   *kmsg.ProduceRequest
	failed    bool // some attempt to send it has failed
}

// outcome says that a message got a sequence number, and where it is stored if that is known.
type outcome struct {
	counter  uint64
	position string
}

func (p *idempotent) outcomeOf(s workload.Send) *outcome {
	return &p.sent[s.ID.Counter%rememberedMessages]
}

// publish implements adapter.Publish.
func (p *idempotent) publish(ctx context.Context, e workload.Effect) (positions []string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	fresh := slices.DeleteFunc(slices.Clone(e.Sends), func(s workload.Send) bool { return p.outcomeOf(s).counter >= s.ID.Counter })
	if err = p.flush(ctx); err == nil && len(fresh) > 0 {
		err = p.enqueue(ctx, e.Topic, fresh)
	}
	if err != nil && len(fresh) == len(e.Sends) {
		return nil, adapter.Refused(fmt.Errorf("not sent: %w", err))
	}
	if err == nil {
		err = p.flush(ctx)
	}
	if err != nil {
		return nil, err
	}
	// A retry of a stored batch goes to the broker too, as long as the broker must recognize it.
	if b := p.latest[p.partitionOf(e.Sends[0])]; len(fresh) == 0 && b != nil && b.sends[0].ID == e.Sends[0].ID {
		if offset, failed := p.produce(ctx, b.request); failed == nil && position(b.partition, offset) == p.outcomeOf(b.sends[0]).position {
			err = adapter.ErrDuplicate
		}
	}
	for _, s := range e.Sends {
		known := p.outcomeOf(s)
		if known.counter != s.ID.Counter || known.position == "" {
			return nil, errors.New("not sent again, because the broker could no longer recognize a duplicate")
		}
		positions = append(positions, known.position)
	}
	return positions, err
}

// enqueue makes the messages the pending batch, for the first message's partition.
func (p *idempotent) enqueue(ctx context.Context, topic string, sends []workload.Send) error {
	if err := p.register(ctx); err != nil {
		return fmt.Errorf("get a producer ID: %w", err)
	}
	partition := p.partitionOf(sends[0])
	batch, err := p.encode(kmsg.RecordBatch{ProducerID: p.producerID, ProducerEpoch: p.epoch, FirstSequence: p.next[partition]}, topic, sends)
	if err != nil {
		return err
	}
	p.next[partition] += int32(len(sends))
	p.pending = &sequenced{partition: partition, sends: sends, request: produceRequest(topic, partition, batch)}
	for _, s := range sends {
		*p.outcomeOf(s) = outcome{counter: s.ID.Counter}
	}
	return nil
}

// register obtains a producer ID, unless the producer has one.
func (p *idempotent) register(ctx context.Context) error {
	if p.registered {
		return nil
	}
	request := kmsg.NewPtrInitProducerIDRequest()
	request.Version = initProducerVersion
	answer, err := p.askAny(ctx, request)
	if err != nil {
		return err
	}
	got := answer.(*kmsg.InitProducerIDResponse)
	if got.ErrorCode != 0 {
		p.changeContact()
		return kerr.ErrorForCode(got.ErrorCode)
	}
	p.registered, p.producerID, p.epoch = true, got.ProducerID, got.ProducerEpoch
	p.next, p.latest = map[int]int32{}, map[int]*sequenced{}
	return nil
}

// flush sends the pending batch until it is acknowledged or ctx is done. If the broker rejects it
// for good, its outcome stays unknown, and the producer continues with a new producer ID.
func (p *idempotent) flush(ctx context.Context) error {
	for b := p.pending; b != nil; b.failed = true {
		offset, err := p.attempt(ctx, b)
		switch {
		case err == nil:
			for i, s := range b.sends {
				p.outcomeOf(s).position = position(b.partition, offset+int64(i))
			}
			p.pending, p.latest[b.partition] = nil, b
			return nil
		case isFinal(err):
			p.pending, p.registered = nil, false
			return err
		case !backOff(ctx):
			return err
		}
	}
	return nil
}

// attempt sends a batch once. After a failure it first repeats the partition's previous batch, as
// a client would that had both in flight. Each failover thus tests the new leader's producer state.
func (p *idempotent) attempt(ctx context.Context, b *sequenced) (offset int64, err error) {
	if previous := p.latest[b.partition]; b.failed && previous != nil {
		if _, err := p.produce(ctx, previous.request); err != nil && !isFinal(err) {
			return 0, err
		}
	}
	return p.produce(ctx, b.request)
}

// isFinal reports whether err is a broker's error code that a retry cannot change.
func isFinal(err error) bool {
	code, answered := errors.AsType[*kerr.Error](err)
	return answered && !code.Retriable
}
