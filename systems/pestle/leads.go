package pestle

import (
	"context"

	"pestle/systems"
	"pestle/systems/internal/web"
)

// Leads implements systems.Relaying.
func (System) Leads(ctx context.Context, n systems.Node, topic string) (list []systems.Leadership) {
	type placement struct {
		Group uint32 `json:"group"`
	}
	var stats struct {
		Groups []struct {
			placement
			Role string `json:"role"`
			Term uint64 `json:"term"`
		} `json:"groups"`
		Topics []struct {
			placement
			Partitions []placement `json:"partitions"` // only if there are several
		} `json:"topics"`
	}
	query := map[string]string{"format": "json", "topic": topic, "include_clients": "false", "include_mem": "false"}
	if web.Get(ctx, n, "/stats", query, &stats) != nil {
		return nil
	}
	holds := map[placement]bool{}
	for _, t := range stats.Topics {
		for _, p := range append(t.Partitions, t.placement) {
			holds[p] = true
		}
	}
	for _, g := range stats.Groups {
		if holds[g.placement] && g.Role == "leader" {
			list = append(list, systems.Leadership{Group: g.Group, Term: g.Term})
		}
	}
	return list
}
