package gonsq

import (
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/nsqio/go-nsq"

	"pestle/systems/adapter"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	// connectRetryDelay is the delay before retrying a failed first connection, as a
	// process supervisor would. go-nsq itself reconnects only after it has connected once.
	connectRetryDelay = time.Second

	// maxPendingTouches is the number of responses to one delivery that can queue while
	// go-nsq writes an earlier TOUCH.
	maxPendingTouches = 16

	// stopTimeout limits a graceful stop.
	stopTimeout = 2 * time.Second
)

// consumer subscribes to a channel at every known broker. Its handler processes one message
// at a time.
type consumer struct {
	*links
	nsq *nsq.Consumer

	mu      sync.Mutex
	token   uint64                          // sequence number given to the latest delivery
	answers map[uint64]chan workload.Effect // passes responses to the waiting handler, by delivery number
	quit    chan struct{}
	once    sync.Once // makes Stop idempotent
}

func openConsumer(config workload.ClientConfig, lookupd string, settings *nsq.Config, l *links) (workload.Client, error) {
	settings.MaxInFlight, settings.MsgTimeout = config.InFlight, time.Duration(config.MsgTimeout)
	made, err := nsq.NewConsumer(config.Topic, config.Channel, settings)
	if err != nil {
		return nil, err
	}
	made.SetLogger(l, nsq.LogLevelError)
	c := &consumer{links: l, nsq: made, answers: map[uint64]chan workload.Effect{}, quit: make(chan struct{})}
	made.AddHandler(c)
	client := adapter.Implementing(c, target.Requeue, target.RequeueDelay, target.Touch, target.Credit)
	if lookupd != "" {
		return client, made.ConnectToNSQLookupds(strings.Split(lookupd, ","))
	}
	for _, b := range config.Brokers {
		go c.connect(b.Address)
	}
	return client, nil
}

// connect opens the first connection to a broker, retrying until it succeeds or the
// consumer stops.
func (c *consumer) connect(address string) {
	for {
		err := c.nsq.ConnectToNSQD(address)
		if err == nil || errors.Is(err, nsq.ErrAlreadyConnected) {
			return
		}
		select {
		case <-time.After(connectRetryDelay):
		case <-c.quit:
			return
		}
	}
}

// HandleMessage reports a delivery and blocks until the workload responds. go-nsq then
// finishes the message, unless it was requeued.
func (c *consumer) HandleMessage(m *nsq.Message) error {
	c.Up(c.name(m.NSQDAddress))
	answers := make(chan workload.Effect, maxPendingTouches)
	c.mu.Lock()
	c.token++
	token := c.token
	c.answers[token] = answers
	c.mu.Unlock()
	c.report(workload.Event{Kind: workload.EvDelivery, Delivery: workload.Delivery{
		Token: token, Target: c.name(m.NSQDAddress), Position: string(m.ID[:]), Attempts: int(m.Attempts), Body: m.Body,
	}})
	for {
		switch e := <-answers; e.Kind {
		case workload.FxTouch:
			m.Touch()
		case workload.FxRequeue:
			m.Requeue(time.Duration(e.Delay))
			return nil
		default:
			return nil
		}
	}
}

// LogFailedMessage is called by go-nsq, instead of HandleMessage, for a message that
// exceeded its maximum attempts. The broker did deliver the message, so it is reported like
// any other.
func (c *consumer) LogFailedMessage(m *nsq.Message) { _ = c.HandleMessage(m) }

// Carry passes the workload's response to the waiting handler, or changes the in-flight
// limit.
func (c *consumer) Carry(e workload.Effect) {
	if e.Kind == workload.FxReady {
		c.nsq.ChangeMaxInFlight(e.Count)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	answers := c.answers[e.Token]
	if answers == nil {
		return
	}
	if e.Kind != workload.FxTouch {
		delete(c.answers, e.Token)
	}
	answers <- e
}

// Stop unsubscribes, and reports the client as stopped when go-nsq has stopped or
// stopTimeout has passed.
func (c *consumer) Stop() {
	c.once.Do(func() {
		close(c.quit)
		c.nsq.Stop()
		go func() {
			select {
			case <-c.nsq.StopChan:
			case <-time.After(stopTimeout):
			}
			c.report(workload.Event{Kind: workload.EvStop})
		}()
	})
}
