package shrink

import (
	"context"
	"slices"
	"testing"

	"pestle/checker"
	"pestle/scenarios"
)

func TestSideTopicsAreNarrowed(t *testing.T) {
	s, err := scenarios.Load("targets/nats-safe", []string{"workload.topics=20", "workload.topics_with=operation=scale|trim"})
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	scaled := func(p scenarios.Plan) []scenarios.SideTopic {
		return slices.DeleteFunc(slices.Clone(p.Workload.Topics), func(t scenarios.SideTopic) bool { return !slices.Contains(t.Operations, "scale") })
	}
	// failsWith fails the topics that are scaled, if there are at least so many.
	failsWith := func(least int) func(scenarios.Plan, uint64) checker.Verdict {
		return func(p scenarios.Plan, _ uint64) checker.Verdict {
			property := checker.Property{Slug: checker.EachTopic, Required: true, Status: checker.Fail}
			for _, topic := range scaled(p) {
				property.Violations = append(property.Violations, checker.Violation{Code: "topic-message-lost", Topic: topic.Name, Shared: "operation=scale"})
			}
			if len(property.Violations) < least {
				return failing()
			}
			return checker.Verdict{Status: checker.Fail, Properties: []checker.Property{property}}
		}
	}
	for name, c := range map[string]struct {
		verdict            func(scenarios.Plan, uint64) checker.Verdict
		topics, operations int
	}{
		"one topic fails alone":         {failsWith(1), 1, 1},
		"it takes several":              {failsWith(2), len(scaled(plan)), 0},
		"the failure is the workload's": {func(scenarios.Plan, uint64) checker.Verdict { return failing(wanted) }, 0, 0},
	} {
		r, err := searched(t, &fake{}, func(o *Options) {
			o.Plan, o.World, o.Coarse = plan, "", true
			o.Oracle = func(_ context.Context, p scenarios.Plan, noise uint64) (Trial, error) {
				return Trial{Verdict: c.verdict(p, noise)}, nil
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		left := r.Plan.Workload.Topics
		if len(left) != c.topics {
			t.Errorf("%s: %d topics are left, want %d", name, len(left), c.topics)
		}
		if len(left) == 1 && len(left[0].Operations) != c.operations {
			t.Errorf("%s: the topic has the operations %v", name, left[0].Operations)
		}
	}
}
