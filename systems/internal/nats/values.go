package nats

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
)

// This file implements systems.ValueStore with a key-value bucket. A position is a revision.

var _ systems.ValueStore = System{}

// maxPlacements is how many consumers one read creates in search of one on the right server.
const maxPlacements = 12

func bucketStream(store string) string { return "KV_" + store }

func keySubject(store, key string) string { return "$KV." + store + "." + key }

// CreateStore implements systems.ValueStore.
func (s System) CreateStore(ctx context.Context, n systems.Node, store string) error {
	js, err := dial(n)
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	like := s.plainStream(store)
	compressed := like.Compression != jetstream.NoCompression
	_, err = js.CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: store, Replicas: like.Replicas, Storage: like.Storage, Compression: compressed})
	if errors.Is(err, jetstream.ErrBucketExists) {
		return nil
	}
	return err
}

// WritesConditionally implements systems.ValueStore.
func (System) WritesConditionally() bool { return true }

// WriteValue implements systems.ValueStore. It publishes the messages of the key-value API itself,
// because that API does not return the revision of a deletion.
func (System) WriteValue(ctx context.Context, n systems.Node, store string, w systems.ValueWrite) (int64, error) {
	js, err := dial(n)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", systems.ErrRefused, err)
	}
	defer js.Conn().Close()
	m, options := nats.NewMsg(keySubject(store, w.Key)), []jetstream.PublishOpt{jetstream.WithRetryAttempts(0)}
	if m.Data = w.Value; w.Value == nil {
		m.Header.Set("KV-Operation", "DEL")
	}
	if w.IfAt > 0 {
		options = append(options, jetstream.WithExpectLastSequencePerSubject(uint64(w.IfAt)))
	}
	ack, err := js.PublishMsg(ctx, m, options...)
	switch {
	case errors.Is(err, jetstream.ErrNoStreamResponse), hasCode(err, jetstream.JSErrCodeStreamWrongLastSequence):
		return 0, fmt.Errorf("%w: %w", systems.ErrRefused, err)
	case err != nil:
		return 0, err
	}
	return int64(ack.Sequence), nil
}

// StoreReplicas implements systems.ValueStore.
func (s System) StoreReplicas(ctx context.Context, members []systems.Node, store string) ([]systems.Node, error) {
	stream, led := s.status(ctx, members).stream(bucketStream(store))
	if !led {
		return nil, fmt.Errorf("bucket %s has no leader", store)
	}
	return slices.DeleteFunc(slices.Clone(members), func(n systems.Node) bool { return !stream.Group.has(n.Name) }), nil
}

// ReadValues implements systems.ValueStore. A direct get does not say which server answered, so
// it reads as a watcher does, through a consumer. NATS places that on a random replica.
func (s System) ReadValues(ctx context.Context, n systems.Node, store string) (map[string]systems.StoredValue, error) {
	js, err := dial(n)
	if err != nil {
		return nil, err
	}
	defer js.Conn().Close()
	ctx, cancel := context.WithTimeout(ctx, 2*requestTimeout)
	defer cancel()
	var created []string
	defer func() { // a server fails its health check while a consumer expires, and its replicas would not be compared
		for _, name := range created {
			_ = js.DeleteConsumer(ctx, bucketStream(store), name) // otherwise it does expire
		}
	}()
	for range maxPlacements {
		consumer, err := createWatcher(ctx, js, store)
		if err != nil {
			return nil, err
		}
		created = append(created, consumer.CachedInfo().Name)
		if on := consumer.CachedInfo().Cluster; s.Size() == 1 || on != nil && on.Leader == n.Name {
			return readBucket(ctx, consumer, store)
		}
	}
	return nil, fmt.Errorf("none of %d consumers of bucket %s was placed on %s", maxPlacements, store, n.Name)
}

// createWatcher creates a consumer of each key's last record. NATS removes it when it is idle.
func createWatcher(ctx context.Context, js jetstream.JetStream, store string) (jetstream.Consumer, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // there is no answer if NATS picks a broken replica
	defer cancel()
	return js.CreateOrUpdateConsumer(ctx, bucketStream(store), jetstream.ConsumerConfig{
		FilterSubject: keySubject(store, ">"), DeliverPolicy: jetstream.DeliverLastPerSubjectPolicy, AckPolicy: jetstream.AckNonePolicy,
		Replicas: 1, MemoryStorage: true, InactiveThreshold: requestTimeout,
	})
}

// readBucket reads until the consumer has nothing pending. It fails if a delivery went missing.
func readBucket(ctx context.Context, from jetstream.Consumer, store string) (map[string]systems.StoredValue, error) {
	found := map[string]systems.StoredValue{}
	for received := uint64(0); ; {
		batch, err := from.Fetch(1000, jetstream.FetchMaxWait(fetchWait))
		if err != nil {
			return nil, err
		}
		for m := range batch.Messages() {
			about, err := m.Metadata()
			if err != nil {
				return nil, err
			}
			received++
			found[strings.TrimPrefix(m.Subject(), keySubject(store, ""))] = systems.StoredValue{Value: m.Data(), Position: int64(about.Sequence.Stream)}
		}
		switch info, err := from.Info(ctx); {
		case err != nil:
			return nil, err
		case info.Delivered.Consumer != received:
			return nil, fmt.Errorf("%d of %d records of bucket %s arrived", received, info.Delivered.Consumer, store)
		case info.NumPending == 0:
			return found, nil
		}
	}
}
