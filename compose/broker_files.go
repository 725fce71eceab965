package compose

import (
	"context"
	"slices"

	"pestle/compose/internal/stack"
	"pestle/internal/ownerfile"
	"pestle/scenarios"
	"pestle/systems/target"
)

// BrokerFiles returns the Compose files of a plan's project, and the small files that it gives to its brokers
// and its jobs. It needs no engine.
func BrokerFiles(ctx context.Context, plan scenarios.Plan) ([]ownerfile.File, error) {
	dir := plan.Compose.Dir
	files := ownerfile.Read(dir, slices.Concat(plan.Compose.Files, plan.Compose.EnvFiles)...)
	p, err := stack.ProjectOf(ctx, plan)
	if err != nil {
		return files, err
	}
	for _, c := range p.Containers(ctx) {
		isBroker := slices.ContainsFunc(plan.Target.Running, func(n target.Node) bool { return n.Service == c.Service })
		if !isBroker && !c.Job && !p.SetsUp(p.Services[c.Service]) {
			continue
		}
		for _, f := range c.Files() {
			file := ownerfile.File{Name: ownerfile.NameOf(dir, f.Source), Text: f.Text}
			if f.Source != "" && !slices.Contains(files, file) {
				files = append(files, file)
			}
		}
	}
	return files, nil
}
