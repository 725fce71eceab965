// Package orders_test shows how an application tests its NSQ clients against a cluster that
// fails. docs/guides/other-tools.md explains it.
package orders_test

import (
	"context"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/nsqio/go-nsq"

	"pestle/compose/testcluster"
)

func TestNoAcknowledgedOrderIsLost(t *testing.T) {
	program := os.Getenv("PESTLE_TEST_BINARY")
	if program == "" {
		t.Skip("set PESTLE_TEST_BINARY to the path of the pestle program")
	}
	ctx := t.Context()
	c, err := testcluster.RunBinary(ctx, program, testcluster.WithNodes(3), testcluster.WithTopic("orders", "billing"))
	testcluster.Cleanup(t, c)
	check(t, err)

	// Your application goes here. This one publishes through every node, and consumes from all.
	var acknowledged, received orders
	consume(t, c.Addresses(), &received)
	stopPublishing := publish(t, c.Addresses(), &acknowledged)
	acknowledged.waitForMore(t, 100)

	leader, err := c.Leader(ctx, "orders")
	check(t, err)
	check(t, leader.Kill(ctx))
	acknowledged.waitForMore(t, 100) // the other two nodes go on
	check(t, leader.Start(ctx))
	check(t, c.WaitHealthy(ctx))

	leader, err = c.Leader(ctx, "orders")
	check(t, err)
	cut, err := c.Isolate(ctx, leader)
	check(t, err)
	next, err := c.Leader(ctx, "orders") // waits for the election
	check(t, err)
	acknowledged.waitForMore(t, 100)
	dropped, err := cut.Heal(ctx)
	check(t, err)
	t.Logf("%s took over from %s, and the partition dropped %d packets", next, leader, dropped)
	check(t, c.WaitHealthy(ctx))

	stopPublishing()
	check(t, c.WaitDrained(ctx, "orders", "billing"))
	if lost := acknowledged.missingFrom(&received); len(lost) > 0 {
		t.Fatalf("%d of %d acknowledged orders were lost, such as %q", len(lost), acknowledged.count(), lost[0])
	}
	t.Logf("all %d acknowledged orders were received", acknowledged.count())
}

// publish sends an order to every node each 5 ms, until the returned function is called.
func publish(t *testing.T, addresses []string, acknowledged *orders) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var producers sync.WaitGroup
	stop = func() {
		cancel()
		producers.Wait()
	}
	t.Cleanup(stop)
	for i, address := range addresses {
		producer, err := nsq.NewProducer(address, nsq.NewConfig())
		check(t, err)
		producer.SetLogger(nil, nsq.LogLevelError)
		producers.Go(func() {
			defer producer.Stop()
			for n, tick := 1, time.Tick(5*time.Millisecond); ctx.Err() == nil; n++ {
				<-tick
				// After an error, the order may or may not be stored. The next call reconnects.
				if order := fmt.Sprintf("order-%d-%d", i+1, n); producer.Publish("orders", []byte(order)) == nil {
					acknowledged.add(order)
				}
			}
		})
	}
	return stop
}

// consume records every order of the channel until the test ends.
func consume(t *testing.T, addresses []string, received *orders) {
	config := nsq.NewConfig()
	config.MaxInFlight = 100
	config.MaxAttempts = 0                   // never give up a message that is delivered again
	config.LookupdPollInterval = time.Second // also the delay before a reconnect; the default is a minute
	consumer, err := nsq.NewConsumer("orders", "billing", config)
	check(t, err)
	consumer.SetLogger(nil, nsq.LogLevelError)
	consumer.AddHandler(nsq.HandlerFunc(func(m *nsq.Message) error {
		received.add(string(m.Body))
		return nil
	}))
	t.Cleanup(consumer.Stop)
	check(t, consumer.ConnectToNSQDs(addresses))
}

// orders is a set of order names that is safe for concurrent use.
type orders struct{ names sync.Map }

func (o *orders) add(name string) { o.names.Store(name, true) }

func (o *orders) count() (n int) {
	for range o.names.Range {
		n++
	}
	return n
}

func (o *orders) missingFrom(other *orders) (missing []string) {
	for name := range o.names.Range {
		if _, ok := other.names.Load(name); !ok {
			missing = append(missing, name.(string))
		}
	}
	return missing
}

// waitForMore waits until the set has grown by n.
func (o *orders) waitForMore(t *testing.T, n int) {
	t.Helper()
	want, deadline := o.count()+n, time.After(time.Minute)
	for tick := time.Tick(20 * time.Millisecond); o.count() < want; {
		select {
		case <-tick:
		case <-deadline:
			t.Fatalf("fewer than %d orders were acknowledged in a minute", n)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
