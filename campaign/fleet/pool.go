package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/worlds"
	"pestle/reports"
)

// jobResult is one attempt at a job. A non-nil err aborts the whole campaign.
type jobResult struct {
	job    job
	record *result.Record // nil if there is nothing to account for
	err    error
}

// runJobs runs jobs on a pool of workers until none are left, the result callback returns
// false, or ctx is done. Jobs are dispatched in order, and the callback gets their results
// in completion order, including those of the jobs that were cut off.
func (f *fleet) runJobs(ctx context.Context, workers int, jobs func(give func(job) bool), took func(job, result.Record) (more bool, err error)) error {
	if f.recordsOnly {
		return nil
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	open, done := make(chan job), make(chan jobResult)
	go func() {
		defer close(open)
		jobs(func(j job) bool {
			select {
			case open <- j:
				return true
			case <-ctx.Done():
				return false
			}
		})
	}()
	var group sync.WaitGroup
	for n := range workers {
		group.Go(func() { f.driveWorker(ctx, n+1, open, done) })
	}
	go func() { group.Wait(); close(done) }()
	return f.collect(cancel, done, took)
}

// collect receives job results until all workers have exited. It cancels the workers on the
// first error, or when the result callback returns false.
func (f *fleet) collect(cancel context.CancelCauseFunc, done <-chan jobResult, took func(job, result.Record) (bool, error)) error {
	var failed error
	ticks := time.NewTicker(time.Second)
	defer ticks.Stop()
	for {
		select {
		case t, ok := <-done:
			if !ok {
				return failed
			}
			more := true
			var err error
			if t.record != nil {
				more, err = took(t.job, *t.record)
			}
			failed = cmp.Or(failed, t.err, err)
			if failed != nil {
				cancel(stopCause(result.CutByError))
			} else if !more {
				cancel(stopCause(result.CutByFinding))
			}
		case <-ticks.C:
		}
		f.show(f.progress.Doing, "")
	}
}

// driveWorker sends jobs to one worker process, and replaces the process if it dies or
// hangs.
func (f *fleet) driveWorker(ctx context.Context, number int, jobs <-chan job, done chan<- jobResult) {
	// The thread is never unlocked, so it exits with this goroutine, and the parent-death
	// signal kills any remaining worker.
	runtime.LockOSThread()
	log := filepath.Join(f.setup.Dir, "logs", fmt.Sprintf("worker-%d.log", number))
	var w *worker
	defer func() {
		if w != nil {
			w.close()
		}
	}()
	for {
		j, s := f.nextJob(jobs)
		if s == nil || !s.await(ctx) {
			return
		}
		if w == nil {
			var err error
			if w, err = start(ctx, f.Worker, log, f.setup); err != nil {
				if ctx.Err() == nil {
					done <- jobResult{job: j, err: err}
				}
				return
			}
		}
		if j.Trial != nil {
			w.trials++
		}
		lost := f.runOn(ctx, w, j, s, done)
		if lost || w.trials == trialsPerWorker {
			w.close()
			w = nil
		}
	}
}

// nextJob takes a job and requests a seat for it. The seat is nil if no job is left.
func (f *fleet) nextJob(jobs <-chan job) (job, *seat) {
	f.taking.Lock()
	defer f.taking.Unlock()
	j, ok := <-jobs
	if !ok {
		return j, nil
	}
	return j, f.capacity.request(j.Scenario, false)
}

// runOn has a worker do a job, releases the job's seat, and reports whether the worker is lost. An
// inconclusive run that other runs may have starved is repeated alone. A failed run never is,
// because it is a finding.
func (f *fleet) runOn(ctx context.Context, w *worker, j job, s *seat, done chan<- jobResult) (lost bool) {
	t, lost := f.attempt(ctx, w, j, s)
	disturbed := f.capacity.release(s)
	again := disturbed && t.record != nil && t.record.Counts() && t.record.Outcome == reports.Inconclusive
	if again {
		t.record.Overloaded = true
	}
	done <- t
	if !again {
		return lost
	}
	s = f.capacity.request(j.Scenario, true)
	return s.await(ctx) && f.runOn(ctx, w, j, s, done)
}

// attempt has a worker do a job once. However the job ends, what it has recorded is checked.
func (f *fleet) attempt(ctx context.Context, w *worker, j job, s *seat) (t jobResult, lost bool) {
	source := f.Scenarios[j.Scenario]
	if j.Keep != "" { // an earlier attempt has been accounted for, and must not be taken for this one
		if err := os.RemoveAll(filepath.Join(f.setup.Dir, j.Keep)); err != nil {
			return jobResult{job: j, err: fmt.Errorf("remove the files of an earlier attempt: %w", err)}, false
		}
	}
	began := time.Now()
	this := stored.Run{Scenario: source.Name, Seed: j.Seed}
	if !worlds.IsSimulated(source.World) && j.Trial == nil { // the others are over before a line could show them
		f.activity.begin(this, began)
		defer f.activity.end(this)
	}
	a, err := w.ask(ctx, j, f.bounds[j.Scenario], func(p pulse) {
		f.capacity.observe(s, p)
		f.activity.observe(this, p)
	})
	if err != nil {
		w.stop()
	}
	lost = err != nil
	t = jobResult{job: j, record: a.Record}
	why := result.CutByError
	switch {
	case ctx.Err() != nil && j.Keep != "" && worlds.IsSimulated(source.World): // it only saves a run that has its record
		return jobResult{job: j}, lost
	case a.Record != nil && (a.Record.Final() || a.Record.Outcome != reports.HarnessError):
		return t, lost
	case a.Record != nil:
	case ctx.Err() != nil:
		why = cutBy(ctx)
	case errors.Is(err, errLost):
		t.record = &result.Record{Scenario: source.Name, Seed: j.Seed, Outcome: reports.HarnessError, Error: err.Error(), Worked: int64(time.Since(began))}
	default:
		t.err = cmp.Or(err, fmt.Errorf("run %s, seed %d: %s", source.Name, j.Seed, a.Error))
	}
	cut := f.checkCutOff(j, why)
	cut.Worked = int64(time.Since(began))
	if t.record == nil || cut.Outcome == reports.Failed {
		t.record = &cut
	}
	t.record.Elapsed = cmp.Or(t.record.Elapsed, cut.Elapsed)
	return t, lost
}
