package compose

import (
	"context"
	"slices"

	"pestle/compose/internal/stack"
	"pestle/scenarios"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// LossySettings returns the settings of a plan's Compose project that lose acknowledged data, each as
// sentences with a remedy. outages has the worst that happened to each service. It needs no engine.
func LossySettings(ctx context.Context, plan scenarios.Plan, outages map[string]target.Outage) ([]string, error) {
	p, err := stack.ProjectOf(ctx, plan)
	if err != nil {
		return nil, err
	}
	return remediesFor(catalog.Recognize(p.Containers(ctx)), outages), nil
}

func remediesFor(clusters []catalog.Cluster, outages map[string]target.Outage) (remedies []string) {
	for _, c := range clusters {
		worst := target.NoOutage
		for _, n := range c.Nodes {
			worst = max(worst, outages[n.Service])
		}
		for _, loss := range c.Losses {
			if loss.After <= worst && !slices.Contains(remedies, loss.Remedy) {
				remedies = append(remedies, loss.Remedy)
			}
		}
	}
	return remedies
}
