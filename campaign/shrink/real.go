package shrink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pestle/faults"
	"pestle/internal/format"
	"pestle/internal/rate"
	"pestle/scenarios"
)

// This file has the search with real processes. Its runs are slow and never repeat exactly, so it starts from
// the history's suspect, and ends by measuring how often its result fails.

const (
	reliableRuns = 5  // the runs that measure a result which fails every time
	flakyRuns    = 15 // the runs that measure any other result
)

// ErrOutOfTime means that the search reached its time limit before any of its runs had failed.
var ErrOutOfTime = errors.New("the time limit ended the search before the failure had occurred again")

// realSearch holds the state of such a search. The field best is the recorded run until a candidate has failed.
type realSearch struct {
	search
	harmful    []faults.Kind         // the kinds of the faults that are suspected of the original failure
	candidates map[string]*candidate // by the hash of the plan
	accepted   []*candidate          // each is smaller than the one before
	unedited   *candidate            // it has only the first suspect, as it was in the original run; may be nil
	elsewhere  []*candidate          // each has only a fault that did the same harm elsewhere in the original run
	fileErr    error                 // why the latest plan could not be written as a scenario

	parallel int           // the number of runs that fit on the machine
	worked   time.Duration // the time of the runs that have ended, added up
	deadline time.Time     // zero if only the CPU time is limited
	ranShort bool          // a run was left out for lack of time
}

func shrinkReal(ctx context.Context, o Options) (Result, error) {
	s := &realSearch{search: search{Options: o, since: o.Spent()}, candidates: map[string]*candidate{}, parallel: 1}
	limited := ctx
	if o.Within > 0 {
		var cancel context.CancelFunc
		s.deadline = time.Now().Add(o.Within)
		limited, cancel = context.WithDeadline(ctx, s.deadline)
		defer cancel()
	}
	err := s.reproduce(limited)
	switch {
	case err != nil && ctx.Err() != nil:
		return Result{}, fmt.Errorf("%w: %w", ErrInterrupted, ctx.Err())
	case err != nil && limited.Err() != nil:
		return Result{}, ErrOutOfTime
	case err != nil:
		return Result{}, err
	}
	s.reduce(limited)
	s.preferReliable(limited)
	s.measure(limited)
	for s.smallest().isFlaky() && s.reduce(limited) { // the smaller plans have had too few runs for such a failure
		s.measure(limited)
	}
	s.res.Minimal = s.needsEveryFault(limited)
	return s.result(), nil
}

func (s *realSearch) smallest() *candidate { return s.accepted[len(s.accepted)-1] }

// reproduce finds the first candidate that shows the failure.
func (s *realSearch) reproduce(ctx context.Context) error {
	if !s.startFromRecording() {
		if err := s.runOriginal(ctx); err != nil {
			return err
		}
	}
	original := s.best
	s.res.Before = sizeOf(original.plan, original.trial)
	for _, suspect := range original.suspects() {
		s.harmful = append(s.harmful, suspect.Kind)
	}
	for _, other := range original.sameHarmElsewhere() {
		s.harmful = append(s.harmful, other.suspects()[0].Kind)
		s.elsewhere = append(s.elsewhere, s.asEither(other.simplest()))
	}
	whole := s.asPlan(original.plan)
	if s.Recorded == nil {
		whole.best, whole.runs, whole.tried, whole.hits = original, 1, 1, 1
	}
	s.step = "trying the suspected faults"
	if s.race(ctx, s.Accept.Runs, func() bool { return true }, append(s.suspectedPlans(), whole)...) {
		return nil
	}
	if s.res.Broken == s.res.Runs && s.res.Broken > 0 {
		return fmt.Errorf("shrink: run the plan: %s", s.res.BrokenFirst)
	}
	return notRepeatedError{runs: s.res.Runs - s.res.Broken}
}

// notRepeatedError means that no run of a search has shown the failure. It matches ErrNoFailure.
type notRepeatedError struct{ runs int }

func (e notRepeatedError) Error() string {
	return fmt.Sprintf("the failure did not occur again in %s, so it is fixed or rare; for a rare one, raise --times, as in --times 10 --accept 1",
		format.Counted(int64(e.runs), "run"))
}

func (e notRepeatedError) Is(target error) bool { return target == ErrNoFailure }

// startFromRecording takes the failure from the recorded run, and reports whether that has it.
func (s *realSearch) startFromRecording() bool {
	if s.Recorded == nil {
		return false
	}
	symptoms := Symptoms(s.Recorded.Verdict)
	at := slices.IndexFunc(symptoms, s.isWanted)
	if at < 0 {
		s.Recorded = nil
		return false
	}
	s.best, s.want = best{plan: s.Plan, trial: *s.Recorded, symptom: symptoms[at]}, symptoms[at].Fingerprint
	return true
}

// suspectedPlans returns the first candidates, in the order in which they are tried.
func (s *realSearch) suspectedPlans() (list []*candidate) {
	b := s.best
	units := unitsOf(b.plan, b.trial)
	suspects := b.suspectedUnits(units)
	if len(suspects) == 0 {
		return []*candidate{s.asEither(withLeanWorkload(b.withOnly(), b.symptom)), s.asEither(b.withOnly())}
	}
	lean := func(kept ...unit) scenarios.Plan { return withLeanWorkload(b.withOnly(kept...), b.symptom) }
	first := suspects[0]
	s.unedited = s.asEither(lean(units[first]))
	alone := s.asEither(b.withOnly(units[first]))
	if isEpisode := b.plan.Faults[units[first][0]-1].Episode != 0; isEpisode { // it is short already, and an edit may lose the failure
		list = append(list, alone)
	}
	list = append(list, s.asScenario(b.simplest()), s.unedited, s.asEither(lean(units[max(0, first-1):first+1]...)))
	list = append(list, s.elsewhere...)
	for _, other := range suspects[1:] {
		list = append(list, s.asEither(lean(units[other])))
	}
	upToSuspects := b.withOnly(units[:slices.Max(suspects)+1]...)
	return append(list, alone, s.asScenario(upToSuspects), s.asPlan(upToSuspects))
}

// asPlan returns the candidate that runs p as it is, or nil if p cannot run.
func (s *realSearch) asPlan(p scenarios.Plan) *candidate {
	if !s.canRun(p) {
		return nil
	}
	hash := p.Hash()
	if s.candidates[hash] == nil {
		s.candidates[hash] = &candidate{best: best{plan: p}}
	}
	return s.candidates[hash]
}

// asScenario returns the candidate that runs a scenario file which resembles p, or nil if there is none.
func (s *realSearch) asScenario(p scenarios.Plan) *candidate {
	if s.writeFile == nil {
		return nil
	}
	file, plan, err := s.writeFile(p)
	if err != nil {
		s.fileErr = err
		return nil
	}
	c := s.asPlan(plan)
	if c != nil {
		c.file = file
	}
	return c
}

func (s *realSearch) asEither(p scenarios.Plan) *candidate {
	if c := s.asScenario(p); c != nil {
		return c
	}
	return s.asPlan(p)
}

// mustStop reports whether no further run may start. The CPU budget applies only once there is a result.
func (s *realSearch) mustStop(ctx context.Context) bool {
	return ctx.Err() != nil && s.exhausted(ctx) || len(s.accepted) > 0 && s.exhausted(ctx)
}

// hasTimeFor reports whether so many more runs of the smallest candidate can end within the limit.
func (s *realSearch) hasTimeFor(runs int) bool {
	waves := (runs + s.parallel - 1) / s.parallel
	enough := s.deadline.IsZero() || time.Until(s.deadline) > time.Duration(waves)*s.smallest().took
	s.ranShort = s.ranShort || !enough
	return enough
}

// repeat runs a candidate until it has had the number of runs that wanted returns. That number may change
// with each outcome.
func (s *realSearch) repeat(ctx context.Context, c *candidate, wanted func() int) {
	next := func() *candidate {
		if c.tried+c.running >= wanted() || !s.hasTimeFor(1) {
			return nil
		}
		return c
	}
	s.runWhile(ctx, next, func(*candidate) bool { return true })
}

// measure runs the smallest candidate until its rate of failure is known.
func (s *realSearch) measure(ctx context.Context) {
	s.step = "measuring how often the result fails"
	c := s.smallest()
	s.repeat(ctx, c, func() int {
		if c.isFlaky() {
			return flakyRuns
		}
		return reliableRuns
	})
}

// failsEveryTime runs a candidate until it passes once, or has failed often enough.
func (s *realSearch) failsEveryTime(ctx context.Context, c *candidate) bool {
	s.repeat(ctx, c, func() int {
		if c.isFlaky() {
			return 0
		}
		return reliableRuns
	})
	return c.hits >= reliableRuns && !c.isFlaky()
}

// preferReliable replaces a result that sometimes passes with one that fails every time. It tries the suspect as
// it was, the faults that did the same harm elsewhere, and the last larger candidate that has never passed.
func (s *realSearch) preferReliable(ctx context.Context) {
	s.step = "measuring how often the result fails"
	if s.failsEveryTime(ctx, s.smallest()) || !s.smallest().isFlaky() {
		return
	}
	s.step = "looking for a plan that fails every time"
	isWorse := func(c *candidate) bool { return c == nil || c.isFlaky() || c.file == nil && s.smallest().file != nil }
	others := slices.DeleteFunc(append([]*candidate{s.unedited}, s.elsewhere...), isWorse)
	if larger := slices.DeleteFunc(slices.Clone(s.accepted), isWorse); len(larger) > 0 {
		others = append(others, larger[len(larger)-1])
	}
	for _, c := range others {
		if s.failsEveryTime(ctx, c) {
			s.accepted, s.best = append(s.accepted, c), c.best
			return
		}
	}
}

// needsEveryFault reports whether the result fails every time, and has passed without each of its units.
func (s *realSearch) needsEveryFault(ctx context.Context) bool {
	b, result := s.best, s.smallest()
	if result.isFlaky() || result.runs < reliableRuns {
		return false
	}
	s.step = "checking that every fault is needed"
	units := unitsOf(b.plan, b.trial)
	var smaller []*candidate
	for i := range units {
		smaller = append(smaller, s.likeSmallest(b.withOnly(slices.Delete(slices.Clone(units), i, i+1)...)))
	}
	next := func() *candidate {
		at := slices.IndexFunc(smaller, func(c *candidate) bool { return c != nil && c.tried+c.running == 0 })
		if at < 0 || !s.hasTimeFor(1) {
			return nil
		}
		return smaller[at]
	}
	s.runWhile(ctx, next, func(*candidate) bool { return true })
	return !slices.ContainsFunc(smaller, func(c *candidate) bool { return c != nil && (c.runs == 0 || c.hits > 0) })
}

func (s *realSearch) result() Result {
	c := s.smallest()
	r := s.resultOf(c.best)
	r.Complete = r.Complete && !s.ranShort
	r.Rate, r.file = rate.Of(int64(c.hits), int64(c.runs)), c.file
	switch {
	case c.file != nil || s.writeFile == nil:
	case s.fileErr != nil:
		r.noFile = s.fileErr.Error()
	case !r.Complete:
		r.noFile = "the search stopped early; continue it to look for one"
	default:
		r.noFile = "no scenario that resembles this plan has failed"
	}
	return r
}

func (s *realSearch) reportProgress() {
	if s.Progress == nil {
		return
	}
	p := Progress{Step: s.step, Best: sizeOf(s.best.plan, s.best.trial), Runs: s.res.Runs, CPU: s.Spent() - s.since}
	if !s.deadline.IsZero() {
		p.Limit = max(time.Second, time.Until(s.deadline))
	}
	s.Progress(p)
}
