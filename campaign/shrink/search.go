package shrink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pestle/campaign/shrink/internal/testfile"
	"pestle/internal/rate"
	"pestle/internal/worlds"
	"pestle/scenarios"
	"pestle/workload"
)

// Acceptance sets how many times a reduced plan may be run, and how many of those runs must
// show the failure for it to be kept. The zero value accepts nothing.
type Acceptance struct {
	Runs int // maximum number of runs per candidate
	Hits int // runs that must show the failure, from 1 to Runs
}

// Simulated returns the Acceptance for the simulation. One failure in twenty scheduler
// seeds is enough, because a simulated run is exactly reproducible.
func Simulated() Acceptance { return Acceptance{Runs: 20, Hits: 1} }

// Options configure a search.
type Options struct {
	Plan  scenarios.Plan // the failing plan
	Noise uint64         // scheduler seed with which Plan fails
	World string         // sim, process, docker or vm; reduced plans that cannot run there are skipped

	Want   Fingerprint // failure to shrink; zero selects data loss, or else the earliest violation
	Oracle Oracle
	Accept Acceptance
	// Coarse says that runs are slow. In the vm world, it skips the steps that need hundreds of runs.
	// In a world that does not repeat, it selects the search with real processes.
	Coarse bool
	// Elsewhere means that the plan failed in a different world, such as docker when shrinking
	// in the simulator. The search then tries several scheduler seeds to reproduce the
	// failure, and accepts a failure other than Want.
	Elsewhere bool
	// Recorded is the run in which Plan failed, or nil. A search with real processes then
	// takes its suspects from that run, and need not run Plan itself.
	Recorded *Trial

	CPU      time.Duration        // CPU time budget, including child processes; 0 means no limit
	Within   time.Duration        // limit on the elapsed time of a search with real processes; 0 means no limit
	Spent    func() time.Duration // returns CPU time used so far; nil measures this process and its children
	Progress func(Progress)       // optional callback, called after each run

	alsoIn string // a further world in which every candidate must be able to run, or ""

	fits      func(worked time.Duration) int // see room.fits; nil runs one candidate at a time
	writeFile fileWriter                     // nil writes no scenario file
}

// Progress is a snapshot of a running search.
type Progress struct {
	Step string        // name of the current step
	Best Size          // size of the smallest plan so far
	Runs int           // runs completed so far
	CPU  time.Duration // CPU time used so far
	Left time.Duration // rough estimate of the remaining real time; 0 if unknown, and in the simulator

	Limit time.Duration // the time until Options.Within ends the search; 0 if there is no such limit
}

// Result is the smallest plan found.
type Result struct {
	Plan        scenarios.Plan
	Noise       uint64 // scheduler seed with which Plan fails
	TraceHash   string // trace hash of the failing run; "" outside sim
	Symptom     Symptom
	Worth       bool          // faults were added to turn a premature ack into data loss
	Sent        []workload.ID // messages sent in the failing run, except each producer's final message
	Before      Size
	After       Size
	Runs        int           // number of runs executed
	Candidates  int           // number of distinct plans tried
	Repeated    int           // number of duplicate plans skipped
	CPU         time.Duration // CPU time used
	Complete    bool          // false if the CPU budget ran out or the context was canceled
	Minimal     bool          // every fault of Plan was shown to be needed
	Others      []Other       // other failures, in the order found
	Broken      int           // number of runs that ended in a harness error
	BrokenFirst string        // text of the first harness error

	Rate rate.Rate // how many runs of Plan showed the failure; zero in a world that repeats

	dir    string         // the directory of the failing run, if it was kept
	file   *testfile.File // the scenario that has Plan, or nil
	noFile string         // why a search with real processes has no such scenario
}

// Other is a failure found during the search that differs from the one being shrunk.
type Other struct {
	Symptom
	Plan  scenarios.Plan
	Noise uint64
}

// maxOthers limits the length of Result.Others.
const maxOthers = 10

// ErrNoFailure means that the plan does not fail, so that there is nothing to
// shrink.
var ErrNoFailure = errors.New("the run violates no required property")

// ErrInterrupted means that the search was interrupted before any of its runs had failed.
var ErrInterrupted = errors.New("interrupted before the failure had occurred again")

// search holds the state of one call of Shrink.
type search struct {
	Options
	want    Fingerprint
	best    best
	known   map[string]bool  // whether a candidate was accepted, by plan hash
	tallies map[string]tally // the runs of each candidate, by plan hash
	step    string
	since   time.Duration // CPU time used before the search started
	over    bool          // the CPU budget ran out or the context was canceled
	res     Result

	patience patience
}

// best is the smallest plan so far.
type best struct {
	plan    scenarios.Plan
	noise   uint64
	trial   Trial
	symptom Symptom
}

// Shrink searches for the smallest plan that shows the same failure. It returns
// ErrNoFailure if the plan does not fail, or the harness error if the initial run breaks.
// Once the failure is reproduced, Shrink always returns a result, even if the context is
// canceled.
func Shrink(ctx context.Context, o Options) (Result, error) {
	if o.Accept.Hits < 1 || o.Accept.Hits > o.Accept.Runs {
		return Result{}, fmt.Errorf("shrink: Accept.Hits is %d, but must be between 1 and Accept.Runs (%d)", o.Accept.Hits, o.Accept.Runs)
	}
	if o.Spent == nil {
		o.Spent = cpuTime
	}
	if o.Coarse && !worlds.Repeats(o.World) {
		return shrinkReal(ctx, o)
	}
	s := &search{Options: o, known: map[string]bool{}, tallies: map[string]tally{}, since: o.Spent()}
	err := s.runOriginal(ctx)
	if err != nil && ctx.Err() != nil {
		return Result{}, fmt.Errorf("%w: %w", ErrInterrupted, ctx.Err())
	}
	if err != nil {
		return Result{}, err
	}
	s.res.Before = sizeOf(s.best.plan, s.best.trial)
	s.escalateToDataLoss(ctx)
	s.runSteps(ctx)
	s.res.Minimal = s.proveMinimal(ctx)
	return s.resultOf(s.best), nil
}

func (s *search) resultOf(b best) Result {
	r := s.res
	r.Plan, r.Noise, r.TraceHash, r.Symptom = b.plan, b.noise, b.trial.TraceHash, b.symptom
	r.Sent, r.After = b.trial.Sent, sizeOf(b.plan, b.trial)
	r.dir = b.trial.dir
	r.CPU = s.Spent() - s.since
	r.Complete = !s.over
	return r
}

// runOriginal runs the unmodified plan and selects the failure to shrink.
func (s *search) runOriginal(ctx context.Context) error {
	s.step = "reproducing the original failure"
	const more = 5 // runs spent looking for the requested failure after a different one appears
	order := schedulerSeeds{first: s.Noise}
	var other *best
	for i := range s.Accept.Runs {
		if s.Elsewhere && (s.exhausted(ctx) || other != nil && i >= more) {
			break
		}
		noise := s.Noise
		if s.Elsewhere {
			noise = order.next()
		}
		trial, err := s.Oracle(ctx, s.Plan, noise)
		s.res.Runs++
		if err != nil {
			return fmt.Errorf("shrink: run the plan: %w", err)
		}
		symptoms := Symptoms(trial.Verdict)
		for _, symptom := range symptoms {
			if s.isWanted(symptom) {
				s.want = symptom.Fingerprint
				s.best = best{plan: s.Plan, noise: noise, trial: trial, symptom: symptom}
				s.recordOthers(s.Plan, noise, symptoms)
				return nil
			}
		}
		if s.Elsewhere && other == nil && len(symptoms) > 0 {
			other = &best{plan: s.Plan, noise: noise, trial: trial, symptom: symptoms[0]}
		}
		if (trial.TraceHash != "" || worlds.Has(s.World, worlds.Emulated)) && !s.Elsewhere || i == s.Accept.Runs-1 {
			break // such a run is deterministic, so repeating it is useless
		}
	}
	if other != nil {
		s.want, s.best = other.symptom.Fingerprint, *other
		s.recordOthers(other.plan, other.noise, Symptoms(other.trial.Verdict))
		return nil
	}
	if s.Want != (Fingerprint{}) {
		return fmt.Errorf("shrink: %w of the kind %q", ErrNoFailure, s.Want)
	}
	return fmt.Errorf("shrink: %w", ErrNoFailure)
}

// isWanted reports whether the options allow a symptom to be the one that is shrunk.
func (s *search) isWanted(symptom Symptom) bool {
	return s.Want == (Fingerprint{}) || NewFingerprint(s.Want.Property, "", s.Want.Cause) == symptom.Fingerprint
}

// canRun reports whether p is valid and can run in the search's world.
func (s *search) canRun(p scenarios.Plan) bool {
	runsIn := func(world string) bool { return world == "" || p.RunsIn(world) == nil }
	return p.Validate() == nil && runsIn(s.World) && runsIn(s.alsoIn)
}

// try runs a candidate and makes it the best plan when it shows the failure.
func (s *search) try(ctx context.Context, p scenarios.Plan) bool {
	if s.exhausted(ctx) || s.patience.yielded || !s.canRun(p) {
		return false
	}
	hash := p.Hash()
	if accepted, tried := s.known[hash]; tried {
		s.res.Repeated++
		return accepted && hash == s.best.plan.Hash()
	}
	if s.patience.yields() {
		return false
	}
	if s.tallies[hash].runs == 0 { // otherwise a quick pass has tried it
		s.res.Candidates++
	}
	found, ok := s.repeat(ctx, p)
	if !ok && s.over {
		return false // interrupted, so the outcome must not be cached
	}
	s.known[hash] = ok
	if ok {
		s.accept(found)
	}
	return ok
}

// accept makes a failing run the best one.
func (s *search) accept(found best) {
	s.best = found
	s.patience.wasted = 0
}

// repeat runs a candidate until enough runs have shown the failure or too few runs remain.
// It returns the first run that showed the failure.
func (s *search) repeat(ctx context.Context, p scenarios.Plan) (found best, ok bool) {
	hits := 0
	noises := schedulerSeeds{first: s.best.noise}
	passed := s.tallies[p.Hash()].passedWith
	for left := s.Accept.Runs; left > 0 && hits+left >= s.Accept.Hits; left-- {
		if s.exhausted(ctx) {
			return best{}, false
		}
		noise := noises.next()
		if !s.Coarse && slices.Contains(passed, noise) { // a simulated run would only pass again
			continue
		}
		run, failed := s.runOnce(ctx, p, noise)
		if !failed {
			continue
		}
		hits++
		if hits == 1 {
			found = run
		}
		if hits == s.Accept.Hits {
			return found, true
		}
	}
	return best{}, false
}

// runOnce runs a candidate, and reports whether the run showed the failure.
func (s *search) runOnce(ctx context.Context, p scenarios.Plan, noise uint64) (run best, failed bool) {
	trial, err := s.Oracle(ctx, p, noise)
	s.res.Runs++
	s.patience.spend(trial)
	s.reportProgress()
	hash := p.Hash()
	t := s.tallies[hash]
	t.runs++
	run = best{plan: p, noise: noise, trial: trial}
	if err != nil {
		s.recordHarnessError(ctx, err)
	} else {
		run.symptom, failed = findSymptom(trial.Verdict, s.want)
		s.recordOthers(p, noise, Symptoms(trial.Verdict))
	}
	if failed {
		t.hits++
	} else if err == nil {
		t.passedWith = append(t.passedWith, noise)
	}
	s.tallies[hash] = t
	return run, failed
}

// schedulerSeeds generates the scheduler seeds to try: a preferred seed, then 0, 1, 2, …
// without the preferred one.
type schedulerSeeds struct {
	first uint64
	given uint64 // next value of the sequence 0, 1, 2, …
	begun bool
}

func (n *schedulerSeeds) next() uint64 {
	if !n.begun {
		n.begun = true
		return n.first
	}
	if n.given == n.first {
		n.given++
	}
	n.given++
	return n.given - 1
}

// recordOthers records the failures that differ from the one being shrunk, each with the shortest
// plan that has shown it.
func (s *search) recordOthers(p scenarios.Plan, noise uint64, symptoms []Symptom) {
	for _, symptom := range symptoms {
		found := Other{Symptom: symptom, Plan: p, Noise: noise}
		at := slices.IndexFunc(s.res.Others, func(o Other) bool { return o.Fingerprint == symptom.Fingerprint })
		switch {
		case symptom.Fingerprint == s.want:
		case at < 0 && len(s.res.Others) < maxOthers:
			s.res.Others = append(s.res.Others, found)
		case at >= 0 && p.Phases.Chaos < s.res.Others[at].Plan.Phases.Chaos:
			s.res.Others[at] = found
		}
	}
}

// recordHarnessError counts a run that ended in a harness error, unless the caller canceled
// the context.
func (s *search) recordHarnessError(ctx context.Context, err error) {
	if ctx.Err() != nil {
		return
	}
	if s.res.Broken++; s.res.Broken == 1 {
		s.res.BrokenFirst = err.Error()
	}
}

// exhausted reports whether the CPU budget has run out or the context is canceled.
func (s *search) exhausted(ctx context.Context) bool {
	if !s.over && (ctx.Err() != nil || s.CPU > 0 && s.Spent()-s.since >= s.CPU) {
		s.over = true
	}
	return s.over
}

func (s *search) reportProgress() {
	if s.Progress != nil {
		s.Progress(Progress{Step: s.step, Best: sizeOf(s.best.plan, s.best.trial), Runs: s.res.Runs, CPU: s.Spent() - s.since})
	}
}
