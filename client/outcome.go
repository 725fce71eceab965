package client

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// outcomes is the part of the publisher that takes each result to its caller.
type outcomes struct {
	accepted   uint64     // the number of the latest publish
	unreported int        // accepted publishes whose callers do not have their results
	due        []*publish // those whose callbacks must run; a goroutine works on the first
	flushes    []*flush
	failures   failures

	stopping bool  // Close was called
	unheard  error // the first failure since then that had no callback
}

// flush waits for the publishes up to a number.
type flush struct {
	last uint64
	left int
	done chan struct{}
}

// decide gives a publish its outcome, unless it has one. The reason is nil for a success.
func (pub *publisher) decide(p *publish, reason error) {
	if p.decided {
		return
	}
	if p.decided, p.body = true, nil; reason != nil {
		p.err = p.describe(reason)
	}
	if pub.counters.countOutcome(p.err); p.stopWatching != nil {
		p.stopWatching()
	}
	switch {
	case p.stage == wantsRoom:
		p.returned <- p.err
	case !p.async:
		p.returned <- p.err
		pub.markReported(p)
	default:
		if p.err == nil && p.owner != nil {
			p.owner.unstored.Add(-1)
		}
		if p.callback == nil {
			p.awaited.noteOutcome(p.batch, p.err)
			p.awaited.noteReport()
		} else {
			p.awaited.noteOutcome(p.batch, nil)
		}
		switch {
		case p.callback != nil:
		case p.batch != nil:
			p.batch.settle(p.err) // it need not wait for the callbacks of others
		case p.err != nil:
			pub.failures.add(p)
		}
		if p.callback == nil && pub.stopping && pub.unheard == nil {
			pub.unheard = p.err
		}
		if pub.due = append(pub.due, p); len(pub.due) == 1 {
			go pub.runCallbacks(p)
		}
	}
}

func (pub *publisher) runCallbacks(p *publish) {
	defer pub.roles.assume(goroutineID(), runsCallbacks)()
	for p != nil {
		if p.callback != nil {
			p.callback(p.receipt, p.err)
			p.awaited.noteReport()
			if p.batch != nil {
				p.batch.settle(p.err)
			}
		} else if p.err != nil {
			pub.cfg.Log.Error("pestle: a publish failed", "error", p.err)
		}
		pub.mu.Lock()
		pub.markReported(p)
		if pub.due, p = without(pub.due, p), nil; len(pub.due) > 0 {
			p = pub.due[0]
		}
		pub.unlock()
	}
}

func (pub *publisher) markReported(p *publish) {
	p.reported = true
	pub.unreported--
	for _, f := range pub.flushes {
		if p.number <= f.last {
			if f.left--; f.left == 0 {
				close(f.done)
			}
		}
	}
	if p.stage == over {
		pub.buffer.release(p)
	}
}

// flush waits until the callers of all accepted publishes have their results.
func (pub *publisher) flush(ctx context.Context) (err error) {
	pub.mu.Lock()
	defer pub.mu.Unlock()
	if pub.unreported == 0 {
		return nil
	}
	f := &flush{last: pub.accepted, left: pub.unreported, done: make(chan struct{})}
	pub.flushes = append(pub.flushes, f)
	pub.mu.Unlock()
	select {
	case <-f.done:
	case <-ctx.Done():
		err = ctx.Err()
	}
	pub.mu.Lock()
	pub.flushes = without(pub.flushes, f)
	return err
}

// flushWithin reports whether flush has ended in time.
func (pub *publisher) flushWithin(limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	return pub.flush(ctx) == nil
}

// awaitPending gives the accepted publishes their time in a shutdown.
func (pub *publisher) awaitPending() error {
	if !pub.flushWithin(pub.cfg.ShutdownTimeout) {
		return fmt.Errorf("%w: some publishes had no result after %v", ErrAbandoned, pub.cfg.ShutdownTimeout)
	}
	return nil
}

func (pub *publisher) unheardFailure() (err error) {
	pub.change(func() { err = pub.unheard })
	return err
}

// close refuses further publishes, waits for the accepted ones, and fails those that are left.
func (pub *publisher) close() (err error) {
	pub.change(func() {
		for pub.refusing = true; len(pub.buffer.turns) > 0; {
			pub.end(pub.buffer.turns[0].line[0], ErrClosed)
		}
	})
	err = pub.awaitPending()
	pub.change(func() {
		pub.closed = true
		pub.dispatchOffline()
	})
	pub.stop()
	pub.running.Wait()
	if !pub.flushWithin(maxRetryDelay + returnTimeout) {
		err = errors.Join(err, errors.New("a callback of PublishAsync has not returned"))
	}
	return errors.Join(err, pub.unheardFailure())
}
