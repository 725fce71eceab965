package kafka

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
)

var _ systems.Maintainer = (*System)(nil)

// Chores implements systems.Maintainer. Kafka refuses to trim a compacted topic.
func (s *System) Chores() []string {
	if s.Compacts() {
		return []string{systems.ChoreUpdate, systems.ChoreDelete}
	}
	return []string{systems.ChoreUpdate, systems.ChoreTrim, systems.ChoreDelete}
}

// Maintain implements systems.Maintainer.
func (s *System) Maintain(ctx context.Context, n systems.Node, c systems.Chore) error {
	switch c.Kind {
	case systems.ChoreTrim:
		return s.deleteRecordsBefore(ctx, n, c.Topic, c.Position)
	case systems.ChoreDelete:
		return s.DeleteTopic(ctx, n, c.Topic)
	}
	// Without the delay of a minute, the files of a trim are removed within the trial.
	return setTopicConfig(ctx, s.direct(), n.TCP, c.Topic, "file.delete.delay.ms", 0)
}

// deleteRecordsBefore moves the start of a position's partition to that position.
func (s *System) deleteRecordsBefore(ctx context.Context, n systems.Node, topic, position string) error {
	var start kmsg.DeleteRecordsRequestTopicPartition
	if _, err := fmt.Sscanf(position, "%d/%d", &start.Partition, &start.Offset); err != nil {
		return fmt.Errorf("the producer was told the position %q: %w", position, err)
	}
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.TimeoutMillis = adminTimeoutMillis
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{start}}}
	response, err := ask[*kmsg.DeleteRecordsResponse](ctx, s.direct(), n.TCP, 1, request)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			err = errors.Join(err, errorOf(p.ErrorCode, nil))
		}
	}
	return err
}
