package nsq

import (
	"context"

	"pestle/systems"
	"pestle/systems/internal/web"
)

// Stats is the part of /stats that a run is led by: NSQ's keys, and those that
// Pestle's cluster has beside them.
type Stats struct {
	Quarantine string `json:"quarantine"` // why the node takes part in nothing; "": it does
	Groups     []struct {
		Group   uint32 `json:"group"` // 0: the metadata
		Role    string `json:"role"`
		Term    uint64 `json:"term"`
		Applied uint64 `json:"applied"`
	} `json:"groups"`
	Topics []struct {
		Name     string `json:"topic_name"`
		Group    uint32 `json:"group"` // that holds its messages
		Leads    bool   `json:"leads"` // this node leads that group
		Depth    int64  `json:"depth"`
		Channels []struct {
			Name     string `json:"channel_name"`
			Depth    int64  `json:"depth"`
			InFlight int64  `json:"in_flight_count"`
			Deferred int64  `json:"deferred_count"`
		} `json:"channels"`
	} `json:"topics"`
}

// Statistics returns what a node says of a topic.
func Statistics(ctx context.Context, n systems.Node, topic string) (s Stats, err error) {
	err = web.Get(ctx, n, "/stats", map[string]string{
		"format": "json", "topic": topic, "include_clients": "false", "include_mem": "false",
	}, &s)
	return s, err
}

// Left returns how many messages each channel of a topic still holds: waiting, in
// the topic or the channel, in flight or deferred.
func (s *Stats) Left(topic string) map[string]int64 {
	left := map[string]int64{}
	for _, t := range s.Topics {
		if t.Name != topic {
			continue
		}
		for _, c := range t.Channels {
			left[c.Name] = t.Depth + c.Depth + c.InFlight + c.Deferred
		}
	}
	return left
}
