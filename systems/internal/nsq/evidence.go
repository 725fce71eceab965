package nsq

import (
	"context"
	"encoding/json"

	"pestle/systems"
	"pestle/systems/internal/web"
)

// LogPatterns implements systems.LogClassifier.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Serious:  []string{`\.bad\b`, `bad file`, `negative depth`, `positive depth`, `failed to decode message`, `invalid message read size`, `messages? (lost|dropped)`},
		Expected: []string{`LOOKUPD\(`, `messagePump error`, `failed to send response`, `failed to read (command|protocol version)`, `E_(FIN|REQ|TOUCH)_FAILED`, `client\(.*\) - .*(exiting|EOF)`},
	}
}

// Inspect implements systems.Inspector.
func (System) Inspect(ctx context.Context, n systems.Node, of systems.Inspection) (v systems.View, err error) {
	var raw json.RawMessage
	query := map[string]string{"format": "json", "include_mem": "false"}
	if !of.All {
		query["topic"] = of.Topic
	}
	if err := web.Get(ctx, n, "/stats", query, &raw); err != nil {
		return v, err
	}
	v.Keep("/stats", raw)
	var stats struct {
		Health string
		Topics []struct {
			Name     string `json:"topic_name"`
			Depth    int64
			Paused   bool
			Channels []struct {
				Name     string `json:"channel_name"`
				Depth    int64
				InFlight int64 `json:"in_flight_count"`
				Deferred int64 `json:"deferred_count"`
				Paused   bool
				Clients  []struct {
					Ready int64 `json:"ready_count"`
				}
			}
		}
	}
	if err := json.Unmarshal(raw, &stats); err != nil {
		return v, err
	}
	if stats.Health != "OK" && stats.Health != "" {
		v.Addf("health: %s", stats.Health)
	}
	if len(stats.Topics) == 0 {
		v.Addf("topic %s does not exist", of.Topic)
	}
	paused := map[bool]string{true: ", paused"}
	for _, t := range stats.Topics {
		v.Addf("topic %s: depth %d%s", t.Name, t.Depth, paused[t.Paused])
		for _, c := range t.Channels {
			var ready int64
			for _, client := range c.Clients {
				ready += client.Ready
			}
			v.Addf("channel %s: depth %d, in flight %d, deferred %d, clients %d, total RDY %d%s", c.Name, c.Depth, c.InFlight, c.Deferred, len(c.Clients), ready, paused[c.Paused])
		}
	}
	return v, nil
}
