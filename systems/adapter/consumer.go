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
	// minReconnectDelay is the shortest delay before a consumer reconnects. The workload
	// may configure a longer one.
	minReconnectDelay = 100 * time.Millisecond

	// answerTimeout limits each call that finishes, requeues or touches a delivery.
	answerTimeout = 2 * time.Second

	// stopTimeout limits a graceful stop.
	stopTimeout = 2 * time.Second
)

// Read connects to the given broker, unless the library chooses brokers itself, and passes
// deliveries to c until ctx is done or the connection is lost. After a lost connection it
// is called again with the next broker. When ctx is done, Read must wait for c.Settled
// before it closes the connection, so that outstanding deliveries can still be finished.
// A blocking fetch must not delay those responses. Read must also:
//
//   - call c.Up once it is connected
//   - take no more messages than c.Room returns, and count delivery attempts from 1
//   - return if the broker ends the subscription but keeps the connection open
//   - return if ctx ends during a request that the broker does not answer
type Read func(ctx context.Context, c *Consumer, to workload.Broker) error

// Answer sends the workload's response to a delivery (finish, requeue or touch) to the
// system under test. A failed call is not retried: redelivery is left to the system.
type Answer func(ctx context.Context, e workload.Effect) error

// Consumer is the workload.Client of a consumer.
type Consumer struct {
	*Links
	workload.ClientConfig
	report func(workload.Event)

	reading context.Context // cancelled by Stop
	stop    context.CancelFunc
	settled chan struct{}

	mu        sync.Mutex
	changed   *sync.Cond // signals changes to the fields below
	token     uint64     // sequence number given to the latest delivery
	open      map[uint64]Answer
	answering int // number of Answer calls in progress
	leased    int // number of deliveries left unanswered whose message timeout has not expired
	ready     int // maximum number of deliveries in flight
	stopped   bool
}

// NewConsumer returns the client of a consumer.
func NewConsumer(config workload.ClientConfig, report func(workload.Event), read Read) *Consumer {
	links := NewLinks(func(e workload.Event) {
		// Deliveries can still be answered after a disconnect. If the workload dropped one,
		// it would count as in flight forever and block offset commits.
		e.Answerable = true
		report(e)
	})
	c := &Consumer{
		Links: links, ClientConfig: config, report: report,
		settled: make(chan struct{}), open: map[uint64]Answer{}, ready: config.InFlight,
	}
	c.changed = sync.NewCond(&c.mu)
	c.reading, c.stop = context.WithCancel(context.Background())
	context.AfterFunc(c.reading, c.settle)
	go c.readLoop(read)
	return c
}

// readLoop calls read until the consumer stops, moving to the next broker after each lost
// connection.
func (c *Consumer) readLoop(read Read) {
	pause := max(time.Duration(c.Reconnect), minReconnectDelay)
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

// Room blocks until the consumer is below its in-flight limit, and returns how many more
// messages it may take, or 0 once it is stopping. A delivery is in flight until the
// response to it is sent or its message timeout expires.
func (c *Consumer) Room() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.reading.Err() == nil {
		if room := c.ready - len(c.open) - c.answering - c.leased; room > 0 {
			return room
		}
		c.changed.Wait()
	}
	return 0
}

// Deliver numbers a delivery and reports it to the workload. The workload's responses to it
// are passed to the answer callback. Callbacks for different deliveries run concurrently.
func (c *Consumer) Deliver(d workload.Delivery, answer Answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped {
		return
	}
	c.token++
	d.Token = c.token
	if len(c.Brokers) == 1 { // in a cluster, only some systems identify the delivering broker
		d.Target = c.Brokers[0].Name
	}
	c.open[d.Token] = c.watchingFinishes(d, answer)
	c.report(workload.Event{Kind: workload.EvDelivery, Delivery: d})
}

// Confirm reports that the system has confirmed the finish of a delivery, and promises not to
// deliver it again even after a crash. The promise is checked for deliveries that have AskedAt.
func (c *Consumer) Confirm(d workload.Delivery) {
	c.report(workload.Event{Kind: workload.EvConfirmed, Delivery: d})
}

// Settled returns a channel that is closed after Stop, once every delivery has been
// responded to or the stop timeout has expired.
func (c *Consumer) Settled() <-chan struct{} { return c.settled }

// Check implements workload.Limited. It rejects requests to hang up, unsubscribe or pause
// reading, because the Read callback owns the connection. Use Implementing to declare which
// of the workload's other requests a system supports.
func (c *Consumer) Check(e workload.Effect) error {
	return check(e, target.Requeue, target.RequeueDelay, target.Forget, target.Touch, target.Credit)
}

// Carry implements workload.Client. It panics on a request that Check refuses.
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
	c.answering++
	go c.sendAnswer(answer, e)
}

func (c *Consumer) sendAnswer(answer Answer, e workload.Effect) {
	ctx, cancel := context.WithTimeout(context.Background(), answerTimeout)
	defer cancel()
	err := answer(ctx, e)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.answering--
	if err != nil && e.Kind != workload.FxTouch { // the system is responsible for redelivering the message
		c.abandon()
	}
	c.changed.Broadcast()
}

// abandon gives up on answering a delivery. The delivery counts as in flight until its
// message timeout expires.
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

// settle runs after Stop and waits up to stopTimeout for all deliveries to be responded to.
func (c *Consumer) settle() {
	defer close(c.settled)
	late := false
	timer := time.AfterFunc(stopTimeout, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		late = true
		c.changed.Broadcast()
	})
	defer timer.Stop()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changed.Broadcast() // wake Room so that it sees the stop
	for len(c.open)+c.answering > 0 && !late {
		c.changed.Wait()
	}
	c.stopped = true
}
