// Package exhaustive runs the search of package sim/explore on several processes, and presents its
// result. It raises the number of deviations step by step over all scenes, so the first failure has
// the fewest. That failure, and the number of schedules of a complete search, do not depend on the
// number of processes.
//
//	result, err := exhaustive.Run(ctx, exhaustive.Options{
//		Scenes: []string{"election"}, Bound: 1, Parallel: 4, Worker: []string{self, "explore-worker"},
//	})
//	if err != nil { … }
//	fmt.Print(result.Summary())
//	if result.Failure != nil {
//		err = exhaustive.Save(dir, result.Failure)
//	}
package exhaustive

import (
	"cmp"
	"context"
	"sync"
	"time"

	"pestle/checker"
	"pestle/sim/explore"
)

// MaxBound is the highest bound, which is practical only with one or two kinds of deviation.
const MaxBound = 5

// Options describe a search.
type Options struct {
	Scenes   []string
	Bound    int      // most deviations in a schedule
	Kinds    []string // kinds of deviation; empty means all
	Shard    Shard
	Parallel int      // number of worker processes; at least 1
	Worker   []string // the command that runs explore.Work

	// Progress, if set, is called as a level advances, by one goroutine at a time.
	Progress func(scene string, l Level)
}

// Shard selects a part of the schedules that have exactly as many deviations as the bound. The
// shorter schedules are few, and every shard runs them all. The zero value selects everything.
type Shard struct {
	Index int `json:"index"` // from 1
	Count int `json:"count"`
}

// Result is the outcome of a search.
type Result struct {
	Status     checker.Status     `json:"status"` // inconclusive if the search was cut short without a failure
	Bound      int                `json:"bound"`
	Kinds      []string           `json:"kinds"`
	Shard      Shard              `json:"shard,omitzero"`
	Schedules  int64              `json:"schedules"`
	Executions int64              `json:"executions"`
	CPU        time.Duration      `json:"cpu"`
	Elapsed    time.Duration      `json:"elapsed"`
	Scenes     []Scene            `json:"scenes"`
	LeftOut    []string           `json:"left_out"`
	Failure    *explore.Execution `json:"failure,omitempty"`
}

// Scene holds the levels of a scene that the search has begun.
type Scene struct {
	Name   string  `json:"name"`
	Levels []Level `json:"levels"`
}

// Level counts the schedules of a scene that have a given number of deviations.
type Level struct {
	Deviations int   `json:"deviations"`
	Schedules  int64 `json:"schedules"`
	Executions int64 `json:"executions"` // schedules that ran to their end; see explore.Result
	Complete   bool  `json:"complete"`   // all schedules of the shard are covered, and pass

	Jobs, JobsDone int `json:"-"`
}

// Run searches until the bound is reached, a schedule fails or ctx ends. The last is no error.
func Run(ctx context.Context, o Options) (Result, error) {
	if len(o.Kinds) == 0 {
		o.Kinds = explore.Kinds()
	}
	began, s := time.Now(), search{Options: o}
	r := Result{Status: checker.Pass, Bound: o.Bound, Kinds: o.Kinds, Shard: o.Shard}
	for _, name := range o.Scenes {
		r.Scenes = append(r.Scenes, Scene{name, []Level{}})
	}
	for range o.Parallel {
		s.workers = append(s.workers, newWorker(ctx, o.Worker))
	}
	err := s.runLevels(&r)
	for _, w := range s.workers {
		r.CPU += w.stop()
	}
	switch {
	case r.Failure != nil:
		r.Status, err = checker.Fail, nil
	case err != nil && ctx.Err() != nil:
		r.Status, err = checker.Inconclusive, nil
	}
	r.Elapsed, r.LeftOut = time.Since(began), r.leftOut()
	return r, err
}

type search struct {
	Options
	workers []*worker
}

func (s *search) runLevels(r *Result) error {
	for deviations := range s.Bound + 1 {
		for i, name := range s.Scenes {
			jobs, err := s.jobsOf(name, deviations)
			if err != nil {
				return err
			}
			l := level{Level: Level{Deviations: deviations, Jobs: len(jobs)}, jobs: jobs, progress: s.Progress}
			l.run(s.workers)
			r.Scenes[i].Levels = append(r.Scenes[i].Levels, l.Level)
			r.Schedules, r.Executions, r.Failure = r.Schedules+l.Schedules, r.Executions+l.Executions, l.failure
			if !l.Complete {
				return l.err
			}
		}
	}
	return nil
}

// jobsOf divides a level by the first deviation. A shard gets consecutive jobs, because those have
// the most states in common.
func (s *search) jobsOf(scene string, deviations int) (jobs []explore.Job, err error) {
	whole := explore.Job{Prefix: explore.Schedule{Scene: scene}, More: deviations, Kinds: s.Kinds}
	if jobs = []explore.Job{whole}; deviations > 0 {
		err = s.workers[0].ask(explore.Request{Job: whole, Split: true}, func(r explore.Response) { jobs = r.Parts })
	}
	if part := s.Shard; part.Count > 0 && deviations == s.Bound {
		jobs = jobs[len(jobs)*(part.Index-1)/part.Count : len(jobs)*part.Index/part.Count]
	}
	return jobs, err
}

// level hands the jobs of a Level to the workers, in order.
type level struct {
	jobs     []explore.Job
	progress func(string, Level)

	mu sync.Mutex
	Level
	started   int
	failure   *explore.Execution // of the earliest job that has one
	failedJob int
	err       error
}

func (l *level) run(workers []*worker) {
	var running sync.WaitGroup
	for _, w := range workers[:min(len(workers), len(l.jobs))] {
		running.Go(func() {
			for job, ok := l.takeJob(nil); ok; {
				job, ok = l.takeJob(l.perform(w, job))
			}
		})
	}
	running.Wait()
	l.Complete = l.failure == nil && l.err == nil
}

// takeJob records the error of a worker's previous job, and returns the index of its next one.
func (l *level) takeJob(err error) (job int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.err = cmp.Or(l.err, err)
	l.started++
	return l.started - 1, l.started <= len(l.jobs) && l.failure == nil && l.err == nil
}

func (l *level) perform(w *worker, job int) error {
	var counted explore.Result
	return w.ask(explore.Request{Job: l.jobs[job]}, func(r explore.Response) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.Schedules += r.Schedules - counted.Schedules
		l.Executions += r.Executions - counted.Executions
		if counted = r.Result; !r.Partial {
			l.JobsDone++
		}
		if r.Failure != nil && (l.failure == nil || job < l.failedJob) {
			l.failure, l.failedJob = r.Failure, job
		}
		if l.progress != nil {
			l.progress(l.jobs[job].Prefix.Scene, l.Level)
		}
	})
}
