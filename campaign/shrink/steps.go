package shrink

import (
	"context"
	"maps"
	"slices"

	"pestle/faults"
	"pestle/internal/worlds"
	"pestle/scenarios"
	"pestle/workload"
)

const (
	microsecond = int64(1_000)
	millisecond = 1000 * microsecond
	second      = 1000 * millisecond

	// maxRounds limits how many times the list of steps is repeated, unless a step has yielded.
	maxRounds = 4
	// tail is how long the chaos phase continues after the last event kept: long enough for
	// a process to restart and for its clients to reconnect.
	tail = faults.Settle
	// minChaos is the minimum duration of a plan's chaos phase.
	minChaos = second
)

// runSteps repeats the shrinking steps while the plan keeps getting smaller. A removal in a
// late step can make further removals possible in an earlier step.
func (s *search) runSteps(ctx context.Context) {
	s.patience.limit = s.firstPatience()
	defer func() { s.patience = patience{} }()
	var yielded []step
	for round := 0; !s.over && (round < maxRounds || len(yielded) > 0); round++ {
		before := sizeOf(s.best.plan, s.best.trial)
		yielded = s.runRound(ctx, withSteps(s.order(round), yielded))
		after := sizeOf(s.best.plan, s.best.trial)
		if after == before && round > 0 && len(yielded) == 0 {
			return
		}
		if after == before || round >= maxRounds {
			s.patience.limit *= patienceGrowth
		}
	}
}

// runRound runs each step once, and returns those that yielded.
func (s *search) runRound(ctx context.Context, steps []step) (yielded []step) {
	for _, step := range steps {
		s.step = step.name
		s.patience.renew()
		step.run(ctx)
		if s.patience.yielded {
			yielded = append(yielded, step)
		}
	}
	return yielded
}

// withSteps appends the further steps that a list lacks.
func withSteps(steps, further []step) []step {
	for _, next := range further {
		if !slices.ContainsFunc(steps, func(s step) bool { return s.name == next.name }) {
			steps = append(steps, next)
		}
	}
	return steps
}

// step is one named shrinking strategy.
type step struct {
	name string
	run  func(context.Context)
}

func (s *search) order(round int) []step {
	steps := []step{
		{"removing everything after the violation", s.cutAfter},
		{"shortening the drain phase", s.cutDrain},
		{"removing the warm-up, coverage claims and fault-free windows", s.dropScaffolding},
		{"replacing fault triggers with fixed times", s.replaceTriggers},
		{"removing classes of faults", s.dropClasses},
		{"removing clients", s.dropClients},
		{"removing side topics", s.fewerTopics},
		{"removing single faults", s.fewerFaults},
	}
	if round == 0 {
		// Remove irrelevant messages early: runs then take a tenth of the time, which makes
		// the remaining steps affordable.
		steps = slices.Insert(steps, 4,
			step{"removing messages unrelated to the violation", s.violatedOnly},
			step{"crashing the broker at a point in its code", s.crashAtPoint},
			step{"moving faults and messages earlier", s.startEarlier},
		)
		steps = slices.Insert(steps, 1, step{"removing classes of faults (quick pass)", s.dropClassesQuickly})
		if !s.Coarse && s.Accept.Hits == 1 {
			steps = slices.Insert(steps, 0, step{"removing everything after the violation (quick pass)", s.cutAfterQuickly})
		}
	}
	if worlds.Has(s.World, worlds.Emulated) {
		// A budget buys only tens of runs here, so the faults come first.
		steps = slices.Insert(steps, 0, step{"removing faults", s.fewerFaults})
	}
	steps = slices.Insert(steps, 0, step{"removing episodes", s.fewerEpisodes}, step{"replacing episodes with fixed times", s.replaceEpisodes})
	if s.Coarse {
		return steps
	}
	return append(steps,
		// Simplify clients first: a consumer with a high in-flight limit needs many
		// messages to show a violation.
		step{"simplifying the clients", s.simplifyWorkload},
		step{"using fewer, larger messages", s.useFewerLargerMessages},
		step{"removing single messages", s.fewerMessages},
		step{"moving faults and messages earlier", s.startEarlier},
		step{"rounding numbers", s.simplifyNumbers},
	)
}

// cutAfter ends fault injection as early as possible. If the violation was detected while
// faults were being injected, it ends just after the violation. Otherwise it tries ending
// after the first 1, 2, 4, … faults.
func (s *search) cutAfter(ctx context.Context) {
	base := s.best
	var ends []int64
	for _, e := range base.trial.Faults {
		if e.Ended != faults.Never {
			ends = append(ends, e.Ended+tail)
		}
	}
	slices.Sort(ends)
	var cuts []int64
	for i := 1; i <= len(ends); i *= 2 {
		cuts = append(cuts, ends[i-1])
	}
	if len(ends) > 0 {
		cuts = append(cuts, ends[len(ends)-1])
	}
	if proven := base.symptom.Violation.T - base.trial.ChaosBegan; proven > 0 {
		cuts = append(cuts, proven+tail)
	}
	slices.Sort(cuts)
	for _, at := range slices.Compact(cuts) {
		at = max(at, minChaos)
		if at < base.plan.Phases.Chaos && s.try(ctx, cut(base.plan, base.trial, at)) {
			return
		}
	}
	s.try(ctx, keepFaults(base.plan, base.trial, func(f faults.Fault) bool {
		_, ok := base.trial.effective(f.Ref)
		return ok
	}))
}

// cutAfterQuickly is cutAfter with the current scheduler seed only. That seed repeats the run up to
// the cut, so some cut usually works, and makes the runs of all later steps cheaper.
func (s *search) cutAfterQuickly(ctx context.Context) {
	s.withFewRuns(1, func() { s.cutAfter(ctx) })
}

// cutDrain shortens the drain phase. If the broker is permanently down, producers would
// otherwise retry their final messages for the whole phase.
func (s *search) cutDrain(ctx context.Context) {
	s.edit(ctx, func(p *scenarios.Plan) { p.Workload.Tries = 1 })
	for _, within := range []int64{1, 2, 3, 5, 10, 20} {
		if within*second >= s.best.plan.Phases.DrainWithin || s.edit(ctx, func(p *scenarios.Plan) { p.Phases.DrainWithin = within * second }) {
			return
		}
	}
}

// dropScaffolding tries to remove the parts of the plan that only surround the failure: the
// reachability claims, the warm-up and the fault-free periods.
func (s *search) dropScaffolding(ctx context.Context) {
	s.edit(ctx, func(p *scenarios.Plan) { p.Claims = nil })
	if s.best.plan.Phases.WarmUpAcks > 0 && !s.edit(ctx, func(p *scenarios.Plan) { p.Phases.WarmUpAcks = 0 }) {
		// The warm-up's messages may be needed, so send them in the chaos phase instead.
		p := shiftEarlier(s.best.plan, -s.best.trial.WarmUp)
		p.Phases.WarmUpAcks = 0
		s.try(ctx, p)
	}
	s.edit(ctx, func(p *scenarios.Plan) { p.Phases.Quiet = nil })
	for i := len(s.best.plan.Phases.Quiet) - 1; i >= 0; i-- {
		s.edit(ctx, func(p *scenarios.Plan) { p.Phases.Quiet = slices.Delete(p.Phases.Quiet, i, i+1) })
	}
}

// edit tries a modified copy of the best plan and reports whether it was accepted.
func (s *search) edit(ctx context.Context, change func(*scenarios.Plan)) bool {
	p := clonePlan(s.best.plan)
	change(&p)
	return s.try(ctx, p)
}

// replaceTriggers gives event-triggered faults fixed start times, all at once or else one
// by one. Each fault can then be removed independently of other faults and messages. A
// fault triggered at a point in the broker's code keeps its trigger if a fixed time would
// reproduce the failure only by luck.
func (s *search) replaceTriggers(ctx context.Context) {
	byTime := func(which func(faults.Fault) bool) (p scenarios.Plan, ok bool) {
		p = clonePlan(s.best.plan)
		for i := range p.Faults {
			if f := &p.Faults[i]; f.Anchor.After != nil && which(*f) && anchorToTime(f, s.best.trial) {
				ok = true
			}
		}
		return p, ok
	}
	if p, ok := byTime(func(f faults.Fault) bool { return f.Anchor.After.Point == "" }); ok && !s.try(ctx, p) {
		for ref := range len(p.Faults) {
			if p, ok := byTime(func(f faults.Fault) bool { return f.Anchor.After.Point == "" && f.Ref == ref+1 }); ok {
				s.try(ctx, p)
			}
		}
	}
	if p, ok := byTime(func(faults.Fault) bool { return true }); ok && s.failsReliably(ctx, p) {
		s.try(ctx, p)
		return
	}
	for ref := range len(s.best.plan.Faults) {
		if p, ok := byTime(func(f faults.Fault) bool { return f.Ref == ref+1 }); ok && s.failsReliably(ctx, p) {
			s.try(ctx, p)
		}
	}
}

// failsReliably reports whether a plan fails with several other scheduler seeds. The
// current seed is skipped: with it, fixed times merely reproduce the same run.
func (s *search) failsReliably(ctx context.Context, p scenarios.Plan) bool {
	const tries, enough = 8, 2
	if p.Validate() != nil || s.patience.yields() {
		return false
	}
	hits := 0
	for noise := uint64(0); noise < tries && hits < enough && !s.exhausted(ctx); noise++ {
		if noise == s.best.noise {
			continue
		}
		trial, err := s.Oracle(ctx, p, noise)
		s.res.Runs++
		s.patience.spend(trial)
		if err != nil {
			s.recordHarnessError(ctx, err)
			continue
		}
		if _, same := findSymptom(trial.Verdict, s.want); same {
			hits++
		}
	}
	return hits == enough
}

// dropClassesQuickly is a cheap first pass of dropClasses, with only a few runs per
// candidate. It removes clearly irrelevant faults before the steps whose cost grows with
// the plan. Rejected candidates are tried again later with the full number of runs.
func (s *search) dropClassesQuickly(ctx context.Context) {
	const runs = 3
	s.withFewRuns(runs, func() { s.dropClasses(ctx) })
}

// withFewRuns does a pass with fewer runs per candidate, and then forgets which candidates it rejected.
func (s *search) withFewRuns(runs int, pass func()) {
	usual, known := s.Accept, maps.Clone(s.known)
	s.Accept.Runs = max(s.Accept.Hits, min(runs, usual.Runs))
	pass()
	s.Accept, s.known = usual, known
}

// dropClasses tries to remove all faults, then each class of fault, then each kind.
func (s *search) dropClasses(ctx context.Context) {
	if len(s.best.plan.Faults) == 0 || s.try(ctx, keepFaults(s.best.plan, s.best.trial, func(faults.Fault) bool { return false })) {
		return
	}
	class := func(f faults.Fault) faults.Class { spec, _ := faults.Find(f.Kind); return spec.Class }
	for _, c := range []faults.Class{faults.OfClock, faults.OfNetwork, faults.OfDisk, faults.OfMedia, faults.OfProcess, faults.OfOperation} {
		s.dropFaults(ctx, func(f faults.Fault) bool { return class(f) == c })
	}
	for _, spec := range faults.Kinds() {
		s.dropFaults(ctx, func(f faults.Fault) bool { return f.Kind == spec.Kind })
	}
}

// dropFaults tries to remove the faults for which drop returns true.
func (s *search) dropFaults(ctx context.Context, drop func(faults.Fault) bool) {
	if slices.ContainsFunc(s.best.plan.Faults, drop) {
		s.try(ctx, keepFaults(s.best.plan, s.best.trial, func(f faults.Fault) bool { return !drop(f) }))
	}
}

// dropClients tries to remove channels, consumers and producers, starting with all those
// not involved in the violation.
func (s *search) dropClients(ctx context.Context) {
	if channel := s.best.symptom.Violation.Channel; channel != "" {
		s.dropConsumers(ctx, func(c scenarios.Consumer) bool { return c.Channel != channel })
	}
	for _, c := range s.best.plan.Workload.Consumers {
		s.dropConsumers(ctx, func(o scenarios.Consumer) bool { return o.Channel == c.Channel })
	}
	for _, c := range s.best.plan.Workload.Consumers {
		s.dropConsumers(ctx, func(o scenarios.Consumer) bool { return o.Name == c.Name })
	}
	if ids := s.best.symptom.messages(); len(ids) > 0 {
		p := s.best.plan
		for i := len(p.Workload.Producers); i >= 1; i-- {
			if !slices.ContainsFunc(ids, func(id workload.ID) bool { return id.Producer == i }) {
				p = withoutProducer(p, s.best.trial, p.Workload.Producers[i-1].Name)
			}
		}
		s.try(ctx, p)
	}
	for i := len(s.best.plan.Workload.Producers) - 1; i >= 0; i-- {
		if list := s.best.plan.Workload.Producers; len(list) > 1 && i < len(list) {
			s.try(ctx, withoutProducer(s.best.plan, s.best.trial, list[i].Name))
		}
	}
}

// dropConsumers tries to remove the consumers for which drop returns true.
func (s *search) dropConsumers(ctx context.Context, drop func(scenarios.Consumer) bool) {
	p := s.best.plan
	for _, c := range s.best.plan.Workload.Consumers {
		if drop(c) {
			p = withoutConsumer(p, s.best.trial, c.Name)
		}
	}
	if n := len(p.Workload.Consumers); n > 0 && n < len(s.best.plan.Workload.Consumers) {
		s.try(ctx, p)
	}
}

// fewerFaults minimizes the set of faults by delta debugging.
func (s *search) fewerFaults(ctx context.Context) {
	base := s.best
	minimize(len(base.plan.Faults), func(keep []int) bool {
		return s.try(ctx, keepFaults(base.plan, base.trial, func(f faults.Fault) bool { return slices.Contains(keep, f.Ref-1) }))
	})
}

// violatedOnly tries to keep only the messages named in the violations being shrunk.
func (s *search) violatedOnly(ctx context.Context) {
	var ids []workload.ID
	for _, p := range s.best.trial.Verdict.Properties {
		for _, v := range p.Violations {
			if NewFingerprint(p.Slug, v.Code, v.Cause) == s.want {
				ids = append(ids, Symptom{Violation: v}.messages()...)
			}
		}
	}
	if len(ids) == 0 {
		return
	}
	base := s.best
	if first := base.symptom.messages(); len(first) > 0 && s.try(ctx, keepMessages(base.plan, first)) {
		return
	}
	s.try(ctx, keepMessages(base.plan, ids))
}

// useFewerLargerMessages tries to keep only every n-th message and make it n times as
// large. If the failure needs a certain volume of data, such as a full file, a few large
// messages reach that volume at the same time as many small ones.
func (s *search) useFewerLargerMessages(ctx context.Context) {
	base := s.best
	for n := 32; n > 1; n /= 2 {
		if len(base.trial.Sent) < 2*n {
			continue
		}
		var ids []workload.ID
		for i := n - 1; i < len(base.trial.Sent); i += n {
			ids = append(ids, base.trial.Sent[i])
		}
		p := keepMessages(base.plan, ids)
		for i := range p.Workload.Producers {
			x := &p.Workload.Producers[i]
			x.MinSize = (x.MinSize + x.MaxSize) / 2 * n
			x.MaxSize = x.MinSize
		}
		if s.try(ctx, p) {
			return
		}
	}
}

// fewerMessages minimizes the set of messages by delta debugging.
func (s *search) fewerMessages(ctx context.Context) {
	base := s.best
	sent := base.trial.Sent
	minimize(len(sent), func(keep []int) bool {
		if s.over || s.patience.yielded {
			return true // the quickest way to end minimize, whose result is not used
		}
		ids := make([]workload.ID, 0, len(keep))
		for _, i := range keep {
			ids = append(ids, sent[i])
		}
		return s.try(ctx, keepMessages(base.plan, ids))
	})
	s.dropClients(ctx) // some clients may now be idle
}
