package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"pestle/broker/nsq"
)

const (
	// clusterTurn is how long Fetch waits at one of several clusters before it asks the next.
	clusterTurn = 100 * time.Millisecond
	// minPullInterval prevents a busy loop at a node that ends every pull at once, as it may while it stops.
	minPullInterval = 10 * time.Millisecond
)

// Fetch returns up to count messages as soon as there are any, or none after the wait. An empty
// result does not prove that the channel is empty. The caller must answer or extend each message
// within Config.MessageTimeout. An ordered channel refuses Fetch.
//
// The first call opens a subscription, which lasts until StopFetching or Close. Concurrent calls
// share it and take turns. If no cluster can serve the call within the wait, because no node can be
// reached or the node has no majority, the error is ErrUnavailable.
func (ch Channel) Fetch(ctx context.Context, count int, wait time.Duration) ([]*Delivery, error) {
	if count < 1 || wait < 0 {
		return nil, fmt.Errorf("%w: Fetch needs a count of at least 1 and a wait of at least 0, not %d and %v", ErrInvalid, count, wait)
	}
	deadline, f := time.Now().Add(wait), ch.fetcher()
	caller := goroutineID()
	f.noteTaken(caller, nil)
	for pulls := 1; ; pulls++ {
		s, connected, err := f.acquire(ctx, deadline)
		if s == nil {
			return nil, err
		}
		if wait = time.Until(deadline); len(ch.client.cfg.Clusters) > 1 {
			wait = min(wait, clusterTurn)
		}
		began := time.Now()
		batch, err := f.pull(ctx, s, count, wait)
		if len(batch) > 0 || err != nil {
			f.noteTaken(caller, batch)
			return batch, err
		} else if pulls >= connected && !time.Now().Before(deadline) {
			return nil, f.outage()
		}
		time.Sleep(minPullInterval - time.Since(began))
	}
}

// StopFetching closes the subscription of Fetch. It waits up to Config.ShutdownTimeout for the answers
// to fetched messages, as Close does, and gives back the rest. A Fetch that is waiting
// returns ErrClosed, and a later one subscribes again.
func (ch Channel) StopFetching() {
	ch.client.mu.Lock()
	f := ch.client.fetchers[ch]
	ch.client.mu.Unlock()
	if f != nil {
		f.leaveLatest(goroutineID())
		f.stop()
		<-f.stopped
	}
}

// fetcher is the subscriber behind a channel's calls of Fetch.
type fetcher struct {
	Channel
	stop    context.CancelFunc
	stopped chan struct{}
	err     error // why it has stopped

	sync.Mutex
	open        map[*subscription]bool // the subscriptions that can take a pull, now or after their current one
	free        []*subscription        // those without a pull, the longest unused first
	problems    map[string]error       // why a cluster could not be reached, or its latest pull has failed
	unreachable bool                   // all nodes of a cluster have failed since the latest connection
	changed     chan struct{}          // closed and replaced after every change

	taken map[*lease]*loan // the unanswered messages that the application has, and some answered ones
}

func (ch Channel) fetcher() *fetcher {
	c := ch.client
	c.mu.Lock()
	defer c.mu.Unlock()
	if f := c.fetchers[ch]; f != nil {
		return f
	}
	ctx, stop := context.WithCancel(context.Background())
	f := &fetcher{
		Channel: ch, problems: map[string]error{}, taken: map[*lease]*loan{},
		stop: stop, stopped: make(chan struct{}), open: map[*subscription]bool{}, changed: make(chan struct{}),
	}
	c.fetchers[ch] = f
	go func() {
		f.err = cmp.Or(ch.subscribe(ctx, stop, f, f.noteUnreachable), ErrClosed)
		c.mu.Lock()
		delete(c.fetchers, ch)
		c.mu.Unlock()
		close(f.stopped)
	}()
	return f
}

// announce wakes the callers of acquire. It needs the lock.
func (f *fetcher) announce() {
	close(f.changed)
	f.changed = make(chan struct{})
}

func (f *fetcher) noteUnreachable(cluster string, err error) {
	f.Lock()
	defer f.Unlock()
	f.problems[cluster], f.unreachable = err, true
	f.announce()
}

// outage returns nil if some cluster serves pulls, and otherwise the reasons.
func (f *fetcher) outage() error {
	f.Lock()
	defer f.Unlock()
	for s := range f.open {
		if f.problems[s.cluster] == nil {
			return nil
		}
	}
	return cmp.Or(errors.Join(slices.Collect(maps.Values(f.problems))...), ErrUnavailable)
}

// acquire takes a subscription for one pull, and returns how many are open. It gives up at the
// deadline, unless an attempt to connect has nodes left to try.
func (f *fetcher) acquire(ctx context.Context, deadline time.Time) (s *subscription, open int, err error) {
	for timeout := time.After(time.Until(deadline)); ctx.Err() == nil; {
		f.Lock()
		if len(f.free) > 0 {
			s = f.free[0]
			f.free = without(f.free, s)
		}
		open, unreachable, changed := len(f.open), f.unreachable, f.changed
		f.Unlock()
		switch expired := timeout == nil; {
		case s != nil:
			return s, open, nil
		case expired && (open > 0 || unreachable):
			return nil, 0, f.outage()
		}
		select {
		case <-f.stopped:
			return nil, 0, f.err
		case <-timeout:
			timeout = nil
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil, 0, ctx.Err()
}

// pull makes one request and releases the subscription. It records a temporary failure instead of
// returning it.
func (f *fetcher) pull(ctx context.Context, s *subscription, count int, wait time.Duration) ([]*Delivery, error) {
	if !s.conn.Server.Capabilities.Has(nsq.CapPull) {
		return f.collect(s, nil), unsupported(s.conn, "PULL; use Consume")
	}
	f.sendPull(s, min(int64(count), s.conn.Server.MaxReady), min(milliseconds(wait), nsq.MaxPullWaitMS))
	select {
	case err := <-s.pullEnded:
		if refusal, ok := errors.AsType[*BrokerError](err); ok && refusal.info.Retry {
			return f.collect(s, fmt.Errorf("%w: %w", ErrUnavailable, err)), nil
		}
		return f.collect(s, nil), err
	case <-s.ended:
		return f.collect(s, fmt.Errorf("%w: lost the connection to %s", ErrUnavailable, s.conn.Address)), nil
	case <-ctx.Done():
		go f.cancelPull(s)
		return nil, ctx.Err()
	}
}

// sendPull sends nothing on a connection that is closing.
func (f *fetcher) sendPull(s *subscription, count, waitMS int64) {
	f.Lock()
	defer f.Unlock()
	if f.open[s] {
		s.conn.Send(func(c *nsq.Client) { c.Pull(count, waitMS) })
	}
}

// cancelPull ends a pull whose caller has left, and gives back what it has delivered.
func (f *fetcher) cancelPull(s *subscription) {
	f.sendPull(s, 0, 0)
	_ = s.await(s.pullEnded) // nobody wants the result
	s.change(func() {
		s.giveBackAll(waiting)
		f.release(s)
	})
}

// collect hands over the messages of a pull that has ended, and releases the subscription.
func (f *fetcher) collect(s *subscription, problem error) []*Delivery {
	f.Lock()
	defer f.Unlock()
	defer f.release(s)
	f.problems[s.cluster] = problem
	batch := slices.DeleteFunc(s.batch, func(d *Delivery) bool { return !d.isLive() || !d.become(handling) })
	f.lend(batch)
	return batch
}

// release lets a subscription take another pull. It needs the lock.
func (f *fetcher) release(s *subscription) {
	if s.batch = nil; f.open[s] {
		f.free = append(f.free, s)
		f.announce()
	}
}

func (f *fetcher) attach(s *subscription) {
	f.open[s], f.unreachable = true, false
	if !errors.As(f.problems[s.cluster], new(*BrokerError)) { // a connection does not prove a majority
		delete(f.problems, s.cluster)
	}
	f.release(s)
}

func (f *fetcher) detach(s *subscription) {
	delete(f.open, s)
	f.free = without(f.free, s)
	f.announce()
}

func (f *fetcher) receive(d *Delivery) { d.from.batch = append(d.from.batch, d) }

// The caller of Fetch has no handler that could be interrupted.
func (f *fetcher) interrupt(*lease) {}

func (f *fetcher) wantsMessages() bool { return true }
func (f *fetcher) extendsLeases() bool { return false }
