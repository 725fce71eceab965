package sweep

import (
	"context"
	"errors"
	"slices"
	"time"

	"pestle/history"
	"pestle/internal/wait"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	// leaveEvery makes some old messages stay, so that a broker must move them before it can remove a file.
	leaveEvery = 4
	// answerEvery keeps a broker from handling a varying number of answers at once.
	answerEvery = 2 * time.Millisecond
)

func canForget(t target.Target) bool {
	kind, err := t.Describe()
	return err == nil && slices.Contains(kind.Can, target.Forget)
}

// delivery is a message that a consumer has yet to answer.
type delivery struct {
	token uint64
	line  history.Event
	index int // in topic.messages, or -1
}

func (c *clients) subscribe(t *topic, inFlight int) (*connection, error) {
	c.log.noteOf(c.consumer().Name, history.NoteConnected, history.Event{Target: c.broker.node.Name, Channel: c.channel})
	return c.connect(workload.ClientConfig{Name: c.consumer().Name, Topic: t.name, Channel: c.channel, InFlight: inFlight})
}

// consume takes up to count messages, and finishes most of them. Fewer deliveries are no error here,
// because the end of the trial shows whether a message is lost.
func (c *clients) consume(t *topic, count int) error {
	count = min(count, t.count(func(m *message) bool { return !m.delivered }))
	if count == 0 {
		return nil
	}
	conn, err := c.subscribe(t, count)
	if err != nil {
		return err
	}
	defer c.close(conn)
	var held []delivery
	c.receiveUntil(t, conn, func(d delivery) bool {
		held = append(held, d)
		return len(held) == count
	})
	conn.stop.Do(conn.Stop) // the answers would make room for more messages
	for _, d := range held {
		c.answer(t, conn, d, d.index%leaveEvery == leaveEvery-1)
		wait.Sleep(c.broker.life, answerEvery)
	}
	c.receiveUntil(t, conn, func(d delivery) bool {
		c.answer(t, conn, d, true)
		return false
	})
	return context.Cause(c.broker.life)
}

// receiveUntil passes deliveries to a function until that has enough, or the client has stopped.
func (c *clients) receiveUntil(t *topic, conn *connection, hasEnough func(delivery) bool) {
	_ = c.broker.ask(func(ctx context.Context) error { // the function returns no error
		for {
			e, ok := conn.next(ctx)
			if !ok || e.Kind == workload.EvStop {
				return nil
			}
			if e.Kind == workload.EvDelivery && hasEnough(c.receive(t, e.Delivery)) {
				return nil
			}
		}
	})
}

// receive records a delivery.
func (c *clients) receive(t *topic, d workload.Delivery) delivery {
	name := c.consumer().Name
	line := history.Event{Topic: t.name, Channel: c.channel, Consumer: name, Pos: printable(d.Position), Target: c.broker.node.Name}
	m, sum, err := workload.Decode(t.name, "", d.Body)
	if m.ID != (workload.ID{}) {
		line.ID = m.ID.String()
	}
	if err == nil && d.Damage != "" {
		err = errors.New(d.Damage)
	}
	seen := line
	seen.Attempts = d.Attempts
	if err != nil {
		seen.Size = len(d.Body)
		seen.Text = err.Error()
		c.log.noteOf(name, history.NoteMalformed, seen)
	} else {
		seen.Ev = history.Consume
		seen.Size = len(m.Payload)
		seen.Sum = sum.String()
		c.log.write(name, seen)
	}
	index := slices.IndexFunc(t.messages, func(owed *message) bool { return owed.id == m.ID })
	if index >= 0 {
		t.messages[index].delivered = true
	}
	return delivery{token: d.Token, line: line, index: index}
}

// printable shortens a position, which a damaged message can make arbitrarily long.
func printable(position string) string {
	const longest = 128
	return string([]rune(position[:min(len(position), longest)]))
}

// answer finishes a delivery, or leaves it to be delivered again. Nothing is finished after the
// fault, because a finish frees the broker from keeping the message.
func (c *clients) answer(t *topic, conn *connection, d delivery, leave bool) {
	switch impaired := c.broker.impaired.Load(); {
	case c.forgets && (leave || impaired):
		conn.Carry(workload.Effect{Kind: workload.FxForget, Token: d.token})
	case impaired:
	default:
		d.line.Ev = history.Finish
		c.log.write(c.consumer().Name, d.line)
		conn.Carry(workload.Effect{Kind: workload.FxFinish, Token: d.token})
		if d.index >= 0 {
			t.messages[d.index].finished = true
		}
	}
}

func (t *topic) count(is func(*message) bool) (n int) {
	for _, m := range t.messages {
		if is(m) {
			n++
		}
	}
	return n
}
