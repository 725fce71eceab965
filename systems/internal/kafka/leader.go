package kafka

import (
	"context"
	"slices"

	"pestle/systems"
)

var _ systems.LeaderMover = (*System)(nil)

// MoveLeader implements systems.LeaderMover. It makes the broker the preferred leader of each partition
// that has a replica there. The groups keep their coordinators.
func (s *System) MoveLeader(ctx context.Context, to systems.Node, topic string, _ []string) error {
	m, err := describe(ctx, s.direct(), to.TCP)
	if err != nil {
		return err
	}
	id := s.idOf(m, to)
	goal, err := place(m, []string{topic}, func(_ int, replicas []int32) []int32 {
		if !slices.Contains(replicas, id) {
			return replicas
		}
		return append([]int32{id}, without(replicas, id)...)
	})
	if err != nil {
		return err
	}
	err = goal.reassign(ctx, s.direct(), to.TCP)
	if err != nil {
		return err
	}
	return electPreferred(ctx, s.direct(), to.TCP, m, goal.topics())
}
