package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
	"pestle/systems/target"
)

var _ systems.Reconfigurable = (*System)(nil)

// changeKey is the key under which System.requested holds the placement that a change of
// the brokers leads to.
type changeKey struct {
	kind       target.Change
	old, added int
}

func keyOf(c systems.Change) changeKey { return changeKey{c.Kind, c.Node.Number, c.New.Number} }

// RequestChange implements systems.Reconfigurable. A new broker has registered by itself,
// but Kafka gives it no replicas, so adding one moves a share of the replicas to it.
// Removing one moves all its replicas away.
func (s *System) RequestChange(ctx context.Context, n systems.Node, c systems.Change) error {
	switch {
	case s.cluster == nil, c.Kind == target.DrainNode, c.Kind == target.UndrainNode:
		return fmt.Errorf("%w: %s", systems.ErrUnsupported, c.Kind)
	case c.Kind == target.Finalize:
		return s.finalize(ctx, n)
	}
	if err := s.checkQuorumSurvives(c); err != nil {
		return err
	}
	m, err := describe(ctx, s.direct(), n.TCP)
	if err != nil {
		return err
	}
	if _, exists := m.topic(offsetsTopic); !exists {
		return createOffsetsTopic(ctx, s.direct(), n)
	}
	goal, err := remembered(s, keyOf(c), func() (placement, error) { return s.placementAfter(m, c) })
	if err != nil {
		return err
	}
	return goal.request(ctx, s.direct(), n.TCP, m)
}

// offsetsTopic is the internal topic that holds the offsets of consumer groups.
const offsetsTopic = "__consumer_offsets"

// createOffsetsTopic makes a broker create the offsets topic, which a smaller cluster might
// be unable to do later. It returns an error in any case, because that takes a moment.
func createOffsetsTopic(ctx context.Context, by route, n systems.Node) error {
	request := kmsg.NewPtrFindCoordinatorRequest()
	request.CoordinatorKey = "pestle"
	_, err := ask[*kmsg.FindCoordinatorResponse](ctx, by, n.TCP, 3, request)
	return errors.Join(fmt.Errorf("the topic %s does not exist yet", offsetsTopic), err)
}

// placementAfter returns where the replicas of all topics belong after a change.
func (s *System) placementAfter(m metadata, c systems.Change) (placement, error) {
	brokers, err := s.idsOf(m, s.cluster.Members())
	if err != nil {
		return nil, err
	}
	old, added := int32(c.Node.Number), int32(c.New.Number)
	topics := slices.DeleteFunc(m.names(false), func(name string) bool {
		t, _ := m.topic(name)
		return s.wasDeleted(t)
	})
	return place(m, topics, func(partition int, replicas []int32) []int32 {
		i := slices.Index(replicas, old)
		switch {
		case c.Kind == target.RemoveNode, slices.Contains(replicas, added):
			return resized(partition, replicas, without(brokers, old), len(replicas))
		case c.Kind == target.AddNode && partition%2 == 0:
			replicas[partition/2%len(replicas)] = added
		case i >= 0:
			replicas[i] = added
		}
		return replicas
	})
}

// ChangeComplete implements systems.Reconfigurable. Once the replicas have moved, it
// changes the voters of a dynamic controller quorum.
func (s *System) ChangeComplete(ctx context.Context, _ []systems.Node, c systems.Change) bool {
	if c.Kind == target.Finalize {
		return s.finalized(ctx)
	}
	goal, requested := s.requested.Load(keyOf(c))
	if !requested {
		return false
	}
	staying := slices.DeleteFunc(slices.Clone(s.cluster.Members()), func(n systems.Node) bool { return n.Number == c.Node.Number })
	m, n, err := s.describeAny(ctx, staying)
	if err != nil || goal.(placement).reached(m) != nil || s.changeVoters(ctx, n, m, c) != nil {
		return false
	}
	if c.Kind != target.AddNode {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.registered = append(s.registered, int32(c.Node.Number))
	}
	return true
}

// Replace implements systems.System.
func (s *System) Replace(ctx context.Context, others []systems.Node, old, spare systems.Node) error {
	const pause = 200 * time.Millisecond
	if s.cluster == nil {
		return fmt.Errorf("replace %s: the members of the cluster are unknown", old.Name)
	}
	c := systems.Change{Kind: target.ReplaceNode, Node: old, New: spare}
	for turn, accepted := 0, false; ; turn++ {
		if !accepted {
			err := s.RequestChange(ctx, others[turn%len(others)], c)
			if errors.Is(err, systems.ErrUnsupported) {
				return fmt.Errorf("%w: %w", systems.ErrRefused, err)
			}
			accepted = err == nil
		}
		if accepted && s.ChangeComplete(ctx, others, c) {
			return nil
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// unregisterRemoved makes the controller forget the brokers that were removed. Otherwise it
// could give them new replicas, and their releases would limit the metadata version. This
// step comes late because a broker must have stopped first.
func (s *System) unregisterRemoved(ctx context.Context, n systems.Node) error {
	s.mu.Lock()
	ids := slices.Clone(s.registered)
	s.mu.Unlock()
	for _, id := range ids {
		request := kmsg.NewPtrUnregisterBrokerRequest()
		request.BrokerID = id
		response, err := ask[*kmsg.UnregisterBrokerResponse](ctx, s.direct(), n.TCP, 0, request)
		if err == nil {
			err = errorOf(response.ErrorCode, response.ErrorMessage, kerr.BrokerIDNotRegistered)
		}
		if err != nil {
			return fmt.Errorf("unregister broker %d: %w", id, err)
		}
		s.mu.Lock()
		s.registered = without(s.registered, id)
		s.mu.Unlock()
	}
	return nil
}
