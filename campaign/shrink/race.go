package shrink

import (
	"context"
	"slices"
	"time"

	"pestle/campaign/shrink/internal/testfile"
	"pestle/reports"
	"pestle/scenarios"
)

// This file runs the candidates of a search with real processes, several at once.

// candidate is a plan, and what its runs have shown.
type candidate struct {
	best                 // the plan, and its first failing run
	file  *testfile.File // the scenario that has this plan, or nil
	runs  int            // the runs that reached a verdict
	hits  int            // those that showed the failure
	tried int            // the runs that have ended, also with a harness error
	took  time.Duration  // the time of the longest run

	running int
}

func (c *candidate) isFlaky() bool { return c.hits < c.runs }

// run is one run of a candidate.
type run struct {
	of     *candidate
	began  time.Time
	cancel context.CancelFunc

	trial       Trial
	err         error
	interrupted bool
}

// progressEvery is the longest time between two reports of progress.
const progressEvery = 20 * time.Second

// runWhile starts the candidate that next returns whenever the machine has room, until next returns nil and
// no run is left. A run is interrupted once its candidate is no longer wanted.
func (s *realSearch) runWhile(ctx context.Context, next func() *candidate, isWanted func(*candidate) bool) {
	var running []*run
	ended := make(chan *run)
	ticker := time.NewTicker(progressEvery)
	defer ticker.Stop()
	for {
		for len(running) < s.parallel && !s.mustStop(ctx) {
			c := next()
			if c == nil {
				break
			}
			running = append(running, s.start(ctx, c, ended))
		}
		if len(running) == 0 {
			return
		}
		s.reportProgress()
		select {
		case r := <-ended:
			running = slices.DeleteFunc(running, func(other *run) bool { return other == r })
			s.record(ctx, r, running)
		case <-ticker.C:
		}
		for _, r := range running {
			if !isWanted(r.of) {
				r.cancel()
			}
		}
	}
}

func (s *realSearch) start(ctx context.Context, c *candidate, ended chan<- *run) *run {
	if c.tried+c.running == 0 {
		s.res.Candidates++
	}
	c.running++
	ctx, cancel := context.WithCancel(ctx)
	r := &run{of: c, began: time.Now(), cancel: cancel}
	plan := c.plan
	go func() {
		r.trial, r.err = s.Oracle(ctx, plan, s.Noise)
		r.interrupted = r.err != nil && ctx.Err() != nil
		cancel()
		ended <- r
	}()
	return r
}

// record takes the outcome of a run, and decides how many runs fit beside the others.
func (s *realSearch) record(ctx context.Context, r *run, others []*run) {
	c, took := r.of, time.Since(r.began)
	c.running--
	s.worked += took
	if r.interrupted {
		return
	}
	s.res.Runs++
	c.tried++
	if s.fits != nil {
		worked := s.worked
		for _, other := range others {
			worked += time.Since(other.began)
		}
		s.parallel = s.fits(worked)
	}
	if r.err != nil {
		s.recordHarnessError(ctx, r.err)
		return
	}
	c.runs++
	c.took = max(c.took, took)
	same, different := s.splitSymptoms(c.plan, r.trial)
	s.recordOthers(c.plan, s.Noise, different)
	if len(same) == 0 {
		return
	}
	c.hits++
	if c.hits == 1 {
		c.trial, c.symptom, c.noise = r.trial, same[0], s.Noise
	}
}

// splitSymptoms divides the symptoms of a run into those of the failure that is shrunk, and the others. A lost
// message is the same failure however the loss is noticed, if it follows the same kind of fault.
func (s *realSearch) splitSymptoms(p scenarios.Plan, t Trial) (same, others []Symptom) {
	for _, symptom := range Symptoms(t.Verdict) {
		suspects := best{plan: p, trial: t, symptom: symptom}.suspects()
		followsSameKind := slices.ContainsFunc(suspects, func(x reports.Suspect) bool { return slices.Contains(s.harmful, x.Kind) })
		isSameLoss := areLosses(symptom.Fingerprint, s.want) && followsSameKind
		if symptom.Fingerprint == s.want || isSameLoss {
			same = append(same, symptom)
		} else {
			others = append(others, symptom)
		}
	}
	if len(same) > 0 { // such as a broker that exits, and so does not become ready either
		others = slices.DeleteFunc(others, func(x Symptom) bool { return x.Property == s.want.Property })
	}
	return same, others
}

// retryRank is the number of untried candidates that come before the next run of a candidate that has passed.
const retryRank = 3

// race accepts the earliest of some candidates that shows the failure, and reports whether one does. Each gets
// up to the given number of runs. Once one has failed, only the earlier ones that are under way can still win.
func (s *realSearch) race(ctx context.Context, attempts int, mayStart func() bool, candidates ...*candidate) bool {
	candidates = s.distinct(candidates)
	winner := func() int {
		return slices.IndexFunc(candidates, func(c *candidate) bool { return c.hits >= s.Accept.Hits })
	}
	next := func() (first *candidate) {
		if winner() >= 0 || !mayStart() {
			return nil
		}
		lowest := 0
		for i, c := range candidates {
			started := c.tried + c.running
			canWin := c.hits+c.running+attempts-started >= s.Accept.Hits
			rank := i + retryRank*(started-c.hits)
			if started < attempts && canWin && (first == nil || rank < lowest) {
				first, lowest = c, rank
			}
		}
		return first
	}
	s.runWhile(ctx, next, func(c *candidate) bool { return winner() < 0 || slices.Index(candidates, c) <= winner() })
	if winner() < 0 {
		return false
	}
	s.accepted = append(s.accepted, candidates[winner()])
	s.best = candidates[winner()].best
	return true
}

// distinct leaves out nil, the repetitions, and the candidates that have been accepted before.
func (s *realSearch) distinct(candidates []*candidate) (list []*candidate) {
	for _, c := range candidates {
		switch {
		case c == nil, slices.Contains(s.accepted, c):
		case slices.Contains(list, c):
			s.res.Repeated++
		default:
			list = append(list, c)
		}
	}
	return list
}
