package client

import (
	"cmp"
	"context"
	"errors"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"pestle/broker/nsq"
)

// returnTimeout is how long a shutdown waits for the application's code after it has given up the work.
const returnTimeout = time.Second

var errNoResult = errors.New("the handler did not return")

// lane identifies the deliveries whose handlers must not overlap. The zero value is no lane.
type lane struct{ cluster, idPrefix string }

// consumer is the subscriber of one call of Consume. It decides when each handler starts.
type consumer struct {
	client                *Client
	ctx                   context.Context // ends when the consumer stops
	handler               Handler
	concurrency, prefetch int
	idle                  chan struct{} // closed when the last handler returns after that

	sync.Mutex
	credits  map[*subscription]int64 // the latest RDY count of each open subscription
	queue    []*Delivery             // those that wait for a handler, and some whose leases have ended
	running  map[*lease]context.CancelCauseFunc
	busy     map[lane]bool
	stuck    int // running handlers whose leases are lost
	returned int // running handlers that have returned, and whose answers wait for their publishes
	paused   bool
}

// credit returns how many messages may be in flight from a cluster. The broker no longer counts
// the message of a stuck handler, so the consumer does. A handler that holds a lane is the
// exception: the next copy of its message waits for it, and uses that credit.
func (c *consumer) credit() int {
	if c.paused || c.stuck >= c.concurrency || c.ctx.Err() != nil {
		return 0
	}
	if len(c.busy) > 0 {
		return c.prefetch
	}
	return max(1, c.prefetch-c.stuck)
}

func (c *consumer) updateCredit() {
	for s, sent := range c.credits {
		if n := min(int64(c.credit()), s.conn.Server.MaxReady); n != sent {
			c.credits[s] = n
			s.conn.Send(func(codec *nsq.Client) { codec.Ready(n) })
		}
	}
}

// take returns the next delivery that may start, with the context for its handler, or nil.
func (c *consumer) take() (context.Context, *Delivery) {
	for len(c.running)-c.returned < c.concurrency && c.wantsMessages() {
		i := slices.IndexFunc(c.queue, func(d *Delivery) bool { return !c.busy[d.lane] })
		if i < 0 {
			break
		}
		d := c.queue[i]
		if c.queue = without(c.queue, d); d.isLive() && d.become(handling) {
			ctx, cancel := context.WithCancelCause(context.WithoutCancel(c.ctx))
			if c.running[d.lease] = cancel; d.lane != (lane{}) {
				c.busy[d.lane] = true
			}
			d.context = &handlerContext{Context: ctx, cancel: cancel, life: &c.client.life}
			d.outputs = &d.context.outputs
			d.outputs.began = moments.Load()
			return d.context, d
		}
	}
	return nil, nil
}

func (c *consumer) startHandlers() {
	for ctx, d := c.take(); d != nil; ctx, d = c.take() {
		go c.work(ctx, d)
	}
}

// work handles deliveries for as long as one may start.
func (c *consumer) work(ctx context.Context, d *Delivery) {
	id := goroutineID()
	defer c.client.roles.assume(id, runsHandlers)()
	running, leave := becomeWorker(id)
	defer leave()
	defer func() {
		if d == nil {
			return
		}
		c.client.cfg.Log.Error("pestle: a handler has panicked or ended its goroutine", "id", d.ID, "panic", recover(), "stack", string(debug.Stack()))
		go c.work(c.conclude(d, errNoResult))
	}()
	for d != nil {
		running.Store(&d.outputs.awaited)
		ctx, d = c.conclude(d, c.handler(WithTrace(ctx, d.Trace()), d))
	}
}

// conclude answers a delivery whose handler has ended, and takes the next. It leaves the handler's
// context alone, because the handler's asynchronous publishes may depend on it.
func (c *consumer) conclude(d *Delivery, result error) (context.Context, *Delivery) {
	d.outputs.ended.Store(true)
	d.outputs.awaited.close()
	madeWay := false
	if result == nil || errors.As(result, new(rejection)) { // after any other answer, the message comes again
		if result != nil {
			d.outputs.awaited.noteRejection(result.Error())
		}
		madeWay = c.makeWay(d)
		result = cmp.Or(d.awaitOutputs(true), result)
	}
	if c.ctx.Err() != nil {
		d.from.change(c.updateCredit) // or the answer would make room for another message
	}
	answerWith(d, result)
	c.Lock()
	defer c.Unlock()
	if madeWay {
		c.returned--
	}
	delete(c.running, d.lease)
	delete(c.busy, d.lane)
	if d.state == lost {
		c.stuck--
		c.updateCredit()
	}
	if len(c.running) == 0 && c.ctx.Err() != nil {
		close(c.idle)
	}
	return c.take()
}

// makeWay lets another handler start if the answer to d must wait for publishes, and reports whether it
// must. Each message would otherwise cost a round trip and a sync. The lane of d stays busy.
func (c *consumer) makeWay(d *Delivery) bool {
	if !d.outputs.awaited.hasUndecided() {
		return false
	}
	c.Lock()
	defer c.Unlock()
	c.returned++
	c.startHandlers()
	return true
}

func (c *consumer) setPaused(paused bool) {
	c.Lock()
	defer c.Unlock()
	c.paused = paused
	c.updateCredit()
	c.startHandlers()
}

// awaitHandlers returns the number of handlers that still run after a wait. The context must have ended.
func (c *consumer) awaitHandlers(limit time.Duration) int {
	c.Lock()
	defer c.Unlock()
	if len(c.running) > 0 {
		c.Unlock()
		select {
		case <-c.idle:
		case <-time.After(limit):
		}
		c.Lock()
	}
	return len(c.running)
}

func (c *consumer) attach(s *subscription) {
	c.credits[s] = 0
	c.updateCredit()
}

func (c *consumer) detach(s *subscription) {
	delete(c.credits, s)
	c.queue = slices.DeleteFunc(c.queue, func(d *Delivery) bool { return d.from == s })
}

func (c *consumer) receive(d *Delivery) {
	for len(c.queue) > 0 && c.queue[0].state != waiting {
		c.queue = without(c.queue, c.queue[0])
	}
	c.queue = append(c.queue, d)
	c.startHandlers()
}

func (c *consumer) interrupt(l *lease) {
	if cancel := c.running[l]; cancel != nil {
		cancel(ErrLeaseLost)
		c.stuck++
		c.updateCredit()
	}
}

func (c *consumer) wantsMessages() bool { return c.credit() > 0 }
func (c *consumer) extendsLeases() bool { return true }

func (c *consumer) drain() {
	c.awaitHandlers(c.client.cfg.ShutdownTimeout)
	c.Lock()
	defer c.Unlock()
	for l, cancel := range c.running {
		l.giveBack()
		if cancel(ErrLeaseLost); c.client.open.Err() != nil {
			c.client.counters.abandoned.Add(1)
		}
	}
}
