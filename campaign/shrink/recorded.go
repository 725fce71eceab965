package shrink

import (
	"cmp"
	"context"
	"slices"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios"
)

// This file has the steps for real brokers. A run takes up to minutes there, so these steps guess
// from the times of a failing run which faults matter, instead of searching for them.

// lead is how long the workload runs before the first fault of a plan that was moved earlier.
const lead = 2 * second

// startFromRecording tries the plan without the faults that never took effect in the recorded
// run, or that came after its violation. It reports whether that plan fails. Like the original
// plan, it needs to fail only once, and is not subject to the budget.
func (s *search) startFromRecording(ctx context.Context) bool {
	if s.Recorded == nil {
		return false
	}
	symptoms := Symptoms(s.Recorded.Verdict)
	at := slices.IndexFunc(symptoms, s.isWanted)
	if at < 0 {
		return false
	}
	recorded := best{plan: s.Plan, trial: *s.Recorded, symptom: symptoms[at]}
	p := keepFaults(s.Plan, recorded.trial, recorded.precedesViolation)
	if shorter := endChaosAfter(p, recorded.provenAt()); s.canRun(shorter) {
		p = shorter
	}
	if p.Hash() == s.Plan.Hash() || !s.canRun(p) {
		return false
	}
	s.step, s.want = "removing faults that had no effect or came after the violation", recorded.symptom.Fingerprint
	s.best = recorded // for the progress line
	s.res.Candidates++
	for range s.Accept.Runs {
		if ctx.Err() != nil {
			break
		}
		if found, failed := s.runOnce(ctx, p, s.Noise); failed {
			s.best = found
			return true
		}
	}
	return false
}

// provenAt returns the time of the violation since the start of the chaos phase.
func (b best) provenAt() int64 { return b.symptom.Violation.T - b.trial.ChaosBegan }

// precedesViolation reports whether a fault took effect, and did so before the violation.
func (b best) precedesViolation(f faults.Fault) bool {
	at, ok := b.trial.effective(f.Ref)
	return ok && at <= b.provenAt()
}

// endChaosAfter ends the chaos phase of p soon after a time, but not before its last fault has ended. It
// keeps a quiet window that has begun by then.
func endChaosAfter(p scenarios.Plan, at int64) scenarios.Plan {
	p = clonePlan(p)
	p.Phases.Quiet = slices.DeleteFunc(p.Phases.Quiet, func(q scenarios.Quiet) bool { return q.From > at })
	end := max(at+tail, minChaos)
	for _, f := range p.Faults {
		end = max(end, f.Anchor.At+f.For+tail)
	}
	for _, q := range p.Phases.Quiet {
		end = max(end, q.To)
	}
	p.Phases.Chaos = min(p.Phases.Chaos, end)
	return p
}

// keepSuspects tries to keep only the 1, 2 or 4 faults that are closest to the harm.
func (s *search) keepSuspects(ctx context.Context) {
	base := s.best
	suspects := base.suspects()
	for n := 1; n <= min(4, len(suspects)) && n < len(base.plan.Faults); n *= 2 {
		if s.try(ctx, base.withOnly(suspects[:n])) {
			return
		}
	}
}

// suspects returns the faults on brokers, the most suspicious first. For a lost message, these
// are the faults that can destroy data, from its ack on. Otherwise they are the latest faults before
// the violation.
func (b best) suspects() []faults.Entry {
	acked := b.trial.Acked[b.symptom.Violation.ID] // 0 if a whole topic or channel was lost
	isLoss := b.symptom.Property == checker.NoDataLoss
	list := slices.DeleteFunc(slices.Clone(b.trial.Faults), func(e faults.Entry) bool {
		role, _ := faults.RoleOf(e.Target)
		if role != faults.Broker || e.Effective == faults.Never || e.Effective > b.provenAt() {
			return true
		}
		spec, _ := faults.Find(e.Kind)
		destroys := spec.Ends || spec.Loses() || faults.IsOperation(e.Kind)
		return isLoss && (!destroys || max(e.Effective, e.Ended) < acked-b.trial.ChaosBegan)
	})
	slices.SortStableFunc(list, func(x, y faults.Entry) int { return cmp.Compare(x.Effective, y.Effective) })
	if !isLoss {
		slices.Reverse(list)
	}
	return list
}

// withOnly returns the plan with only the given faults. Unless the violation is one of progress,
// which needs the plan's quiet windows, the faults come first and the chaos phase ends after them.
func (b best) withOnly(kept []faults.Entry) scenarios.Plan {
	p := keepFaults(b.plan, b.trial, func(f faults.Fault) bool {
		return slices.ContainsFunc(kept, func(e faults.Entry) bool { return e.Ref == f.Ref })
	})
	p.Claims = nil
	if slices.Contains([]string{checker.ProducerProgress, checker.ConsumerProgress, checker.ApplicationProgress}, b.symptom.Property) {
		return p
	}
	p.Phases.Quiet = nil
	first, last := p.Phases.Chaos, int64(0)
	for _, f := range p.Faults {
		if f.Anchor.After == nil {
			first = min(first, f.Anchor.At)
		} else if f.Anchor.After.Fault == 0 {
			return p // its trigger does not move
		}
	}
	for _, e := range kept {
		last = max(last, e.Effective, e.Ended)
	}
	p.Phases.Chaos = max(last, first) + tail
	return shiftEarlier(p, max(0, first-lead))
}
