package nsq

import (
	"context"

	"pestle/systems"
	"pestle/systems/internal/web"
)

// Stats is the part of the /stats response that the harness uses: NSQ's fields, plus the
// cluster fields that Pestle's broker adds.
type Stats struct {
	Quarantine string `json:"quarantine"` // why the node has stopped taking part in its cluster; "" if it has not
	Groups     []struct {
		Group   uint32 `json:"group"` // Raft group ID; 0 is the metadata group
		Role    string `json:"role"`
		Term    uint64 `json:"term"`
		Applied uint64 `json:"applied"`
	} `json:"groups"`
	Topics []struct {
		Name     string `json:"topic_name"`
		Group    uint32 `json:"group"` // Raft group that stores the topic's messages
		Leads    bool   `json:"leads"` // whether this node leads the topic's group
		Depth    int64  `json:"depth"`
		Channels []struct {
			Name     string `json:"channel_name"`
			Depth    int64  `json:"depth"`
			InFlight int64  `json:"in_flight_count"`
			Deferred int64  `json:"deferred_count"`
		} `json:"channels"`
	} `json:"topics"`
}

// Statistics fetches a node's /stats for one topic.
func Statistics(ctx context.Context, n systems.Node, topic string) (s Stats, err error) {
	err = web.Get(ctx, n, "/stats", map[string]string{
		"format": "json", "topic": topic, "include_clients": "false", "include_mem": "false",
	}, &s)
	return s, err
}

// Left returns the number of unfinished messages in each channel of a topic: those queued
// in the topic or the channel, in flight, or deferred.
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
