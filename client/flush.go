package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
)

// Flush waits until all earlier publishes have succeeded or failed, and their callbacks have
// returned. It returns the context's error, or that of a PublishAsync without a callback which may
// be the caller's. It never returns the failure of a Batch.
//
// With the context of a running Handler, those are the publishes with that context, and those with
// no handler's context since the handler started. Each failure is returned to the handler once.
//
// Any other context does not say who calls. A failure is then returned by the next call of the
// goroutine that has published. It is also returned by the calls that wait for it, or else by the next,
// and by every call while a message is unanswered whose output it may be.
// Use a Batch to get exactly the failures of your own publishes.
func (c *Client) Flush(ctx context.Context) error {
	f := &c.publisher.failures
	before := f.latest.Load()
	if err := c.publisher.flush(ctx); err != nil {
		return err
	}
	err := f.take(ctx, before)
	caller := awaitedOfCaller(ctx)
	if err != nil {
		caller.markSeen(nil)
	}
	refusal := caller.takeRefusal()
	if err != nil && refusal != nil {
		return errors.Join(err, refusal)
	}
	return cmp.Or(err, refusal)
}

// take returns the result of a Flush, which began when before was the latest failure.
func (f *failures) take(ctx context.Context, before *error) error {
	latest := f.latest.Load()
	if latest == nil {
		return nil
	}
	own := f.takeOfGoroutine(goroutineID())
	if caller := outputsOf(ctx); caller != nil {
		return f.takeFor(caller)
	}
	var err error
	if latest != before {
		err = *latest
	}
	for _, source := range listOpenClients() {
		for _, o := range source.listUnanswered() {
			err = cmp.Or(err, f.findUnowned(o))
		}
	}
	return cmp.Or(own, markUncertain(cmp.Or(f.takeUnreported(), err)))
}

// markUncertain adds to a failure, if there is one, that Flush does not know whose it is.
func markUncertain(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w (the failed publish may be another caller's; use Client.NewBatch to wait for only your own)", err)
}

// openClients has a key for each open *Client, because a program may consume with one and publish with another.
var openClients sync.Map

func listOpenClients() (list []*Client) {
	for c := range openClients.Range {
		list = append(list, c.(*Client))
	}
	return list
}

// listUnanswered returns the outputs of the messages that the application has yet to answer.
func (c *Client) listUnanswered() (list []*outputs) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for each := range c.consumers {
		list = appendUnanswered(list, each, each.running)
	}
	for _, each := range c.fetchers {
		list = appendUnanswered(list, each, each.taken)
	}
	return list
}

func appendUnanswered[V any](list []*outputs, guard sync.Locker, leases map[*lease]V) []*outputs {
	guard.Lock()
	defer guard.Unlock()
	for l := range leases {
		if l.state <= confirming {
			list = append(list, l.outputs)
		}
	}
	return list
}

// moments counts the calls of PublishAsync. All clients share it, because a handler may publish with any.
var moments atomic.Uint64

// outputs stands for the publishes of one handler or fetched batch.
type outputs struct {
	began    uint64       // the moment at which the application got the message
	unstored atomic.Int64 // calls of PublishAsync with the handler's context that have no receipt
	ended    atomic.Bool  // the handler has returned
	awaited  awaited
}

// mayBeIncomplete reports whether a publish that may be among the outputs is not known to be stored.
func (o *outputs) mayBeIncomplete() bool {
	for _, c := range listOpenClients() {
		if c.publisher.failures.findUnowned(o) != nil {
			return true
		}
	}
	return o.unstored.Load() > 0
}

type outputsKey struct{}

// outputsOf returns nil unless the context is that of a running handler. A goroutine that outlives
// its handler may work for any other.
func outputsOf(ctx context.Context) *outputs {
	if o, ok := ctx.Value(outputsKey{}).(*outputs); ok && !o.ended.Load() {
		return o
	}
	return nil
}

// failures remembers the failed publishes that had no callback. No other lock is taken under its own.
type failures struct {
	latest atomic.Pointer[error]

	mu         sync.Mutex
	owned      map[*outputs]error // the first of each handler since its Flush
	unowned    unownedFailure
	unreported error // the first that is left for a Flush without a handler's context

	// The first failure of each goroutine outside handlers since its Flush, so that no other Flush can take it
	// away. A goroutine may end without a Flush, so the newer map replaces the older one when it is full.
	byGoroutine, byEarlierGoroutine map[string]error
}

// rememberedGoroutines is the size at which that happens.
const rememberedGoroutines = 100_000

// addOfGoroutine needs the lock.
func (f *failures) addOfGoroutine(id string, err error) {
	if f.byGoroutine == nil || len(f.byGoroutine) >= rememberedGoroutines {
		f.byEarlierGoroutine = f.byGoroutine
		f.byGoroutine = map[string]error{}
	}
	f.byGoroutine[id] = cmp.Or(f.byGoroutine[id], err)
}

func (f *failures) takeOfGoroutine(id string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	err := cmp.Or(f.byEarlierGoroutine[id], f.byGoroutine[id])
	delete(f.byEarlierGoroutine, id)
	delete(f.byGoroutine, id)
	return err
}

// unownedFailure is the latest failure of a publish that had no handler's context.
type unownedFailure struct {
	err    error
	moment uint64            // the highest of all such failures
	told   map[*outputs]bool // the handlers that have got it
}

func (u *unownedFailure) findFor(o *outputs) error {
	if o.began >= u.moment || u.told[o] {
		return nil
	}
	return u.err
}

func (f *failures) add(p *publish) {
	f.mu.Lock()
	defer f.mu.Unlock()
	err := p.err
	f.latest.Store(&err)
	if p.goroutine != "" {
		f.addOfGoroutine(p.goroutine, err)
	}
	if p.owner == nil {
		f.unowned = unownedFailure{err, max(p.moment, f.unowned.moment), map[*outputs]bool{}}
		f.unreported = cmp.Or(f.unreported, err)
		return
	}
	if f.owned == nil {
		f.owned = map[*outputs]error{}
	}
	f.owned[p.owner] = cmp.Or(f.owned[p.owner], err)
	f.forgetEnded()
}

// forgetEnded leaves what handlers have not flushed to a later Flush. It needs the lock.
func (f *failures) forgetEnded() {
	for o, err := range f.owned {
		if o.ended.Load() {
			f.unreported = cmp.Or(f.unreported, err)
			delete(f.owned, o)
		}
	}
}

// findUnowned returns the failure of a publish without a handler's context that may be among the outputs.
func (f *failures) findUnowned(o *outputs) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.unowned.findFor(o)
}

// takeFor returns a failure that may be a handler's, and that the handler has not got yet.
func (f *failures) takeFor(o *outputs) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	own, unowned := f.owned[o], f.unowned.findFor(o)
	delete(f.owned, o)
	if unowned != nil {
		f.unowned.told[o] = true
	}
	return cmp.Or(own, markUncertain(unowned))
}

// takeUnreported returns a failure for a caller that is not known. That of a running handler stays.
func (f *failures) takeUnreported() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.forgetEnded()
	err := f.unreported
	f.unreported = nil
	for _, ofHandler := range f.owned {
		err = cmp.Or(err, ofHandler)
	}
	return err
}
