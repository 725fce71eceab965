package nsq

import (
	"context"

	"pestle/systems"
)

var _ systems.Maintainer = System{}

// Chores implements systems.Maintainer.
func (System) Chores() []string {
	return []string{systems.ChoreUpdate, systems.ChorePurge, systems.ChoreDelete}
}

// Maintain implements systems.Maintainer.
func (s System) Maintain(ctx context.Context, n systems.Node, c systems.Chore) error {
	switch c.Kind {
	case systems.ChorePurge:
		return s.Operate(ctx, n, "empty", c.Topic, c.Channel)
	case systems.ChoreDelete:
		return s.Operate(ctx, n, "delete", c.Topic, "")
	}
	// The only setting is the pause. It goes to a topic of its own, because a fault may leave it on.
	other := c.Topic + "-paused"
	if err := s.Create(ctx, n, other, ""); err != nil {
		return err
	}
	return s.Operate(ctx, n, "pause", other, "")
}
