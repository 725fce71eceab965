// Package explore runs every schedule of a small scene that has a given number of deviations from
// the default one, on the broker's real core. It searches depth first, and returns to a choice
// point by restoring the cluster's memory in place. It uses one core; package campaign/exhaustive
// spreads a search over processes.
//
//	s, err := explore.NewSearcher()
//	if err != nil { … }
//	defer s.Close()
//	result, err := s.Search(explore.Job{Prefix: explore.Schedule{Scene: "election"}, More: 1})
//	if result.Failure != nil {
//		fmt.Println(result.Failure.Schedule, result.Failure.Violation.Detail)
//	}
package explore

import (
	"fmt"
	"slices"

	"pestle/sim/internal/chance"
	"pestle/sim/internal/rewind"
	"pestle/sim/internal/scene"
)

type (
	// Scene is a cluster with a script.
	Scene = scene.Scene
	// Step is one line in the description of an execution.
	Step = scene.Step
	// Violation is a failed check.
	Violation = scene.Violation
)

const (
	// maxStates is the number of known states at which a Searcher forgets them all. They take
	// about 35 MB.
	maxStates = 1 << 20
	// verifyEvery is how often an execution is repeated on a new cluster, to detect state that
	// restoring has missed.
	verifyEvery = 200
	// reportEvery is the number of executions between two calls of Searcher.Progress.
	reportEvery = 500
)

// Job stands for the schedules that start with Prefix and have exactly More further deviations.
type Job struct {
	Prefix Schedule
	More   int
	Kinds  []string // the kinds of the further deviations; empty means all
}

// Result is the outcome of a Job. The search stops at the first failure.
type Result struct {
	Schedules  int64 // schedules that are covered
	Executions int64 // those that ran to their end; each other one reached a state that was searched before
	Failure    *Execution
}

// Searcher performs jobs. It remembers states while consecutive jobs belong to one search.
type Searcher struct {
	Progress func(sofar Result) // called now and then during a long job; may be nil

	release func()
	shared  scene.Shared
	world   *scene.World
	start   rewind.Image     // the world before its script
	images  []rewind.Image   // the world at the open choice points, by the deviations that remain, less 1
	known   map[uint64]int64 // for each state that was searched, the schedules that continue from it

	verifyEvery, finished int

	job    Job
	result Result
	err    error
}

// NewSearcher returns a Searcher. Until Close, it owns crypto/rand; see package chance.
func NewSearcher() (s *Searcher, err error) {
	s = &Searcher{known: map[uint64]int64{}, verifyEvery: verifyEvery}
	if s.release, err = chance.Lend(&s.shared); err != nil {
		return nil, err
	}
	return s, nil
}

// Close releases crypto/rand.
func (s *Searcher) Close() { s.release() }

// begin takes the world to the end of a job's prefix.
func (s *Searcher) begin(job Job) error {
	sameScene := s.world != nil && job.Prefix.Scene == s.job.Prefix.Scene
	if sameScene {
		s.start.Restore()
	} else {
		found, err := FindScene(job.Prefix.Scene)
		if err != nil {
			return err
		}
		s.world = scene.New(found, &s.shared, nil)
		s.start.Save(s.world)
	}
	if !sameScene || job.More != s.job.More || len(job.Prefix.Deviations) != len(s.job.Prefix.Deviations) || !slices.Equal(job.Kinds, s.job.Kinds) {
		clear(s.known)
		s.images = make([]rewind.Image, job.More)
	}
	s.job, s.result, s.err = job, Result{}, nil
	return follow(s.world, job.Prefix)
}

// Split divides a job whose More is positive into one job for each possible next deviation.
func (s *Searcher) Split(job Job) (parts []Job, err error) {
	if err := s.begin(job); err != nil {
		return nil, err
	}
	for ; s.world.Next(); s.world.Proceed() {
		for _, d := range s.deviations() {
			parts = append(parts, Job{job.Prefix.with(d), job.More - 1, job.Kinds})
		}
	}
	return parts, nil
}

func (s *Searcher) deviations() []scene.Deviation {
	return slices.DeleteFunc(s.world.Deviations(), func(d scene.Deviation) bool {
		return len(s.job.Kinds) > 0 && !slices.Contains(s.job.Kinds, string(d.Kind))
	})
}

// Search performs a job. An error is a failure of the search, never of the broker.
func (s *Searcher) Search(job Job) (Result, error) {
	if err := s.begin(job); err != nil {
		return Result{}, err
	}
	s.extend(job.Prefix, job.More)
	return s.result, s.err
}

// visit is a state on the current path, with the number of schedules that were covered before it.
type visit struct {
	key    uint64
	before int64
}

// extend covers all ways to continue the world with a number of deviations. It reports whether
// they all pass.
func (s *Searcher) extend(sofar Schedule, more int) bool {
	var path []visit
	for w := s.world; w.Next(); w.Proceed() {
		key := w.Key()
		if schedules, found := s.known[key]; found {
			s.result.Schedules += schedules
			s.remember(path)
			return true
		}
		if path = append(path, visit{key, s.result.Schedules}); more > 0 && !s.branch(sofar, more) {
			return false
		}
	}
	if (more == 0 || s.world.Violation() != nil) && !s.finish(sofar) {
		return false
	}
	s.remember(path)
	return true
}

// branch tries each deviation at the choice point. If all pass, it leaves the world as it was.
func (s *Searcher) branch(sofar Schedule, more int) bool {
	image, restorable := &s.images[more-1], s.world.Restorable()
	for i, d := range s.deviations() {
		if i == 0 && restorable {
			image.Save(s.world)
		}
		if s.world.Deviate(d); !s.extend(sofar.with(d), more-1) {
			return false
		}
		if restorable {
			image.Restore()
		} else if s.err = s.rerun(sofar, d.Choice); s.err != nil {
			return false
		}
	}
	return true
}

// rerun returns to a choice point by running its schedule from the start of the script.
func (s *Searcher) rerun(sofar Schedule, choice int) error {
	s.start.Restore()
	err := follow(s.world, sofar)
	for err == nil && s.world.Next() && s.world.Choice() < choice {
		s.world.Proceed()
	}
	return err
}

func (s *Searcher) remember(path []visit) {
	for _, v := range path {
		s.known[v.key] = s.result.Schedules - v.before
	}
	if len(s.known) > maxStates {
		clear(s.known)
	}
}

// finish runs the final checks of an execution, and reports whether it passes.
func (s *Searcher) finish(schedule Schedule) bool {
	if err := s.world.Finish(); err != nil {
		s.err = fmt.Errorf("check %s: %w", schedule, err)
		return false
	}
	s.result.Schedules++
	if s.result.Executions++; s.result.Executions%reportEvery == 0 && s.Progress != nil {
		s.Progress(s.result)
	}
	failed := s.world.Violation() != nil
	if s.finished++; !failed && s.finished%s.verifyEvery != 0 {
		return true
	}
	switch again, err := replay(schedule, &s.shared); {
	case err != nil || again.Hash != hashOf(s.world) || failed != (again.Violation != nil):
		s.err = fmt.Errorf("%s runs differently on a new cluster than on a restored one; the core is nondeterministic, or keeps state that only a closure refers to", schedule)
	case failed:
		s.result.Failure = again
	}
	return s.err == nil && !failed
}
