package systemtest

import (
	"bytes"
	"fmt"
	"time"

	"pestle/history/stream"
	"pestle/workload"
)

const (
	// delay is asked for in deferrals and requeues. Some systems count in whole seconds.
	delay = time.Second

	// largest is the size of the workload's largest message.
	largest = 1 << 20
)

// trial is a producer and a consumer of a running system.
type trial struct {
	producer, consumer client
	counter            uint64 // of the last message
}

// capabilities checks on the real system that each effect which its clients accept does
// what the history would record.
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
	t.comesAgain(0, workload.Effect{Kind: workload.FxRequeue})
	t.comesAgain(delay, workload.Effect{Kind: workload.FxRequeue, Delay: int64(delay)})
	t.comesAgain(0, workload.Effect{Kind: workload.FxTouch}, workload.Effect{Kind: workload.FxForget})
}

// comesAgain checks, if the consumer accepts the answers, that none of them acknowledges a
// message, and that the message stays away for at least the given time.
func (t *trial) comesAgain(least time.Duration, answers ...workload.Effect) {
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
		t.consumer.Errorf("a message given back for %v came again after %v", least, waited)
	}
}

func (c client) accepts(e workload.Effect) bool {
	limited, ok := c.Client.(workload.Limited)
	return !ok || limited.Check(e) == nil
}

// publish returns the effect that publishes new messages, each padded to a size.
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

// send carries a publish out, expects an ack for each message, and returns the bodies.
func (t *trial) send(e workload.Effect) (bodies [][]byte) {
	e.Deadline = stream.Now() + int64(patience)
	t.producer.Carry(e)
	for _, one := range e.Sends {
		answer := t.producer.wait(workload.EvAck, workload.EvFail, workload.EvUnknown)
		for answer.ID.Counter < e.Sends[0].ID.Counter { // a late answer to an earlier message
			answer = t.producer.wait(workload.EvAck, workload.EvFail, workload.EvUnknown)
		}
		if answer.Kind != workload.EvAck {
			t.producer.Fatalf("a message of %d bytes is not taken: %s", len(one.Body), answer.Text)
		}
		bodies = append(bodies, one.Body)
	}
	return bodies
}

// receive waits for the delivery of a message, and finishes all others.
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
