package gonsq

import (
	"errors"
	"sync"
	"time"

	"github.com/nsqio/go-nsq"

	"pestle/systems/adapter"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	// again is when a consumer that could not connect at all tries again, as
	// its supervisor would. go-nsq reconnects only what was connected once.
	again = time.Second

	// touches is how many may wait for go-nsq to write the first.
	touches = 16

	// stopTimeout is how long an orderly end may take.
	stopTimeout = 2 * time.Second
)

// consumer subscribes to a channel at every broker that it knows. Its handler takes one
// message after the other.
type consumer struct {
	*links
	nsq *nsq.Consumer

	mu      sync.Mutex
	token   uint64                          // of the last delivery
	answers map[uint64]chan workload.Effect // to the handlers that wait
	quit    chan struct{}
	once    sync.Once // for Stop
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
		return client, made.ConnectToNSQLookupd(lookupd)
	}
	for _, b := range config.Brokers {
		go c.connect(b.Address)
	}
	return client, nil
}

// connect makes the first connection to a broker.
func (c *consumer) connect(address string) {
	for {
		err := c.nsq.ConnectToNSQD(address)
		if err == nil || errors.Is(err, nsq.ErrAlreadyConnected) {
			return
		}
		select {
		case <-time.After(again):
		case <-c.quit:
			return
		}
	}
}

// HandleMessage reports a delivery and returns when the machine has answered:
// go-nsq finishes it then, if it was not given back.
func (c *consumer) HandleMessage(m *nsq.Message) error {
	c.Up(c.name(m.NSQDAddress))
	answers := make(chan workload.Effect, touches)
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

// LogFailedMessage is called with a message that go-nsq gives up because it was
// delivered too often, and finishes. The target did deliver it.
func (c *consumer) LogFailedMessage(m *nsq.Message) { _ = c.HandleMessage(m) }

// Carry answers a delivery, or changes how many may come at a time.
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

// Stop ends the subscriptions, and waits for go-nsq a little.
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
