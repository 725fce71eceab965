package pestle

import (
	"context"

	"pestle/internal/brokerapi"
	"pestle/systems"
	"pestle/systems/internal/web"
)

// StoredMessages implements systems.Storing.
func (System) StoredMessages(ctx context.Context, n systems.Node) (messages int64, err error) {
	s, err := web.Client(n).Stats(ctx, brokerapi.StatsQuery{})
	if err != nil {
		return 0, err
	}
	for _, t := range s.Topics {
		messages += t.Depth
		for _, c := range t.Channels {
			messages += c.Unfinished()
		}
	}
	return messages, nil
}
