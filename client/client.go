package client

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
)

// Client is a client of one or more clusters. It is safe for concurrent use, and a process needs
// only one.
type Client struct {
	cfg       Config
	publisher *publisher
	counters  counters
	roles     roles
	token     atomic.Pointer[token]

	open        context.Context // ends when Close is called
	markClosing context.CancelFunc
	closeOnce   sync.Once
	closed      chan struct{} // closed when closeErr is final
	closeErr    error
	selfClosed  atomic.Bool // a handler or a callback has called Close
	life        lifetime

	mu          sync.Mutex
	subscribers int // number of subscribers that have started
	subscribed  sync.WaitGroup
	fetchers    map[Channel]*fetcher
	consumers   map[*consumer]Channel
	paused      map[Channel]bool
}

func (c *Client) change(apply func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	apply()
}

// Dial returns a client as soon as one node has accepted it. It fails if it has tried every
// address in vain. From then on, the client reconnects by itself until Close is called; the
// context applies only to this call.
func Dial(ctx context.Context, cfg Config) (*Client, error) {
	if err := cfg.complete(); err != nil {
		return nil, fmt.Errorf("invalid client.Config: %w", err)
	}
	c := &Client{cfg: cfg, fetchers: map[Channel]*fetcher{}, consumers: map[*consumer]Channel{}, paused: map[Channel]bool{}}
	c.token.Store(newToken(cfg.Token))
	c.open, c.markClosing = context.WithCancel(context.Background())
	c.life.ctx, c.life.cancel = context.WithCancelCause(context.Background())
	c.closed = make(chan struct{})
	attempts := make(chan error, len(cfg.Clusters))
	c.publisher = startPublisher(c, attempts)
	openClients.Store(c, nil)
	var failures []error
	for len(failures) < len(cfg.Clusters) && ctx.Err() == nil {
		select {
		case err := <-attempts:
			if err == nil {
				return c, nil
			}
			failures = append(failures, err)
		case <-ctx.Done():
		}
	}
	return nil, errors.Join(append(failures, ctx.Err(), c.Close())...)
}

// Close ends all calls of Consume and Fetch, waits for running handlers and then for pending
// publishes, and disconnects. Each of the two waits lasts at most Config.ShutdownTimeout. It
// returns ErrAbandoned if one was too short, and the first error of a PublishAsync without a
// callback that failed meanwhile. An unanswered message of Fetch counts as a running handler, unless
// it came from the calling goroutine's latest Fetch. Close logs at once that it waits for such messages.
//
// On the goroutine of a handler, Close starts the shutdown and waits only for pending publishes. On
// that of a callback, it does not wait. Consume, and a Close from elsewhere, then wait for the end
// of the shutdown and return its error.
func (c *Client) Close() error {
	caller := c.roles.ofCaller()
	if caller != outsider {
		c.selfClosed.Store(true)
	}
	c.change(func() {
		for _, f := range c.fetchers {
			f.leaveLatest(goroutineID())
		}
	})
	c.closeOnce.Do(c.startClosing)
	switch caller {
	case runsCallbacks:
		return nil
	case runsHandlers:
		return errors.Join(c.publisher.awaitPending(), c.publisher.unheardFailure())
	default:
		<-c.closed
		return c.closeErr
	}
}

func (c *Client) startClosing() {
	c.publisher.change(func() { c.publisher.stopping = true })
	c.change(c.markClosing)
	go func() {
		defer close(c.closed)
		c.closeErr = c.shutDown()
		openClients.Delete(c)
		c.life.end()
	}()
}

func (c *Client) shutDown() error {
	c.subscribed.Wait() // handlers may still publish
	err := c.publisher.close()
	if n := c.counters.abandoned.Load(); n > 0 {
		err = errors.Join(fmt.Errorf("%w: handlers and fetched messages without an answer: %d", ErrAbandoned, n), err)
	}
	if err != nil {
		return fmt.Errorf("close the client: %w", err)
	}
	return nil
}

// Ping makes a round trip to a node of any cluster. It does not prove that the node has a quorum.
// Without a connection, it returns ErrUnavailable at once.
func (c *Client) Ping(ctx context.Context) error {
	pong := make(chan error, 1)
	if err := c.publisher.ping(pong); err != nil {
		return err
	}
	select {
	case err := <-pong:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
