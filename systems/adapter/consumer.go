package adapter

import (
	"context"
	"errors"
	"sync"
	"time"

	"pestle/systems/target"
	"pestle/workload"
)

const (
	// again is the pause before a lost connection is made again, if the workload
	// does not say.
	again = 100 * time.Millisecond

	// answerWithin is how long a call may take that answers a delivery.
	answerWithin = 2 * time.Second

	// stopWithin is how long an orderly end may take.
	stopWithin = 2 * time.Second
)

// Read connects to a system, to the given broker if it does not choose itself, and
// hands its deliveries to c until ctx ends or the connection is lost. It is called
// again then, with the next broker. When ctx has ended it has to wait for
// c.Settled before it closes the connection, for what came is still answered.
type Read func(ctx context.Context, c *Consumer, to workload.Broker) error

// Answer tells the system what becomes of a delivery: FxFinish, FxRequeue or
// FxTouch. When it fails, the system will find out by itself.
type Answer func(ctx context.Context, e workload.Effect) error

// Consumer is the workload.Client of a consumer.
type Consumer struct {
	*Links
	workload.ClientConfig
	report func(workload.Event)

	reading context.Context // ends with Stop
	stop    context.CancelFunc
	settled chan struct{}

	mu      sync.Mutex
	changed *sync.Cond // for what follows
	token   uint64     // of the last delivery
	open    map[uint64]Answer
	telling int // answers that are on their way to the system
	leased  int // deliveries that the system gets no answer to, until their lease is over
	ready   int // deliveries at a time
	over    bool
}

// NewConsumer returns the client of a consumer.
func NewConsumer(config workload.ClientConfig, report func(workload.Event), read Read) *Consumer {
	links := NewLinks(func(e workload.Event) {
		e.Answerable = true // a dropped delivery would keep its place for ever, and hold commits up
		report(e)
	})
	c := &Consumer{
		Links: links, ClientConfig: config, report: report,
		settled: make(chan struct{}), open: map[uint64]Answer{}, ready: config.InFlight,
	}
	c.changed = sync.NewCond(&c.mu)
	c.reading, c.stop = context.WithCancel(context.Background())
	context.AfterFunc(c.reading, c.settle)
	go c.keep(read)
	return c
}

// keep reads until the end, whatever becomes of the connections.
func (c *Consumer) keep(read Read) {
	pause := max(time.Duration(c.Reconnect), again)
	for turn := 0; c.reading.Err() == nil; turn++ {
		to := c.Brokers[turn%len(c.Brokers)]
		err := read(c.reading, c, to)
		if err == nil {
			err = errors.New("closed")
		}
		c.Down(to.Name, err.Error())
		select {
		case <-time.After(pause):
		case <-c.reading.Done():
		}
	}
	<-c.settled
	c.report(workload.Event{Kind: workload.EvStop})
}

// Room waits until a delivery may come, and returns how many may; 0: no more will. One
// takes up its place until the system has its answer, or its lease is over.
func (c *Consumer) Room() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.reading.Err() == nil {
		if room := c.ready - len(c.open) - c.telling - c.leased; room > 0 {
			return room
		}
		c.changed.Wait()
	}
	return 0
}

// Deliver reports a delivery, to which it gives a token. What the workload makes of it
// goes to answer; calls for several deliveries do not wait for each other.
func (c *Consumer) Deliver(d workload.Delivery, answer Answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.over {
		return
	}
	c.token++
	d.Token = c.token
	if len(c.Brokers) == 1 { // in a cluster only some systems tell
		d.Target = c.Brokers[0].Name
	}
	c.open[d.Token] = answer
	c.report(workload.Event{Kind: workload.EvDelivery, Delivery: d})
}

// Settled is closed when all that came is answered, or nobody waits for it any
// more.
func (c *Consumer) Settled() <-chan struct{} { return c.settled }

// Check implements workload.Limited. It refuses the effects on a connection, which belongs
// to Read: hanging up, unsubscribing and not reading. Which of the others a system's Answer
// and Read honour is for Implementing to say.
func (c *Consumer) Check(e workload.Effect) error {
	return check(e, target.Requeue, target.RequeueDelay, target.Forget, target.Touch, target.Credit)
}

// Carry implements workload.Client. It panics on an effect that Check refuses.
func (c *Consumer) Carry(e workload.Effect) {
	mustSupport(c, e)
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.changed.Broadcast()
	if e.Kind == workload.FxReady {
		c.ready = e.Count
		return
	}
	answer := c.open[e.Token]
	if answer == nil {
		return
	}
	if e.Kind != workload.FxTouch {
		delete(c.open, e.Token)
	}
	if e.Kind == workload.FxForget {
		c.abandon()
		return
	}
	c.telling++
	go c.tell(answer, e)
}

func (c *Consumer) tell(answer Answer, e workload.Effect) {
	ctx, cancel := context.WithTimeout(context.Background(), answerWithin)
	defer cancel()
	err := answer(ctx, e)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.telling--
	if err != nil && e.Kind != workload.FxTouch { // the message comes again, which is the system's affair
		c.abandon()
	}
	c.changed.Broadcast()
}

// abandon leaves a delivery to the end of its lease.
func (c *Consumer) abandon() {
	c.leased++
	time.AfterFunc(time.Duration(c.MsgTimeout), func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.leased--
		c.changed.Broadcast()
	})
}

// Stop implements workload.Client.
func (c *Consumer) Stop() { c.stop() }

// settle waits after Stop until everything is answered, but not for ever.
func (c *Consumer) settle() {
	defer close(c.settled)
	late := false
	timer := time.AfterFunc(stopWithin, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		late = true
		c.changed.Broadcast()
	})
	defer timer.Stop()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changed.Broadcast() // Room has to know
	for len(c.open)+c.telling > 0 && !late {
		c.changed.Wait()
	}
	c.over = true
}
