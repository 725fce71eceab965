package fleet

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"pestle/campaign/result"
	"pestle/reports"
)

// jobResult is the outcome of one job. A non-nil err aborts the whole campaign.
type jobResult struct {
	job    job
	record result.Record
	err    error
}

// runJobs runs jobs on a pool of workers until none are left, the result callback returns
// false, or ctx is done. Jobs are dispatched in order, and the callback gets their results
// in completion order.
func (f *fleet) runJobs(ctx context.Context, workers int, jobs func(give func(job) bool), took func(job, result.Record) (more bool, err error)) error {
	if f.recordsOnly {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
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
func (f *fleet) collect(cancel context.CancelFunc, done <-chan jobResult, took func(job, result.Record) (bool, error)) error {
	var failed error
	over := false // set after cancelling; later results are discarded
	ticks := time.NewTicker(time.Second)
	defer ticks.Stop()
	for {
		select {
		case t, ok := <-done:
			if !ok {
				return failed
			}
			if over {
				continue
			}
			more, err := false, t.err
			if err == nil {
				more, err = took(t.job, t.record)
			}
			if failed = err; !more {
				over = true
				cancel()
			}
		case <-ticks.C:
		}
		if !over {
			f.show(f.progress.Doing, "")
		}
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
		began := time.Now()
		a, err := f.runOn(ctx, w, j, s)
		t := jobResult{job: j}
		switch {
		case ctx.Err() != nil:
			return
		case errors.Is(err, errLost):
			w.close()
			w = nil
			t.record = result.Record{
				Scenario: f.Scenarios[j.Scenario].Name, Seed: j.Seed, Outcome: reports.HarnessError,
				Error: err.Error(), Worked: int64(time.Since(began)),
			}
		case err != nil:
			t.err = err
		case a.Record == nil:
			t.err = fmt.Errorf("run %s, seed %d: %s", f.Scenarios[j.Scenario].Name, j.Seed, a.Error)
		default:
			t.record = *a.Record
		}
		done <- t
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

// runOn has a worker do a job, and releases the job's seat. An inconclusive run that other runs
// may have starved is repeated alone. A failed run never is, because it is a finding.
func (f *fleet) runOn(ctx context.Context, w *worker, j job, s *seat) (response, error) {
	a, err := w.ask(ctx, j, f.bounds[j.Scenario], func(p pulse) { f.capacity.observe(s, p) })
	if disturbed := f.capacity.release(s); !disturbed || a.Record == nil || a.Record.Outcome != reports.Inconclusive {
		return a, err
	}
	if s = f.capacity.request(j.Scenario, true); !s.await(ctx) {
		return response{}, ctx.Err()
	}
	return f.runOn(ctx, w, j, s)
}
