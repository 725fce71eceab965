package systemcheck

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"pestle/systems"
	"pestle/systems/external"
	"pestle/workload"
)

// This file holds the requests from which the steps are built.

const (
	// longLease is the lease of the steps that do not wait for one. It must not end during a step.
	longLease = 2 * time.Minute
	// sendWithin is the timeout of a send to a healthy system.
	sendWithin = 10 * time.Second
	// fetchWait is how long a fetch may wait for a message, as in a run.
	fetchWait = 50 * time.Millisecond
	// inFlight is a consumer's limit of unfinished deliveries.
	inFlight = 10
)

// topic is the topic of one step. Each step has its own, so that the messages that a failed
// step leaves behind cannot disturb the next one.
type topic struct {
	*checker
	name     string
	channels []string
	lease    time.Duration
	producer *external.Pipe
	messages []*message
	replaced int // how often a consumer has been replaced by one with another name
}

// message is a message that the check has made.
type message struct {
	id        workload.ID
	body      []byte
	tries     int
	positions []string // from the answer to send, and then from the deliveries
}

func topicName(n int) string { return "check" + strconv.Itoa(n) }

// newTopic names a topic and its channels, without creating them.
func (c *checker) newTopic(lease time.Duration, channels int) *topic {
	c.topics++
	t := &topic{checker: c, name: topicName(c.topics), lease: lease}
	for n := 1; n <= channels; n++ {
		t.channels = append(t.channels, "channel"+strconv.Itoa(n))
	}
	return t
}

// openTopic creates a topic with one channel, and connects a consumer to it.
func (c *checker) openTopic(lease time.Duration) (*topic, *consumer, error) {
	t := c.newTopic(lease, 1)
	if err := t.create("", t.channels[0]); err != nil {
		return nil, nil, err
	}
	r, err := t.consume(t.channels[0])
	return t, r, err
}

// create creates channels. The name "" stands for the topic itself.
func (t *topic) create(channels ...string) error {
	for _, channel := range channels {
		var consumers []string
		if channel != "" {
			consumers = []string{t.consumerOf(channel)}
		}
		turn := 0
		err := t.eventually(t.Patience, func() error {
			turn++
			err := t.admin.CreateFor(t.ctx, t.site.Nodes[(turn-1)%len(t.site.Nodes)], t.name, channel, consumers)
			failure := failedCall(err, "create", fmt.Sprintf(`no error for "topic": %q, "channel": %q`, t.name, channel),
				`Create the topic if "channel" is empty, and otherwise the channel. Answer without an error if it exists already, or if the system creates it on first use.`)
			if f, ok := errors.AsType[*finding](failure); ok {
				f.final = errors.Is(err, systems.ErrRefused)
			}
			return failure
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// consumerOf returns the name of a channel's consumer.
func (t *topic) consumerOf(channel string) string {
	return fmt.Sprintf("consumer-%s-%s-%d", t.name, channel, t.replaced+1)
}

// startClient starts a producer, or a consumer of a channel.
func (t *topic) startClient(channel string) (*external.Pipe, error) {
	hello := &external.Hello{
		Role: external.RoleProducer, Name: "producer-1", System: t.options.System, Settings: t.options.Settings,
		LeaseMS: t.lease.Milliseconds(), Channels: t.channels,
	}
	for _, n := range t.site.Nodes {
		hello.Brokers = append(hello.Brokers, clientNode(n))
	}
	request := external.Request{Hello: hello, Topic: t.name}
	if channel != "" {
		hello.Role, hello.Name = external.RoleConsumer, t.consumerOf(channel)
		hello.Channels, hello.InFlight, hello.Consumed, request.Channel = nil, inFlight, []string{}, &channel
	}
	p, err := external.Start(t.ctx, t.program, request, nil)
	if err == nil {
		t.clients = append(t.clients, p)
	}
	return p, err
}

// clientNode describes a node as producers and consumers see it, without its admin address.
func clientNode(n systems.Node) external.Node {
	n.Call = ""
	return external.NodeOf(n)
}

// newMessage makes a message whose payload has the given size and contains every byte value.
func (t *topic) newMessage(size int) *message {
	t.sent++
	payload := append([]byte("\r\n"), make([]byte, size-2)...)
	for i := 2; i < size; i++ {
		payload[i] = byte(i)
	}
	m := &message{id: workload.ID{Producer: 1, Counter: t.sent}}
	m.body, _ = workload.Message{ID: m.id, Topic: t.name, Payload: payload}.Encode()
	t.messages = append(t.messages, m)
	return m
}

// usualSize is the payload size of the check's messages, which is the largest default size
// of a scenario.
const usualSize = 1099

// trySend sends messages once. The error may be the program's answer.
func (t *topic) trySend(delay, within time.Duration, messages ...*message) (err error) {
	if t.producer == nil {
		if t.producer, err = t.startClient(""); err != nil {
			return err
		}
	}
	messages[0].tries++
	request := external.Request{
		Op: external.OpSend, Topic: t.name, Try: fmt.Sprintf("%s.%d", messages[0].id, messages[0].tries),
		DelayMS: new(delay.Milliseconds()), WithinMS: within.Milliseconds(),
	}
	for _, m := range messages {
		request.Bodies, request.Keys = append(request.Bodies, m.body), append(request.Keys, m.id.String())
	}
	answer, err := t.producer.Call(t.ctx, request)
	if err == nil && answer.Positions != nil {
		for i, m := range messages {
			m.positions = []string{answer.Positions[i]}
		}
	}
	return err
}

func isRefusal(err error) bool {
	answer, ok := errors.AsType[*external.CallError](err)
	return ok && answer.Refused
}

// send publishes messages to a healthy system. It retries only a refused send, because any
// other may have been stored, and the steps count messages exactly.
func (t *topic) send(delay time.Duration, messages ...*message) error {
	return t.eventually(t.Patience, func() error {
		err := t.trySend(delay, sendWithin, messages...)
		failure := failedCall(err, "send", "an acknowledgement, because every node is ready",
			"Look at how the client publishes. If the system needs more time after its start, answer ready with true only when it accepts messages.")
		if f, ok := errors.AsType[*finding](failure); ok {
			f.final = !isRefusal(err)
		}
		return failure
	})
}

// expectLeft waits until survey counts want messages in a channel. state describes them. A
// client that has never given a count need not give one.
func (t *topic) expectLeft(channel string, want int64, state, advice string) error {
	if t.uncounted {
		return nil
	}
	err := t.eventually(t.Patience, func() error {
		survey, err := t.admin.Survey(t.ctx, t.site.Nodes, t.name)
		expected := fmt.Sprintf(`"left": {%q: %d}, because %s`, channel, want, state)
		if err != nil {
			return failedCall(err, "survey", expected, advice)
		}
		t.counted = t.counted || len(survey.Left) > 0
		t.uncounted = !t.counted
		if n, counted := survey.Left[channel]; counted && n == want {
			return nil
		}
		left, _ := json.Marshal(survey.Left) // a map of numbers always encodes
		return &finding{request: "survey", expected: expected, got: fmt.Sprintf(`"left": %.300s`, left), advice: advice}
	})
	if _, wrong := errors.AsType[*finding](err); wrong && t.uncounted && t.exitedNode() == nil {
		return nil
	}
	return err
}

// consumer is a consumer of one channel.
type consumer struct {
	*topic
	pipe      *external.Pipe
	channel   string
	finishAll bool // whether each delivery is finished at once
	isOpen    bool
	turn      int        // index of the node to open next
	fetched   []delivery // deliveries that no step has looked at yet
}

// delivery is a delivery of a message that the check has sent.
type delivery struct {
	external.Delivery
	message *message
	at      time.Time // when its answer had been read
}

// consume starts a consumer, and waits until it is connected.
func (t *topic) consume(channel string) (*consumer, error) {
	pipe, err := t.startClient(channel)
	if err != nil {
		return nil, err
	}
	r := &consumer{topic: t, pipe: pipe, channel: channel}
	return r, t.eventually(t.Patience, r.open)
}

// open connects the consumer to the next node, unless it is connected.
func (r *consumer) open() error {
	if r.isOpen {
		return nil
	}
	n := r.site.Nodes[r.turn%len(r.site.Nodes)]
	r.turn++
	_, err := r.pipe.Call(r.ctx, external.Request{Op: external.OpOpen, Broker: new(clientNode(n))})
	r.isOpen = err == nil
	return failedCall(err, "open", "no error, because "+n.Name+" is ready", `Close any earlier connection, connect to the address in "broker", and subscribe to the channel from hello.`)
}

// fetch fetches once, and adds the deliveries to r.fetched. After an error the next call
// opens a new connection, as in a run.
func (r *consumer) fetch(most int) error {
	if err := r.open(); err != nil {
		return err
	}
	answer, err := r.pipe.Call(r.ctx, external.Request{Op: external.OpFetch, Most: most, WaitMS: fetchWait.Milliseconds()})
	if err != nil {
		r.isOpen = false
		return failedCall(err, "fetch", `a list in "deliveries", which may be empty`, `Answer with an error only if the connection is lost. If no message comes within "wait_ms", answer with an empty list.`)
	}
	for _, d := range answer.Deliveries {
		m, err := r.identify(d)
		if err != nil {
			return err
		}
		r.fetched = append(r.fetched, delivery{d, m, time.Now()})
	}
	for i := 0; i < len(answer.Deliveries) && r.finishAll; i++ {
		// An error is harmless: the lease may have ended, and the message then comes again.
		if _, err := r.pipe.Call(r.ctx, external.Request{Op: external.OpFinish, Handle: answer.Deliveries[i].Handle}); err != nil && !isErrorAnswer(err) {
			return err
		}
	}
	return nil
}

// identify returns the message of a delivery, after it has checked the body and the position.
func (r *consumer) identify(d external.Delivery) (*message, error) {
	wrong := func(expected, got, advice string) (*message, error) {
		return nil, &finding{request: "fetch", expected: expected, got: got, advice: advice, final: true}
	}
	i := slices.IndexFunc(r.messages, func(m *message) bool { return bytes.Equal(m.body, d.Body) })
	if i < 0 {
		if m, _, _ := workload.Decode(r.name, "", d.Body); m.ID.Counter > 0 && !slices.ContainsFunc(r.messages, func(own *message) bool { return own.id == m.ID }) {
			return wrong("only messages of the topic "+r.name, "a message that was sent to another topic", `Keep topics apart: make "topic" part of the name of each queue.`)
		}
		expected := "no delivery, because nothing has been sent"
		if len(r.messages) > 0 {
			expected = fmt.Sprintf("a body that was sent, such as %d bytes that begin %.12q", len(r.messages[0].body), r.messages[0].body)
		}
		return wrong(expected, fmt.Sprintf("%d bytes that begin %.24q", len(d.Body), d.Body),
			"Bodies are binary, and may contain any byte. Decode them from base64 once, encode them once, and remove any header that the producer added.")
	}
	m := r.messages[i]
	if len(m.positions) > 0 && !slices.Contains(m.positions, d.Position) && m.tries <= 1 {
		return wrong(fmt.Sprintf(`"position": %q, as in the answer to send or in an earlier delivery of this message`, m.positions[0]), fmt.Sprintf(`"position": %q`, d.Position),
			`A stored message has one position, in every channel and after every restart. If the system's IDs do not work that way, store "try" with the message and use it as the position.`)
	}
	for _, other := range r.messages {
		if other != m && slices.Contains(other.positions, d.Position) {
			return wrong("a different position for each message", fmt.Sprintf(`"position": %q for two messages`, d.Position),
				`Use the system's ID of the stored message, or "try". In a batch, add the index of the body to "try".`)
		}
	}
	m.positions = append(m.positions, d.Position)
	return m, nil
}

// receive waits for a delivery of m, and leaves other deliveries in r.fetched. missing is the
// finding if none comes.
func (r *consumer) receive(m *message, within time.Duration, missing finding) (d delivery, err error) {
	missing.got = fmt.Sprintf("no such delivery within %v", within.Round(time.Millisecond))
	err = r.eventually(within, func() error {
		for {
			if i := slices.IndexFunc(r.fetched, func(d delivery) bool { return d.message == m }); i >= 0 {
				d = r.fetched[i]
				r.fetched = slices.Delete(r.fetched, i, i+1)
				return nil
			}
			had := len(r.fetched)
			if err := r.fetch(1); err != nil {
				return err
			}
			if len(r.fetched) == had {
				return &missing
			}
			if len(r.fetched) > 2*inFlight+len(r.messages) {
				return &finding{request: "fetch", expected: "each message once until its lease ends", got: "the same messages again and again", final: true,
					advice: "Fetch must reserve a message, or move on to the next one, and not only look at it."}
			}
		}
	})
	return d, err
}

// receiveFirst waits for the first delivery of an acknowledged message.
func (r *consumer) receiveFirst(m *message) (delivery, error) {
	advice := "Check that send and fetch use the same queue, and that send answers only after the system has confirmed the message."
	if r.channel != r.channels[0] {
		advice = `Every channel gets every message. If the system has only queues, use one queue for each name in "channels" of the producer's hello, and send to all of them. If you test with one channel only, pass --channels 1.`
	}
	d, err := r.receive(m, r.Patience, finding{request: "fetch", expected: "a delivery of the acknowledged message " + m.id.String() + " in " + r.channel, advice: advice})
	if err != nil {
		return d, err
	}
	return d, r.expectAttempts(d, 1)
}

// expectAttempts checks the delivery count, if the client gives one or must give one.
func (r *consumer) expectAttempts(d delivery, want int) error {
	exact := r.options.CountsAttempts
	switch {
	case d.Attempts == want, !exact && d.Attempts == 0:
		return nil
	case !exact && want > 1 && d.Attempts > 1: // a count need not be exact, but must mark a redelivery
		return nil
	}
	got := fmt.Sprintf(`"attempts": %d`, d.Attempts)
	if d.Attempts == 0 {
		got = `no "attempts", or 0`
	}
	return &finding{request: "fetch", expected: fmt.Sprintf(`"attempts": %d for delivery number %d of a message`, want, want), got: got,
		advice: `Count deliveries from 1. If the system does not count them, leave "attempts" out, and do not set promises.counts_attempts.`}
}

// respond finishes, requeues or touches a delivery.
func (r *consumer) respond(op string, d delivery, delay time.Duration) error {
	request := external.Request{Op: op, Handle: d.Handle}
	advice := `The request has the "handle" of the delivery. Use the connection that received it.`
	if op == external.OpRequeue {
		request.DelayMS = new(delay.Milliseconds())
	}
	if op != external.OpFinish {
		advice = "Implement " + op + ", or remove it from can in the system file."
	}
	_, err := r.pipe.Call(r.ctx, request)
	return failedCall(err, op, "no error for a delivery that the consumer holds", advice)
}

// sendAndReceive publishes a new message, and returns its first delivery.
func (r *consumer) sendAndReceive() (delivery, error) {
	m := r.newMessage(usualSize)
	if err := r.send(0, m); err != nil {
		return delivery{}, err
	}
	return r.receiveFirst(m)
}
