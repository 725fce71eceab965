package shrink

import (
	"context"
	"slices"

	"pestle/scenarios"
)

// fewerTopics tries to keep only the side topic of the violation, and then only one of its
// operations. A bug that needs luck may show only among several such topics, so it falls back on
// those that failed alike. If the violation concerns no side topic, it tries to remove them all.
func (s *search) fewerTopics(ctx context.Context) {
	base := s.best
	if len(base.plan.Workload.Topics) == 0 {
		return
	}
	if !s.tryTopics(ctx, base.symptom.Violation.Topic) {
		s.tryTopics(ctx, base.topicsThatFailedAlike()...)
	}
	if topics := s.best.plan.Workload.Topics; len(topics) == 1 {
		for _, operation := range topics[0].Operations {
			s.edit(ctx, func(p *scenarios.Plan) { dropOperation(p, operation) })
		}
	}
}

func (s *search) tryTopics(ctx context.Context, names ...string) bool {
	p := s.best.plan.WithOnlyTopics(names...)
	isSmaller := len(p.Workload.Topics) < len(s.best.plan.Workload.Topics)
	return !isSmaller || s.try(ctx, p)
}

// topicsThatFailedAlike returns the side topics that are in one group with that of the symptom.
func (b best) topicsThatFailedAlike() (names []string) {
	like := b.symptom.Violation
	for _, p := range b.trial.Verdict.Properties {
		for _, v := range p.Violations {
			if v.Code == like.Code && v.Shared == like.Shared {
				names = append(names, v.Topic)
			}
		}
	}
	return names
}

// dropOperation takes a kind of operation from the plan's only side topic.
func dropOperation(p *scenarios.Plan, operation string) {
	t := p.Workload.Topics[0]
	t.Operations = slices.DeleteFunc(slices.Clone(t.Operations), func(own string) bool { return own == operation })
	p.Workload.Topics = []scenarios.SideTopic{t}
}
