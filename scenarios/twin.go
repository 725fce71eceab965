//det:ring0

package scenarios

import (
	"slices"
	"strings"

	"pestle/internal/form"
	"pestle/systems/target"
)

// TestsBroker reports whether a run judges its broker, and not an application of the user's.
func (p Plan) TestsBroker() bool { return testsBroker(p.Target, p.Workload) }

// NeedsTwin reports whether the run has yet to learn from the brokers what its topic is to be like.
func (p Plan) NeedsTwin() bool {
	return p.Target.ConfiguredByOwner() && p.TestsBroker() && p.Target.Twin == nil
}

// ChooseTwin returns the twin for the plan's seed. wanted is what the scenario and Pestle ask of the topic.
// If the scenario names one of the owner's topics, only that one counts.
func (p Plan) ChooseTwin(seen target.Observed, wanted target.Properties) target.Twin {
	isNamed := func(k target.TopicKind) bool {
		return slices.Contains(k.Topics, p.Target.ExistingTopic) || slices.Contains(k.Topics, p.Workload.Topic)
	}
	if i := slices.IndexFunc(seen.Topics, isNamed); i >= 0 {
		seen.Topics = seen.Topics[i : i+1]
	} else {
		seen.Topics = slices.DeleteFunc(slices.Clone(seen.Topics), isOfEarlierRun)
	}
	fixed := wanted.Only(func(x target.Property) bool { return x.Origin == target.FromScenario })
	return p.Target.FitTwin(p.Target.ChooseTwin(seen, fixed, p.Seed), func(t Target) string {
		p.Target = t
		return p.unsupported()
	})
}

// isOfEarlierRun reports whether Pestle has left a topic on an existing cluster; see Plan.Apart.
func isOfEarlierRun(k target.TopicKind) bool {
	return slices.ContainsFunc(k.Topics, func(name string) bool { return strings.Contains(name, topicMark) })
}

// withoutTwin returns the plan as its scenario and seed gave it.
func (p Plan) withoutTwin() Plan {
	p.Target.Twin = nil
	return p
}

// topicApartFromOwners returns the workload's topic. The usual default could be a topic of a project's own.
func topicApartFromOwners(v form.Values, w Workload) string {
	hasOwnersTopics := v.Has("compose.files") || v.Has("target.config")
	if hasOwnersTopics && !v.Has("workload.topic") && !w.demands().IsUsers {
		return "pestle-test"
	}
	return w.Topic
}
