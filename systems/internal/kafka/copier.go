package kafka

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"pestle/internal/wait"
	"pestle/systems"
	"pestle/workload"
)

var _ systems.Copier = (*System)(nil)

const (
	// copyPause is how long the copier keeps a transaction open after it has written to it, so
	// that most faults meet an open transaction.
	copyPause = 200 * time.Millisecond

	maxBatchBytes = 8 << 20 // fits the workload's largest batch (5 MiB) plus headers
)

// Copy implements systems.Copier. Each transaction writes the copies and commits the offsets of
// their originals. Every tenth one is aborted, so that its messages are read again.
func (s *System) Copy(ctx context.Context, config workload.ClientConfig, output string) error {
	group := groupOf(config.Topic, config.Channel)
	options := append(s.through(config.Brokers).clientOptions(config.Name),
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(config.Topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.KeepControlRecords(), // so that the group's offsets pass the markers, and its backlog reaches 0
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.SessionTimeout(externalSessionTimeout), kgo.RebalanceTimeout(externalSessionTimeout), kgo.HeartbeatInterval(heartbeatEvery),
		kgo.TransactionalID(group+"."+config.Name), kgo.TransactionTimeout(transactionTimeout), kgo.ProduceRequestTimeout(requestTimeout),
		kgo.DefaultProduceTopic(output), kgo.ProducerBatchMaxBytes(maxBatchBytes), kgo.ProducerBatchCompression(codecs[s.Settings["compression"]].franzGo))
	if s.Settings["group_protocol"] == consumerProtocol {
		options = append(options, kgo.ServerSideBalancer())
	}
	for ctx.Err() == nil {
		closing, abandon := context.WithCancel(context.WithoutCancel(ctx))
		session, err := kgo.NewGroupTransactSession(append(options, kgo.WithContext(closing))...)
		if err != nil {
			abandon()
			return fmt.Errorf("create the copier's client: %w", err)
		}
		if err := copyAll(ctx, session); ctx.Err() == nil {
			slog.Warn("the copier starts again from its committed offsets", "error", err)
		}
		time.AfterFunc(requestTimeout, abandon)
		session.Close()
		wait.Sleep(ctx, joinPause)
	}
	return nil
}

// copyAll copies messages until the first error.
func copyAll(ctx context.Context, session *kgo.GroupTransactSession) error {
	if _, _, err := session.Client().ProducerID(ctx); err != nil { // aborts what a killed instance left open
		return err
	}
	for n := 1; ; n++ {
		fetches := session.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		if err := copyOnce(ctx, session, fetches.Records(), n%abortEvery != 0); err != nil {
			return err
		}
	}
}

// copyOnce copies records in one transaction, and commits or aborts it.
func copyOnce(ctx context.Context, session *kgo.GroupTransactSession, records []*kgo.Record, commit bool) error {
	ctx, cancel := context.WithTimeout(ctx, transactionTimeout)
	defer cancel()
	if err := session.Begin(); err != nil {
		return err
	}
	results := make(chan error, len(records))
	for _, r := range records {
		if r.Attrs.IsControl() {
			results <- nil
			continue
		}
		session.Produce(ctx, &kgo.Record{Key: r.Key, Value: r.Value, Headers: r.Headers}, func(_ *kgo.Record, err error) { results <- err })
	}
	for range records {
		select {
		case err := <-results:
			if err != nil {
				return err
			}
		case <-ctx.Done(): // the client would retry a write with an unknown outcome forever
			return ctx.Err()
		}
	}
	if !wait.Sleep(ctx, copyPause) {
		return ctx.Err()
	}
	_, err := session.End(ctx, kgo.TransactionEndTry(commit))
	return err
}
