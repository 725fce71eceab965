package nats

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/errgroup"

	"pestle/systems"
	"pestle/systems/internal/stored"
)

var _ systems.WorkQueue = System{}

// readAtOnce is the number of messages that readStream requests concurrently. Reading a
// run's messages one by one can take a minute on a busy machine.
const readAtOnce = 64

// Kept implements systems.Keeper.
func (Log) Kept(ctx context.Context, nodes []systems.Node, topic string, each func(id, position string)) error {
	js, err := dialAny(nodes)
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	stream, err := js.Stream(ctx, topic)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil // a deleted stream has no messages
	}
	if err != nil {
		return err
	}
	return readStream(ctx, stream, func(m *jetstream.RawStreamMsg) { each(identify(topic, m)) })
}

// RemovalTime implements systems.WorkQueue. A server removes a message when it processes the
// ack. If it misses that because of a fault, a check that runs every 120 to 150 s does it.
func (s System) RemovalTime() time.Duration {
	if !s.queue() && retentionNamed(s.Settings["source"]) == jetstream.LimitsPolicy {
		return 0
	}
	return 160 * time.Second
}

// Leftovers implements systems.WorkQueue.
func (s System) Leftovers(ctx context.Context, nodes []systems.Node, topic string) (found []systems.Leftover, err error) {
	js, err := dialAny(nodes)
	if err != nil {
		return nil, err
	}
	defer js.Conn().Close()
	for _, config := range s.streams(topic) {
		stream, err := js.Stream(ctx, config.Name)
		if err != nil {
			return nil, err
		}
		consumers := stream.ListConsumers(ctx)
		var pending uint64
		for c := range consumers.Info() {
			if config.Name == topic {
				pending += c.NumPending + uint64(c.NumAckPending)
			}
		}
		switch {
		case consumers.Err() != nil:
			return nil, consumers.Err()
		case pending > 0:
			return nil, fmt.Errorf("the consumers of stream %s still have %d messages pending", topic, pending)
		case config.Retention == jetstream.LimitsPolicy:
			continue
		}
		err = readStream(ctx, stream, func(m *jetstream.RawStreamMsg) {
			id, position := identify(topic, m)
			found = append(found, systems.Leftover{ID: id, Position: position, Place: "stream " + config.Name})
		})
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

// identify returns the ID and position of a stored message of the workload.
func identify(topic string, m *jetstream.RawStreamMsg) (id, position string) {
	return stored.ID(topic, m.Data), positionIn(m.Header, m.Sequence)
}

// readStream passes every message that a stream stores to the callback, in order. It uses no
// consumer, so it changes nothing.
func readStream(ctx context.Context, stream jetstream.Stream, each func(*jetstream.RawStreamMsg)) error {
	state := stream.CachedInfo().State
	for from := max(1, state.FirstSeq); from <= state.LastSeq; from += readAtOnce {
		batch := make([]*jetstream.RawStreamMsg, min(readAtOnce, state.LastSeq-from+1))
		var all errgroup.Group
		for i := range batch {
			all.Go(func() (err error) {
				if batch[i], err = stream.GetMsg(ctx, from+uint64(i)); errors.Is(err, jetstream.ErrMsgNotFound) {
					return nil
				}
				return err
			})
		}
		if err := all.Wait(); err != nil {
			return err
		}
		for _, m := range batch {
			if m != nil {
				each(m)
			}
		}
	}
	return nil
}
