package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
)

var _ systems.TopicAdmin = (*System)(nil)

// sidePartitions is the number of partitions of a side topic. With three, each broker of a
// cluster leads one.
const sidePartitions = 3

// CollidingNames implements systems.TopicAdmin. Kafka's metric names do not distinguish a
// dot from an underscore, so it refuses a topic while its twin exists.
func (*System) CollidingNames(base string) (a, b string) { return base + ".x", base + "_x" }

// CreateTopic implements systems.TopicAdmin.
func (s *System) CreateTopic(ctx context.Context, n systems.Node, topic string) error {
	// Reading first keeps the request from a paused broker, which could carry it out long
	// after the harness has moved on.
	m, err := describe(ctx, s.direct(), n.TCP)
	if err == nil {
		err = s.unregisterRemoved(ctx, n)
	}
	if err != nil {
		return err
	}
	err = s.requestTopic(ctx, n, topic, false)
	switch {
	case err == nil, errors.Is(err, kerr.TopicAlreadyExists):
		return nil
	case errors.Is(err, kerr.InvalidTopicException) && s.hasTwin(m, topic):
		return fmt.Errorf("%w: %w", systems.ErrRefused, err)
	}
	return err
}

// hasTwin reports whether another topic exists whose name collides with this one.
func (s *System) hasTwin(m metadata, topic string) bool {
	return slices.ContainsFunc(m.names(false), func(name string) bool {
		t, _ := m.topic(name)
		return name != topic && strings.ReplaceAll(name, ".", "_") == strings.ReplaceAll(topic, ".", "_") && !s.wasDeleted(t)
	})
}

// requestTopic asks the controller to create a side topic, or only whether it could.
func (s *System) requestTopic(ctx context.Context, n systems.Node, topic string, validateOnly bool) error {
	copies := s.Copies()
	if s.cluster != nil {
		copies = min(copies, len(s.cluster.Members()))
	}
	return s.requestTopicWith(ctx, n, sideTopic(topic, copies, nil), validateOnly)
}

// sideTopic describes a topic that retains its messages, with some changes to its configuration.
func sideTopic(name string, copies int, changes map[string]string) kmsg.CreateTopicsRequestTopic {
	configs := map[string]string{
		"min.insync.replicas": strconv.Itoa(majority(copies)), "cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1",
	}
	maps.Copy(configs, changes)
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: sidePartitions, ReplicationFactor: int16(copies)}
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: kmsg.StringPtr(configs[key])})
	}
	return topic
}

func (s *System) requestTopicWith(ctx context.Context, n systems.Node, topic kmsg.CreateTopicsRequestTopic, validateOnly bool) error {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.TimeoutMillis, request.ValidateOnly = adminTimeoutMillis, validateOnly
	request.Topics = []kmsg.CreateTopicsRequestTopic{topic}
	response, err := ask[*kmsg.CreateTopicsResponse](ctx, s.direct(), n.TCP, 7, request)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		err = errors.Join(err, errorOf(t.ErrorCode, t.ErrorMessage))
	}
	return err
}

// DeleteTopic implements systems.TopicAdmin. It deletes by topic ID, so that a delayed
// request cannot delete a later topic of the same name.
func (s *System) DeleteTopic(ctx context.Context, n systems.Node, topic string) error {
	m, err := describe(ctx, s.direct(), n.TCP)
	if err != nil {
		return err
	}
	if t, exists := m.topic(topic); exists {
		request := kmsg.NewPtrDeleteTopicsRequest()
		request.TimeoutMillis, request.Topics = adminTimeoutMillis, []kmsg.DeleteTopicsRequestTopic{{TopicID: t.TopicID}}
		response, err := ask[*kmsg.DeleteTopicsResponse](ctx, s.direct(), n.TCP, 6, request)
		if err != nil {
			return err
		}
		for _, result := range response.Topics {
			if err := errorOf(result.ErrorCode, result.ErrorMessage, kerr.UnknownTopicID); err != nil {
				return err
			}
		}
		if _, repeated := s.deleted.Swap(t.TopicID, true); !repeated && !slices.ContainsFunc(response.Topics, func(r kmsg.DeleteTopicsResponseTopic) bool { return r.ErrorCode != 0 }) {
			return nil
		}
	}
	// The broker's view may be out of date. Only the controller knows that the name is free.
	switch err := s.requestTopic(ctx, n, topic, true); {
	case errors.Is(err, kerr.TopicAlreadyExists):
		return fmt.Errorf("the controller has the topic, but %s does not know it yet", n.Name)
	case errors.Is(err, kerr.InvalidTopicException): // the name collides with that of another topic
		return nil
	default:
		return err
	}
}

// wasDeleted reports whether the controller has confirmed the deletion of this topic.
func (s *System) wasDeleted(t kmsg.MetadataResponseTopic) bool {
	_, deleted := s.deleted.Load(t.TopicID)
	return deleted
}

// ListTopics implements systems.TopicAdmin.
func (s *System) ListTopics(ctx context.Context, n systems.Node) ([]string, error) {
	m, err := describe(ctx, s.direct(), n.TCP)
	if err != nil {
		return nil, err
	}
	return m.names(false), nil
}
