package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"pestle/history"
	"pestle/history/stream"
	"pestle/workload"
)

// publishToAll gives every topic new messages, after creating it if necessary.
func (c *clients) publishToAll(count int) (first error) {
	for _, t := range c.topics {
		if t.unsure {
			continue
		}
		err := c.create(t)
		if err == nil {
			err = c.publish(t, count)
		}
		first = cmp.Or(first, err)
		if err != nil && !c.broker.impaired.Load() {
			break
		}
	}
	return first
}

// publish sends messages one at a time, until count of them are acknowledged.
func (c *clients) publish(t *topic, count int) error {
	for range count {
		failingFor := c.broker.stopwatch()
		err := c.broker.insist(func(ctx context.Context) error {
			err := c.send(ctx, t)
			isLasting := err != nil && !c.broker.impaired.Load() && failingFor() > c.broker.usualTime()
			if isLasting && c.noteVanished(ctx, t) {
				return errRecorded
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("it acknowledged no message on %s: %w", t.name, err)
		}
	}
	return nil
}

// send publishes a new message once, and returns nil if it was acknowledged.
func (c *clients) send(ctx context.Context, t *topic) (err error) {
	p := c.producer()
	if t.producer == nil {
		t.producer, err = c.connect(workload.ClientConfig{Name: p.Name, Topic: t.name, Channels: []string{c.consumer().Channel}})
		if err != nil {
			return err
		}
	}
	c.sent++
	id := workload.ID{Producer: 1, Counter: c.sent}
	// The size must not depend on the failed sends so far, or the files would roll at other messages.
	sized := workload.Payload(p.Seed, workload.ID{Producer: 1, Counter: uint64(len(t.messages) + 1)}, p.MinSize, p.MaxSize)
	payload := workload.Payload(p.Seed, id, len(sized), len(sized))
	body, sum := workload.Message{ID: id, Topic: t.name, Payload: payload}.Encode()
	c.log.write(p.Name, history.Event{Ev: history.Attempt, ID: id.String(), Try: 1, Topic: t.name, Size: len(payload), Sum: sum.String()})
	t.producer.Carry(workload.Effect{
		Kind: workload.FxSend, Topic: t.name, Sends: []workload.Send{{ID: id, Try: 1, Body: body}}, Deadline: stream.Now() + c.plan.Timeout,
	})
	outcome, e := awaitOutcome(ctx, t.producer, id)
	c.log.write(p.Name, history.Event{Ev: outcome, ID: id.String(), Try: 1, Topic: t.name, Pos: e.Position, What: e.Cause, Text: e.Text})
	if outcome != history.Ack {
		return errors.New(e.Text)
	}
	t.messages = append(t.messages, &message{id: id, position: e.Position})
	c.lastAcked = id
	return nil
}

var outcomes = map[workload.EventKind]history.Kind{
	workload.EvAck: history.Ack, workload.EvFail: history.Fail, workload.EvUnknown: history.Unknown,
}

func awaitOutcome(ctx context.Context, conn *connection, id workload.ID) (history.Kind, workload.Event) {
	for {
		e, ok := conn.next(ctx)
		if !ok {
			return history.Unknown, workload.Event{Cause: history.CauseOther, Text: "no answer"}
		}
		if outcome := outcomes[e.Kind]; outcome != "" && e.ID == id {
			return outcome, e
		}
	}
}
