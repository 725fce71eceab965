package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
)

// Batch is a group of asynchronous publishes whose failures Wait reports, and Flush does not. It is
// safe for concurrent use. It is not atomic: each message is sent at once, and succeeds or fails by itself.
//
//	batch := c.NewBatch()
//	for _, m := range outputs {
//		batch.PublishAsync(ctx, m, nil) // Wait repeats any error
//	}
//	return batch.Wait(ctx)
type Batch struct {
	client  *Client
	creator *awaited // nil unless a handler has called NewBatch

	mu      sync.Mutex    // no other lock is taken under it
	pending int           // the publishes that have no result, or whose callbacks have yet to return
	idle    chan struct{} // closed when pending returns to 0
	err     error
}

// NewBatch returns an empty batch. It sends nothing, and a batch needs no closing.
func (c *Client) NewBatch() *Batch { return &Batch{client: c, creator: awaitedOfGoroutine()} }

// PublishAsync is like Client.PublishAsync, but adds the publish to the batch. Every failure counts
// for Wait, even if this call returns it or done receives it. The callback may be nil, and must not call Wait.
func (b *Batch) PublishAsync(ctx context.Context, m Message, done func(Receipt, error)) error {
	b.add()
	err := b.client.submitAsync(&publish{ctx: ctx, batch: b, callback: done}, &m)
	if err != nil {
		b.settle(err)
	}
	return err
}

// Wait waits until every publish of the batch has a result and its callback has returned, including
// those that are added meanwhile. It returns nil if all are stored. Otherwise it returns the first
// error that wraps ErrOutcomeUnknown, or else the first error.
//
// A batch stays failed, so retry with a new one. Wait may be called any number of times, also after
// Close. If the context ends first, the publishes go on, and the error wraps ErrOutcomeUnknown and
// the context's error.
func (b *Batch) Wait(ctx context.Context) error {
	for {
		idle, err := b.state()
		if idle == nil {
			if err != nil {
				b.markSeen(ctx)
			}
			return err
		}
		if ctx.Err() != nil {
			return fmt.Errorf("wait for a batch: %w: %w", ErrOutcomeUnknown, ctx.Err())
		}
		select {
		case <-idle:
		case <-ctx.Done():
		}
	}
}

// markSeen notes that the handler which waits has got the batch's failure.
func (b *Batch) markSeen(ctx context.Context) {
	cmp.Or(awaitedOfCaller(ctx), b.creator).markSeen(b)
}

// state returns a channel to wait for while publishes are pending, or else the batch's result.
func (b *Batch) state() (idle <-chan struct{}, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.pending > 0 {
		return b.idle, nil
	}
	return nil, b.err
}

func (b *Batch) add() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.pending == 0 {
		b.idle = make(chan struct{})
	}
	b.pending++
}

// settle takes the result of one publish. An unknown outcome replaces a refusal, so that
// ErrNotStored is true of every publish that has failed.
func (b *Batch) settle(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	isFirstUnknown := errors.Is(err, ErrOutcomeUnknown) && !errors.Is(b.err, ErrOutcomeUnknown)
	if b.err == nil || isFirstUnknown {
		b.err = err
	}
	b.pending--
	if b.pending == 0 {
		close(b.idle)
	}
}
