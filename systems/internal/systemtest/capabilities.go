package systemtest

import (
	"bytes"
	"fmt"
	"time"

	"pestle/history/stream"
	"pestle/workload"
)

const (
	// delay is the delay used for deferred publishes and requeues. Some systems support
	// only whole seconds.
	delay = time.Second

	// largest is the size of the workload's largest message.
	largest = 1 << 20
)

// trial holds the producer and consumer that test a running system's capabilities.
type trial struct {
	producer, consumer client
	counter            uint64 // sequence number in the ID of the last published message
}

// capabilities runs each optional operation that the clients accept, such as a deferred
// publish or a requeue, and checks that the real system performs it.
func (s *site) capabilities(producer client) {
	t := &trial{producer: producer, counter: 100}
	t.consumer = s.connect(workload.ClientConfig{Name: "consumer-1", Topic: "orders", Channel: "shared", InFlight: 10, MsgTimeout: int64(2 * time.Second)})
	defer t.consumer.stop()

	t.finish(t.receive(t.send(t.publish(1, largest))[0]))
	if batch := t.publish(3, 0); producer.accepts(batch) {
		for _, body := range t.send(batch) {
			t.finish(t.receive(body))
		}
	}
	deferred := t.publish(1, 0)
	if deferred.Delay = int64(delay); producer.accepts(deferred) {
		began := time.Now()
		t.finish(t.receive(t.send(deferred)[0]))
		if waited := time.Since(began); waited < delay {
			s.Errorf("a message deferred by %v came after %v", delay, waited)
		}
	}
	t.checkRedelivery(0, workload.Effect{Kind: workload.FxRequeue})
	t.checkRedelivery(delay, workload.Effect{Kind: workload.FxRequeue, Delay: int64(delay)})
	t.checkRedelivery(0, workload.Effect{Kind: workload.FxTouch}, workload.Effect{Kind: workload.FxForget})
}

// checkRedelivery sends the given responses to a delivery, and checks that the message is
// redelivered, but not before the given minimum delay. It does nothing if the consumer does
// not support those responses.
func (t *trial) checkRedelivery(least time.Duration, answers ...workload.Effect) {
	for _, e := range answers {
		if !t.consumer.accepts(e) {
			return
		}
	}
	body := t.send(t.publish(1, 0))[0]
	first, began := t.receive(body), time.Now()
	for _, e := range answers {
		e.Token = first.Token
		t.consumer.Carry(e)
	}
	t.finish(t.receive(body))
	if waited := time.Since(began); waited < least {
		t.consumer.Errorf("a message requeued with a delay of %v was redelivered after %v", least, waited)
	}
}

func (c client) accepts(e workload.Effect) bool {
	limited, ok := c.Client.(workload.Limited)
	return !ok || limited.Check(e) == nil
}

// publish returns a request to publish the given number of new messages, each padded to the
// given size.
func (t *trial) publish(messages, size int) workload.Effect {
	e := workload.Effect{Kind: workload.FxSend, Topic: "orders"}
	for range messages {
		t.counter++
		body := fmt.Appendf(nil, "message %d", t.counter)
		body = append(body, bytes.Repeat([]byte{' '}, max(0, size-len(body)))...)
		e.Sends = append(e.Sends, workload.Send{ID: workload.ID{Producer: 1, Counter: t.counter}, Try: 1, Body: body})
	}
	return e
}

// send executes a publish, expects an ack for each message, and returns the message bodies.
func (t *trial) send(e workload.Effect) (bodies [][]byte) {
	e.Deadline = stream.Now() + int64(patience)
	t.producer.Carry(e)
	for _, one := range e.Sends {
		answer := t.producer.wait(workload.EvAck, workload.EvFail, workload.EvUnknown)
		for answer.ID.Counter < e.Sends[0].ID.Counter { // a late answer to an earlier message
			answer = t.producer.wait(workload.EvAck, workload.EvFail, workload.EvUnknown)
		}
		if answer.Kind != workload.EvAck {
			t.producer.Fatalf("a message of %d bytes was not acknowledged: %s", len(one.Body), answer.Text)
		}
		bodies = append(bodies, one.Body)
	}
	return bodies
}

// receive waits for the delivery with the given body, and finishes any other deliveries
// that arrive first.
func (t *trial) receive(body []byte) workload.Delivery {
	for {
		d := t.consumer.wait(workload.EvDelivery).Delivery
		if bytes.Equal(d.Body, body) {
			return d
		}
		t.finish(d)
	}
}

func (t *trial) finish(d workload.Delivery) {
	t.consumer.Carry(workload.Effect{Kind: workload.FxFinish, Token: d.Token})
}
