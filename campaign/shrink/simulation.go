package shrink

import (
	"context"
	"maps"
	"slices"

	"pestle/scenarios"
)

// simplifySimulation removes the epilogue's checks, thresholds and origins that the failure
// does not need, so that those which remain point to its cause.
func (s *search) simplifySimulation(ctx context.Context) {
	s.edit(ctx, func(p *scenarios.Plan) { p.Simulation.WrongStarts = false })
	s.simplifyOverload(ctx)
	s.edit(ctx, func(p *scenarios.Plan) { p.Simulation.FullDisks = nil })
	s.edit(ctx, func(p *scenarios.Plan) { p.Simulation.OneBroker = false })
	s.edit(ctx, func(p *scenarios.Plan) { p.Simulation.AimedRequests = false })
	s.edit(ctx, func(p *scenarios.Plan) { p.Simulation.ReadTime = 0 })
	s.edit(ctx, func(p *scenarios.Plan) { p.Simulation.DiskThroughput = 0 })
	s.edit(ctx, func(p *scenarios.Plan) { p.Simulation.Limits = false })
	s.edit(ctx, func(p *scenarios.Plan) { p.Simulation.LongWaits = 0 })
	for _, field := range []func(*scenarios.Plan) *map[string]int64{
		func(p *scenarios.Plan) *map[string]int64 { return &p.Simulation.Thresholds },
		func(p *scenarios.Plan) *map[string]int64 { return &p.Simulation.Origins },
	} {
		s.removeSettings(ctx, field, slices.Sorted(maps.Keys(*field(&s.best.plan))))
	}
}

// removeSettings removes the named settings from a map of the plan. If the failure needs
// some of them, it tries each half of the names.
func (s *search) removeSettings(ctx context.Context, field func(*scenarios.Plan) *map[string]int64, names []string) {
	remove := func(p *scenarios.Plan) {
		rest := maps.Clone(*field(p))
		if maps.DeleteFunc(rest, func(name string, _ int64) bool { return slices.Contains(names, name) }); len(rest) == 0 {
			rest = nil
		}
		*field(p) = rest
	}
	if len(names) == 0 || s.edit(ctx, remove) || len(names) == 1 {
		return
	}
	s.removeSettings(ctx, field, names[:len(names)/2])
	s.removeSettings(ctx, field, names[len(names)/2:])
}

// simplifyOverload removes the overload, or those parts of it that the failure does not need.
func (s *search) simplifyOverload(ctx context.Context) {
	if s.best.plan.Simulation.Overload == nil || s.edit(ctx, func(p *scenarios.Plan) { p.Simulation.Overload = nil }) {
		return
	}
	for _, simplify := range []func(*scenarios.Overload){
		func(o *scenarios.Overload) { o.Beside, o.DeadGroup = "", 0 },
		func(o *scenarios.Overload) { o.Loud = o.Loud[:min(1, len(o.Loud))] },
		func(o *scenarios.Overload) { o.Burst = 0 },
		func(o *scenarios.Overload) { o.AtFollowers = false },
		func(o *scenarios.Overload) { o.Modest = false },
	} {
		s.edit(ctx, func(p *scenarios.Plan) {
			simpler := *p.Simulation.Overload
			simplify(&simpler)
			p.Simulation.Overload = &simpler
		})
	}
}
