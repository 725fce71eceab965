package kafka

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
	"pestle/systems/target"
)

var _ systems.Administrator = (*System)(nil)

// The names of Kafka's own actions, as package target declares them.
const (
	preferredElection = "preferred-election"
	addPartition      = "add-partition"
)

// actionID is the key under which System.requested holds the goal of an action.
type actionID int

// RequestAction implements systems.Administrator.
func (s *System) RequestAction(ctx context.Context, n systems.Node, a systems.Action) error {
	m, err := describe(ctx, s.direct(), n.TCP)
	if err != nil {
		return err
	}
	switch a.Name {
	case preferredElection:
		return electPreferred(ctx, s.direct(), n.TCP, m, append(m.names(true), a.Topic))
	case addPartition:
		return s.addPartition(ctx, n, m, a)
	case target.ActionReassign, target.ActionSetReplicas:
		goal, err := remembered(s, actionID(a.ID), func() (placement, error) { return s.placementFor(m, a) })
		if err != nil {
			return err
		}
		return goal.request(ctx, s.direct(), n.TCP, m)
	}
	return fmt.Errorf("%w: the action %s", systems.ErrUnsupported, a.Name)
}

// placementFor returns the goal of a reassignment or of a change of the replica count.
func (s *System) placementFor(m metadata, a systems.Action) (placement, error) {
	brokers, err := s.idsOf(m, a.Members)
	if err != nil {
		return nil, err
	}
	topics := []string{a.Topic}
	if a.Name == target.ActionSetReplicas {
		if a.Replicas > len(brokers) {
			return nil, fmt.Errorf("%w: %d replicas need as many brokers, but the cluster has %d", systems.ErrRefused, a.Replicas, len(brokers))
		}
		return place(m, topics, func(i int, replicas []int32) []int32 { return resized(i, replicas, brokers, a.Replicas) })
	}
	if a.Internal {
		if topics = m.names(true); len(topics) == 0 {
			return nil, fmt.Errorf("%w: the cluster has no internal topic before the first consumer joins", systems.ErrRefused)
		}
	}
	from := s.idOf(m, a.Node)
	return place(m, topics, func(i int, replicas []int32) []int32 { return movedOff(i, replicas, brokers, from) })
}

// addPartition adds one partition to the workload's topic. The producers keep to the
// original partitions, but the consumer groups share out the new one too.
func (s *System) addPartition(ctx context.Context, n systems.Node, m metadata, a systems.Action) error {
	count, err := remembered(s, actionID(a.ID), func() (int, error) {
		t, exists := m.topic(a.Topic)
		if !exists {
			return 0, fmt.Errorf("%s does not know the topic %s", n.Name, a.Topic)
		}
		return len(t.Partitions) + 1, nil
	})
	if err == nil {
		err = s.unregisterRemoved(ctx, n)
	}
	if err != nil {
		return err
	}
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.TimeoutMillis = adminTimeoutMillis
	request.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: a.Topic, Count: int32(count)}}
	response, err := ask[*kmsg.CreatePartitionsResponse](ctx, s.direct(), n.TCP, 3, request)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		// INVALID_PARTITIONS means that an earlier attempt has added the partition.
		if err := errorOf(t.ErrorCode, t.ErrorMessage, kerr.InvalidPartitions); err != nil {
			return fmt.Errorf("add a partition to %s: %w", a.Topic, err)
		}
	}
	return nil
}

// ActionPending implements systems.Administrator.
func (s *System) ActionPending(ctx context.Context, a systems.Action) string {
	if err := s.finishAction(ctx, a); err != nil {
		return err.Error()
	}
	return ""
}

// finishAction returns nil if an action has reached its goal. Once the replicas are in
// place, it takes the step that an operator would take next.
func (s *System) finishAction(ctx context.Context, a systems.Action) error {
	goal, hasGoal := s.requested.Load(actionID(a.ID))
	if !hasGoal { // an election is complete when it is answered
		return nil
	}
	m, n, err := s.describeAny(ctx, a.Members)
	if err != nil {
		return err
	}
	if a.Name == addPartition {
		t, _ := m.topic(a.Topic)
		if len(t.Partitions) < goal.(int) || slices.ContainsFunc(t.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader < 0 }) {
			return fmt.Errorf("%s does not have %d partitions with a leader", a.Topic, goal)
		}
		s.notePartitions(a.Topic, len(t.Partitions))
		return nil
	}
	p := goal.(placement)
	if err := p.reached(m); err != nil {
		return err
	}
	if a.Name == target.ActionSetReplicas {
		return setMinInSync(ctx, s.direct(), n.TCP, a.Topic, majority(a.Replicas))
	}
	return electPreferred(ctx, s.direct(), n.TCP, m, p.topics())
}
