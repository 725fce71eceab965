package campaign

import (
	"slices"

	"pestle/checker"
	"pestle/internal/gap"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// LikelyGaps predicts which required properties of a plan will be inconclusive. Each gap has the
// name of a property, and its Switch is a YAML line to add to the scenario.
func LikelyGaps(plan scenarios.Plan, world string) (gaps []subject.Gap) {
	c := Config(plan, world)
	needs := func(add, why string, slugs ...string) {
		for _, slug := range slugs {
			if _, unpromised := c.Unpromised[slug]; slices.Contains(c.Required, slug) && !unpromised {
				gaps = append(gaps, gap.New(gap.Omitted, slug, why).WithSwitch(add))
			}
		}
	}
	if len(plan.Faults) == 0 && !plan.Demands().ChoosesFaults && plan.Files == nil {
		slugs := []string{checker.MessageOrdering, checker.NoDataLoss, checker.ProducerProgress, checker.ConsumerProgress}
		if t := plan.Target.Settings["transactions"]; t != "" && t != "no" { // aborted transactions put messages at risk
			slugs = slices.Delete(slugs, 1, 2)
		}
		needs(someFaults(plan), "The plan has no faults, and this property needs evidence from a period with faults.", slugs...)
		return gaps
	}
	alone := func(s checker.Stream) bool { return len(s.Consumers) == 1 }
	if c.Order != checker.OrderNone && !slices.ContainsFunc(c.Streams, alone) {
		needs("workload.channels: [{name: ordered, consumers: 1}]", "Every channel has several consumers, and order can be checked only on a channel with one consumer.", checker.MessageOrdering)
	}
	return gaps
}

// someFaults returns a YAML line to suggest for the scenario, with faults that the system
// under test supports.
func someFaults(plan scenarios.Plan) string {
	switch {
	case plan.Demands().IsUsers:
		return "faults: standard"
	}
	return "faults: hazards"
}
