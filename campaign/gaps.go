package campaign

import (
	"slices"

	"pestle/checker"
	"pestle/scenarios"
)

// Gap describes evidence that a property needs in order to pass, and that a plan is
// unlikely to produce.
type Gap struct {
	Property string
	Why      string // why the evidence will be missing, as a clause
	Add      string // YAML line to add to the scenario to get the evidence
}

// Gaps predicts which required properties of a plan are likely to be inconclusive.
func Gaps(plan scenarios.Plan, world string) (gaps []Gap) {
	c := Config(plan, world)
	needs := func(add, why string, slugs ...string) {
		for _, slug := range slugs {
			if _, unpromised := c.Unpromised[slug]; slices.Contains(c.Required, slug) && !unpromised {
				gaps = append(gaps, Gap{slug, why, add})
			}
		}
	}
	if len(plan.Faults) == 0 && plan.Standard == nil {
		slugs := []string{checker.MessageOrdering, checker.NoDataLoss, checker.ProducerProgress, checker.ConsumerProgress}
		if t := plan.Target.Settings["transactions"]; t != "" && t != "no" { // aborted transactions put messages at risk
			slugs = slices.Delete(slugs, 1, 2)
		}
		needs(someFaults(plan.Target), "the plan has no faults, and this property needs evidence from a period with faults", slugs...)
		return gaps
	}
	alone := func(s checker.Stream) bool { return len(s.Consumers) == 1 }
	if c.Order != checker.OrderNone && !slices.ContainsFunc(c.Streams, alone) {
		needs("workload.channels: [{name: ordered, consumers: 1}]", "every channel has several consumers, and order can be checked only on a channel with one consumer", checker.MessageOrdering)
	}
	return gaps
}

// someFaults returns a YAML line to suggest for the scenario, with faults that the system
// under test supports.
func someFaults(t scenarios.Target) string {
	const byProxy = "faults: [{kind: silence, target: broker, times: 3, for: 1500ms}]"
	switch {
	case t.Address != "":
		return byProxy + ", and list the broker under target.running instead of target.address"
	case t.Existing(): // the user may have given no command to kill a broker of an already running cluster
		return byProxy
	}
	return "faults: [{kind: kill, target: broker, times: 3, for: 500ms}]"
}
