package shrink

import (
	"context"
	"slices"

	"pestle/faults"
	"pestle/scenarios"
)

// This file has the steps that make a failing candidate with real processes smaller.

// reduce applies the steps until none succeeds, and reports whether any did.
func (s *realSearch) reduce(ctx context.Context) bool {
	before := len(s.accepted)
	s.step = "removing episodes and faults"
	s.fewerUnits(ctx)
	s.step = "simplifying what remains"
	for s.tryFirst(ctx, s.simplifications()...) {
		continue // the result has changed, so each simplification is in question again
	}
	return len(s.accepted) > before
}

// tryFirst accepts the first of some candidates that fails. While the result has failed in every run, a
// candidate that passes once is a worse test, and gets no further run. The time to measure the result is kept free.
func (s *realSearch) tryFirst(ctx context.Context, candidates ...*candidate) bool {
	attempts := s.Accept.Hits
	if s.smallest().isFlaky() {
		attempts = s.Accept.Runs
	}
	return s.race(ctx, attempts, func() bool { return s.hasTimeFor(s.parallel + reliableRuns - 1) }, candidates...)
}

// likeSmallest returns the candidate for p. A result that has a scenario file never gives it up.
func (s *realSearch) likeSmallest(p scenarios.Plan) *candidate {
	if s.smallest().file != nil {
		return s.asScenario(p)
	}
	return s.asPlan(p)
}

// fewerUnits removes halves of the units, then quarters, and finally single ones. The suspect goes last.
// One unit always stays, because a run without a fault cannot pass most properties.
func (s *realSearch) fewerUnits(ctx context.Context) {
	for parts := 2; ; {
		b := s.best
		units := unitsOf(b.plan, b.trial)
		if len(units) < 2 {
			return
		}
		suspect := append(b.suspectedUnits(units), len(units)-1)[0]
		others := slices.Delete(slices.Clone(units), suspect, suspect+1)
		size := (len(others) + parts - 1) / parts
		var candidates []*candidate
		for from := 0; from < len(others); from += size {
			kept := slices.Delete(slices.Clone(others), from, min(from+size, len(others)))
			candidates = append(candidates, s.likeSmallest(b.withOnly(append(kept, units[suspect])...)))
		}
		if size == 1 {
			candidates = append(candidates, s.likeSmallest(b.withOnly(others...)))
		}
		switch {
		case s.tryFirst(ctx, candidates...):
			parts = max(2, parts-1)
		case size == 1:
			return
		default:
			parts *= 2
		}
	}
}

// simplifications returns the candidates that are simpler than the result in one way.
func (s *realSearch) simplifications() (list []*candidate) {
	b := s.best
	units := unitsOf(b.plan, b.trial)
	p := b.withOnly(units...)
	if len(units) == 1 && len(p.Episodes) > 0 { // all simplifications at once may save a run for each
		list = append(list, s.ifChanged(p, b.simplest()))
	}
	if s.smallest().file == nil {
		list = append(list, s.asScenario(p))
	}
	list = append(list, s.ifChanged(p, withLeanWorkload(p, b.symptom)), s.ifChanged(p, p.WithOnlyTopics(b.topicsThatFailedAlike()...)))
	if s.smallest().file != nil {
		for i := range p.Episodes {
			for _, edit := range episodeEdits() {
				list = append(list, s.ifChanged(p, withEdited(p, i, edit)))
			}
		}
	}
	for _, f := range b.removableFaults() {
		list = append(list, s.likeSmallest(withoutIdleTime(keepFaults(b.plan, b.trial, func(other faults.Fault) bool { return other.Ref != f }))))
	}
	if topics := p.Workload.Topics; len(topics) == 1 && len(topics[0].Operations) > 1 && s.smallest().file == nil {
		for _, operation := range topics[0].Operations {
			fewer := clonePlan(p)
			dropOperation(&fewer, operation)
			list = append(list, s.asPlan(fewer))
		}
	}
	return append(list, s.ifChanged(p, withPlainClients(p)))
}

// ifChanged returns the candidate for a simpler plan, or nil if the simplification has changed nothing.
func (s *realSearch) ifChanged(p, simpler scenarios.Plan) *candidate {
	if simpler.Hash() == p.Hash() {
		return nil
	}
	return s.likeSmallest(simpler)
}

// removableFaults returns the numbers of the faults outside episodes that can be removed from their units.
// The kill of a consumer stays, because it builds the backlog without which a run cannot pass no-data-loss.
// So does the last fault on a broker.
func (b best) removableFaults() (refs []int) {
	onBrokers := 0
	for _, f := range b.plan.Faults {
		if f.OnBroker() {
			onBrokers++
		}
	}
	for _, f := range b.plan.Faults {
		role, _ := faults.TargetRole(f.Target)
		buildsBacklog := role == faults.Consumer && f.Kind == faults.Kill
		isLast := len(b.plan.Faults) == 1 || f.OnBroker() && onBrokers == 1
		if f.Episode == 0 && !buildsBacklog && !isLast {
			refs = append(refs, f.Ref)
		}
	}
	return refs
}
