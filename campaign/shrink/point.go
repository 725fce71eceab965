package shrink

import (
	"context"
	"slices"

	"pestle/faults"
	"pestle/scenarios"
	"pestle/workload"
)

// crashAtPoint tries ready-made minimal plans: send the message named in the violation, and
// crash the broker once at a critical point in its code, with the consumer either running
// or down. This helps if the failure depends on a fault's exact timing, which is lost when
// other parts of the plan are removed.
func (s *search) crashAtPoint(ctx context.Context) {
	ids := s.best.symptom.messages()
	kind, ok := s.brokerCrashKind()
	const spareMessages = 3
	nothingToGain := len(s.best.trial.Sent) <= len(ids)+spareMessages
	if len(ids) == 0 || !ok || nothingToGain || s.Coarse { // only the simulator has points
		return
	}
	alone := s.withOnlyMessages(ids)
	candidates := slices.Concat(withCrashes(alone, kind), withCrashes(s.withConsumerDown(alone), kind))
	found := false
	tryAll := func() {
		found = slices.ContainsFunc(candidates, func(p scenarios.Plan) bool { return s.try(ctx, p) })
	}
	s.withFewRuns(1, tryAll) // a crash at a point hardly depends on the scheduler seed
	if !found {
		tryAll()
	}
}

// withOnlyMessages returns the best plan without faults and without other messages. Its chaos phase
// leaves time for a crash after the last message.
func (s *search) withOnlyMessages(ids []workload.ID) scenarios.Plan {
	p := keepMessages(keepFaults(s.best.plan, s.best.trial, func(faults.Fault) bool { return false }), ids)
	p.Phases.Quiet = nil
	p.Phases.WarmUpAcks = 0
	for _, producer := range p.Workload.Producers {
		for _, counters := range producer.Only {
			sent := int64(counters[1]) * producer.Interval
			p.Phases.Chaos = max(p.Phases.Chaos, sent+second+tail)
		}
	}
	return p
}

// withCrashes returns a copy of a plan for each moment at which its first broker may crash.
func withCrashes(p scenarios.Plan, kind faults.Kind) (plans []scenarios.Plan) {
	broker := p.Processes()[0]
	for count := int64(1); count <= 3; count++ {
		for _, delay := range []int64{0, 100 * microsecond, millisecond} {
			for _, point := range []string{"journal-write", "journal-sync", "ack", "delivery", "ledger-written", "requeue-due", "lease-expired", "deferral-due"} {
				candidate := clonePlan(p)
				candidate.Faults = append(candidate.Faults, faults.Fault{
					Ref: len(p.Faults) + 1, Kind: kind, Target: broker, For: 100 * millisecond,
					Anchor: faults.Anchor{After: &faults.Event{Point: point, Count: count, Process: broker, Delay: delay}},
				})
				plans = append(plans, candidate)
			}
		}
	}
	return plans
}

// brokerCrashKind returns the most severe kind of crash that the plan injects into the
// first broker: power loss, or else kill.
func (s *search) brokerCrashKind() (faults.Kind, bool) {
	for _, kind := range []faults.Kind{faults.PowerLoss, faults.Kill} {
		if has := func(f faults.Fault) bool { return f.Kind == kind && f.Target == s.best.plan.Processes()[0] }; slices.ContainsFunc(s.best.plan.Faults, has) {
			return kind, true
		}
	}
	return "", false
}

// withConsumerDown keeps a single consumer, on the violation's channel, and kills it for
// nearly the whole chaos phase.
func (s *search) withConsumerDown(p scenarios.Plan) scenarios.Plan {
	list := p.Workload.Consumers
	stays := max(0, slices.IndexFunc(list, func(c scenarios.Consumer) bool { return c.Channel == s.best.symptom.Violation.Channel }))
	name := list[stays].Name
	for _, c := range list {
		if c.Name != name {
			p = withoutConsumer(p, s.best.trial, c.Name)
		}
	}
	p.Faults = []faults.Fault{{Ref: 1, Kind: faults.Kill, Target: name, For: max(0, p.Phases.Chaos-tail)}}
	return p
}
