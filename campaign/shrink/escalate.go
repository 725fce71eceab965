package shrink

import (
	"context"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios"
	"pestle/sim/invariant"
)

// escalateToDataLoss tries to turn a premature acknowledgement into actual data loss, by
// failing the leader before its followers have the message. If that works, the search
// shrinks the data loss instead of the acknowledgement.
func (s *search) escalateToDataLoss(ctx context.Context) {
	if s.want != NewFingerprint(checker.Invariants, invariant.Acknowledged, "") {
		return
	}
	s.step = "searching for a plan in which the premature ack causes data loss"
	noises := schedulerSeeds{first: s.best.noise}
	for try := range 20 {
		noise, acks := noises.next(), []int64{10, 20, 40, 80, 160}[try%5]
		p := keepFaults(s.best.plan, s.best.trial, func(faults.Fault) bool { return false })
		p.Faults = leaderFails(p, acks)
		if s.exhausted(ctx) || !s.canRun(p) {
			return
		}
		trial, err := s.Oracle(ctx, p, noise)
		s.res.Runs++
		s.reportProgress()
		if err != nil {
			s.recordHarnessError(ctx, err)
			continue
		}
		if list := Symptoms(trial.Verdict); len(list) > 0 && list[0].Property == checker.NoDataLoss {
			s.res.Worth, s.want = true, list[0].Fingerprint
			s.best = best{plan: p, noise: noise, trial: trial, symptom: list[0]}
			return
		}
	}
}

// leaderFails returns faults that destroy data held only by the leader: it is partitioned
// from its followers and then loses power.
func leaderFails(p scenarios.Plan, acks int64) []faults.Fault {
	var followers []string
	for n := 1; n < p.Target.Nodes; n++ {
		followers = append(followers, faults.Follower(n))
	}
	last := faults.Fault{Kind: faults.PowerLoss, Target: faults.Leader, For: 2 * second, Anchor: faults.Anchor{After: &faults.Event{Acks: acks}}}
	if len(followers) == 0 {
		last.Ref, last.Target = 1, p.Processes()[0]
		return []faults.Fault{last}
	}
	first := last
	first.Ref, first.Kind, first.For = 1, faults.Partition, second
	first.Shape, first.Among, first.Target, first.Side = faults.Halves, faults.Broker, followers[0], followers
	last.Ref, last.Anchor.After = 2, &faults.Event{Fault: 1, Delay: 300 * millisecond}
	return []faults.Fault{first, last}
}
