package rabbitmq

import (
	"context"

	"github.com/rabbitmq/amqp091-go"

	"pestle/systems"
)

var _ systems.Maintainer = (*System)(nil)

// Chores implements systems.Maintainer.
func (*System) Chores() []string {
	return []string{systems.ChoreUpdate, systems.ChoreCompact, systems.ChorePurge, systems.ChoreDelete}
}

// Chores implements systems.Maintainer. A stream cannot be purged.
func (*Streams) Chores() []string { return []string{systems.ChoreUpdate, systems.ChoreCompact} }

// Maintain implements systems.Maintainer.
func (s *System) Maintain(ctx context.Context, n systems.Node, chore systems.Chore) error {
	switch chore.Kind {
	case systems.ChoreUpdate: // a limit that no run reaches
		policy := erlangBinary(`{"max-length-bytes":1000000000}`)
		return s.change(ctx, n, succeeds(`rabbit_policy:parse_set(<<"/">>, <<"limit">>, <<".*">>, `+policy+`, "0", <<"queues">>, <<"guest">>)`))
	case systems.ChoreCompact: // moves the Raft logs from the write-ahead logs into segments
		return s.change(ctx, n, "[ra_log_wal:force_roll_over(Wal) || Wal <- [ra_log_wal, ra_coordination_log_wal], is_pid(whereis(Wal))]")
	}
	queue := s.queueName(chore.Topic, chore.Channel)
	return s.withChannel(ctx, n, func(c *amqp091.Channel) error {
		if chore.Kind == systems.ChorePurge {
			_, err := c.QueuePurge(queue, false)
			return err
		}
		if _, err := c.QueueDelete(queue, false, false, false); err != nil {
			return err
		}
		return c.ExchangeDelete(chore.Topic, false, false)
	})
}
