package redis

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"time"

	"pestle/systems/internal/secure"
)

const (
	// connsPerCore limits the connections of a pool.
	connsPerCore = 10

	// poolTimeout limits the wait for one of them.
	poolTimeout = responseTimeout + time.Second
)

var (
	errPoolBusy   = errors.New("all connections to the server stayed busy")
	errPoolClosed = errors.New("the client is closed")
)

// pool holds a client's connections to one server. The pool of redigo does not fit: it has one
// deadline for the wait and the login, and leaves busy connections open when it is closed.
type pool struct {
	dial   func(context.Context) (*conn, error)
	places chan struct{} // has an element for each call of with that is under way

	mu   sync.Mutex
	idle []*conn
	open map[*conn]bool // idle or busy; nil once the pool is closed
}

func newPool(name string, to secure.Endpoint, timeout time.Duration) *pool {
	return &pool{
		dial:   func(ctx context.Context) (*conn, error) { return dial(ctx, name, to, timeout) },
		places: make(chan struct{}, connsPerCore*runtime.GOMAXPROCS(0)),
		open:   map[*conn]bool{},
	}
}

// with calls do at most once, with a connection that nobody else uses meanwhile.
func (p *pool) with(ctx context.Context, do func(*conn) error) error {
	select {
	case p.places <- struct{}{}:
		defer func() { <-p.places }()
	case <-time.After(poolTimeout):
		return errPoolBusy
	case <-ctx.Done():
		return ctx.Err()
	}
	c, err := p.take(ctx)
	if err != nil {
		return err
	}
	defer p.put(c)
	err = do(c)
	if hasCode(err, "READONLY") { // after a failover, the address may lead to the new primary
		c.close()
	}
	return err
}

// do is conn.do on any connection.
func (p *pool) do(ctx context.Context, name string, args ...any) (reply any, err error) {
	err = p.with(ctx, func(c *conn) error {
		reply, err = c.do(ctx, name, args...)
		return err
	})
	return reply, err
}

func (p *pool) take(ctx context.Context) (*conn, error) {
	if c, err := p.takeIdle(); c != nil || err != nil {
		return c, err
	}
	c, err := p.dial(ctx)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.open == nil {
		c.close()
		return nil, errPoolClosed
	}
	p.open[c] = true
	return c, nil
}

// takeIdle returns the usable connection that was used last, or nil.
func (p *pool) takeIdle() (*conn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.open == nil {
		return nil, errPoolClosed
	}
	for len(p.idle) > 0 {
		c := p.idle[len(p.idle)-1]
		p.idle = p.idle[:len(p.idle)-1]
		if c.usable() {
			return c, nil
		}
		c.close()
		delete(p.open, c)
	}
	return nil, nil
}

func (p *pool) put(c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, c)
}

// close closes every connection, which ends the commands that are under way.
func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.open {
		c.close()
	}
	p.open = nil
}
