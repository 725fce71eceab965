package nats

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
)

var (
	_ systems.Maintainer     = System{}
	_ systems.LeaseShortener = System{}
)

// ShortestLease implements systems.LeaseShortener.
func (System) ShortestLease() time.Duration { return 50 * time.Millisecond }

// Chores implements systems.Maintainer. With a source, the positions are those of another stream.
func (s System) Chores() []string {
	if s.sourced() {
		return []string{systems.ChoreUpdate}
	}
	return []string{systems.ChoreUpdate, systems.ChoreErase, systems.ChoreTrim, systems.ChorePurge, systems.ChoreDelete}
}

// Maintain implements systems.Maintainer.
func (System) Maintain(ctx context.Context, n systems.Node, c systems.Chore) error {
	sequence, _ := strconv.ParseUint(strings.TrimPrefix(c.Position, "0/"), 10, 64) // 0 if the chore has no position
	return withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) error {
		stream, err := js.Stream(ctx, c.Topic)
		if err != nil {
			return err
		}
		switch c.Kind {
		case systems.ChoreErase:
			return stream.SecureDeleteMsg(ctx, sequence)
		case systems.ChoreTrim:
			return stream.Purge(ctx, jetstream.WithPurgeSequence(sequence))
		case systems.ChorePurge:
			return stream.Purge(ctx)
		case systems.ChoreDelete:
			return js.DeleteStream(ctx, c.Topic)
		}
		config := stream.CachedInfo().Config
		config.Description = "updated by Pestle"
		_, err = js.UpdateStream(ctx, config) // the channel is updated by its first consumer, which sets its lease
		return err
	})
}
