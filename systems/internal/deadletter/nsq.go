package deadletter

import (
	"context"
	"strings"

	"pestle/systems"
	"pestle/systems/internal/web"
)

// Backlog says where the messages of an NSQ topic wait.
type Backlog struct {
	Channel  string // the fullest durable channel, or "" if there is none
	Messages int
}

// UnattendedTopics returns the durable topics without a consumer on a node that has NSQ's HTTP API.
func UnattendedTopics(ctx context.Context, n systems.Node) (map[string]Backlog, error) {
	const ephemeral = "#ephemeral"
	var stats struct {
		Topics []struct {
			Name     string `json:"topic_name"`
			Depth    int
			Channels []struct {
				Name     string `json:"channel_name"`
				Depth    int
				InFlight int `json:"in_flight_count"`
				Deferred int `json:"deferred_count"`
				Clients  []struct {
					ID string `json:"client_id"`
				}
			}
		}
	}
	err := web.GetPatiently(ctx, n, "/stats", map[string]string{"format": "json", "include_mem": "false"}, &stats)
	topics := map[string]Backlog{}
	for _, t := range stats.Topics {
		backlog := Backlog{Messages: t.Depth}
		attended := false
		for _, c := range t.Channels {
			for _, client := range c.Clients {
				attended = attended || client.ID != Reader
			}
			attended = attended || c.Deferred > 0
			if held := t.Depth + c.Depth + c.InFlight; held >= backlog.Messages && !strings.HasSuffix(c.Name, ephemeral) {
				backlog = Backlog{Channel: c.Name, Messages: held}
			}
		}
		if !attended && !strings.HasSuffix(t.Name, ephemeral) {
			topics[t.Name] = backlog
		}
	}
	return topics, err
}

// Reader names the client, and if need be the channel, with which the harness reads dead letters.
const Reader = "pestle-dead-letters"
