package shrink

import (
	"context"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/reports"
	"pestle/scenarios"
)

// This file has the steps for plans with episodes. The plan's clock stops during an episode, so the
// steps that cut a plan at a time cannot tell two episodes apart.

// mostSuspects is the number of episodes that are tried alone before the search tries sets of them.
const mostSuspects = 3

// timeline holds when the faults happened in a run, as history timestamps.
type timeline struct {
	faults map[int]faults.Window // by the fault's number, from its first effect to its end
}

func (t *timeline) observe(e *history.Event) {
	if e.Ev != history.Fault {
		return
	}
	if t.faults == nil {
		t.faults = map[int]faults.Window{}
	}
	span, known := t.faults[e.Ref]
	if !known {
		span.From = e.T
	}
	span.To = e.T
	t.faults[e.Ref] = span
}

// episodesOf lists the numbers of the episodes that still have a fault in a plan.
func episodesOf(p scenarios.Plan) (numbers []int) {
	for _, f := range p.Faults {
		if f.Episode != 0 && !slices.Contains(numbers, f.Episode) {
			numbers = append(numbers, f.Episode)
		}
	}
	return numbers
}

// describeEpisodes describes the episodes that still have a fault in a plan.
func describeEpisodes(p scenarios.Plan) (texts []string) {
	for _, number := range episodesOf(p) {
		texts = append(texts, p.Episodes[number-1].Describe())
	}
	return texts
}

// fewerEpisodes tries the suspected episodes alone, and then minimizes the set of episodes.
func (s *search) fewerEpisodes(ctx context.Context) {
	base, all := s.best, episodesOf(s.best.plan)
	if len(all) < 2 {
		return
	}
	tryOnly := func(kept ...int) bool {
		return s.try(ctx, keepFaults(base.plan, base.trial, func(f faults.Fault) bool { return f.Episode == 0 || slices.Contains(kept, f.Episode) }))
	}
	suspects := base.suspects()
	for _, suspect := range suspects[:min(len(suspects), mostSuspects)] {
		if tryOnly(suspect.Episode) {
			return
		}
	}
	minimize(len(all), func(keep []int) bool {
		var kept []int
		for _, i := range keep {
			kept = append(kept, all[i])
		}
		return tryOnly(kept...)
	})
}

// suspects returns the faults that may have done the harm, the most suspicious first.
func (b best) suspects() []reports.Suspect {
	if b.trial.suspects == nil {
		return nil
	}
	return b.trial.suspects.Of(b.symptom.Property, b.symptom.Violation, b.plan.Faults)
}

// replaceEpisodes tries to give the faults of the episodes the times at which they happened. The
// later steps can then move them, and remove the messages that their conditions wait for.
func (s *search) replaceEpisodes(ctx context.Context) {
	base := s.best
	if len(episodesOf(base.plan)) == 0 {
		return
	}
	p := keepFaults(base.plan, base.trial, func(faults.Fault) bool { return true })
	var tookNoEffect []int
	for i := range p.Faults {
		f := &p.Faults[i]
		span, happened := base.trial.times.faults[f.Ref]
		switch {
		case f.Episode == 0:
		case f.ForGood, p.Episodes[f.Episode-1].FreezesConsumer(), p.Episodes[f.Episode-1].Rebalances(), p.Episodes[f.Episode-1].Queue == faults.Large:
			return // only an episode can make other consumers take over, or flood the brokers
		case !happened:
			tookNoEffect = append(tookNoEffect, f.Ref)
		default:
			spec, _ := faults.Find(f.Kind)
			f.Episode, f.Await, f.Until, f.IfUnserved = 0, nil, nil, false
			f.Anchor = faults.Anchor{At: max(0, span.From-base.trial.ChaosBegan)}
			f.For = min(max(span.To-span.From, spec.MinFor), spec.MaxFor)
			f.Target = base.trial.targetOf(f.Ref)
			p.Phases.Chaos = max(p.Phases.Chaos, f.Anchor.At+f.For+tail)
		}
	}
	p = keepFaults(p, base.trial, func(f faults.Fault) bool { return !slices.Contains(tookNoEffect, f.Ref) })
	p.Episodes, p.Phases.Quiet = nil, nil
	s.try(ctx, p)
}

// targetOf returns the process that a fault has hit.
func (t Trial) targetOf(ref int) string {
	return t.Faults[slices.IndexFunc(t.Faults, func(e faults.Entry) bool { return e.Ref == ref })].Target
}
