package pestle

import (
	"context"
	"slices"

	"pestle/internal/brokerapi"
	"pestle/systems"
	"pestle/systems/internal/web"
)

// Leads implements systems.Relaying.
func (System) Leads(ctx context.Context, n systems.Node, topic string) (list []systems.Leadership) {
	stats, err := web.Client(n).Stats(ctx, brokerapi.StatsQuery{Topic: topic})
	if err != nil {
		return nil
	}
	t, found := stats.Topic(topic)
	for _, g := range stats.Groups {
		holds := slices.ContainsFunc(t.AllPartitions(), func(p brokerapi.Partition) bool { return p.Group == g.Group })
		if found && holds && g.Role == brokerapi.RoleLeader {
			list = append(list, systems.Leadership{Group: g.Group, Term: g.Term})
		}
	}
	return list
}
