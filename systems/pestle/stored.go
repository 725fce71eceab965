package pestle

import (
	"context"

	"pestle/systems"
	"pestle/systems/internal/web"
	"pestle/systems/nsq"
)

// StoredMessages implements systems.Storing.
func (System) StoredMessages(ctx context.Context, n systems.Node) (messages int64, err error) {
	var s nsq.Stats
	if err := web.Get(ctx, n, "/stats", map[string]string{"format": "json", "include_clients": "false", "include_mem": "false"}, &s); err != nil {
		return 0, err
	}
	for _, t := range s.Topics {
		messages += t.Depth
		for _, c := range t.Channels {
			messages += c.Depth + c.InFlight + c.Deferred
		}
	}
	return messages, nil
}
