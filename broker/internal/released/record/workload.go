package main

import (
	"fmt"
	"strings"
	"time"

	"pestle/broker/internal/released"
)

// workload leaves messages in every state that a release can store.
type workload struct {
	*cluster
	channels []released.Channel
	due      map[string]time.Time // earliest delivery of the deferred messages, by channel and body
}

func (w *workload) run() {
	w.create("stuck", "old")
	w.publish("stuck", 5, 0) // never consumed, so that compaction has to move them
	w.publish("nochannel", 5, 0)
	w.channels = append(w.channels, released.Channel{Topic: "nochannel", Name: "first"})
	w.create("idle", "empty")
	w.create("orders", "bill", "audit")

	// The last node misses enough to need a snapshot, and the first files are recycled.
	w.stopLast()
	w.churn(700)
	w.publish("orders", 300, 0)
	w.start()
	time.Sleep(4 * time.Second)

	w.create("later", "timers")
	w.visit("orders")
	w.publish("later", 4, 300*time.Millisecond)
	timers := w.subscribe("later", "timers", 4)
	for range 4 {
		timers.next() // deferred, delivered and still in flight
	}
	timers.send("RDY 0")
	time.Sleep(time.Second)

	// From here on, the last node lags.
	w.stopLast()
	w.visit("logs#ephemeral")
	w.create("fresh", "after")
	w.publish("fresh", 3, 0)
	retries := w.subscribe("fresh", "after", 3)
	for range 5 {
		retries.send("REQ " + retries.next().ID + " 0") // requeue, so that some messages have two or three delivery attempts
	}
	w.finishWithHoles()
	w.subscribe("orders", "tail#ephemeral", 0)
	w.create("paused", "held")
	w.publish("paused", 3, 0)
	w.channels[len(w.channels)-1].Paused = w.tryPost("/channel/pause?topic=paused&channel=held") // release 0.1.0 cannot pause channels
	sent := time.Now()
	for _, body := range w.publish("later", 6, delay) {
		w.due["timers "+body] = sent.Add(delay)
	}
}

func (w *workload) create(topic string, channels ...string) {
	w.post("/topic/create?topic=" + topic)
	for _, name := range channels {
		w.post("/channel/create?topic=" + topic + "&channel=" + name)
		w.channels = append(w.channels, released.Channel{Topic: topic, Name: name})
	}
}

// publish publishes n distinct messages, in batches unless they are deferred.
func (w *workload) publish(topic string, n int, delay time.Duration) (bodies []string) {
	for i := range n {
		bodies = append(bodies, fmt.Sprintf("%s-%d-%d-%s", topic, delay.Milliseconds(), i, strings.Repeat("x", 100+i%7*50)))
	}
	for rest := bodies; len(rest) > 0; {
		if delay > 0 {
			w.postBody(fmt.Sprintf("/pub?topic=%s&defer=%d", topic, delay.Milliseconds()), rest[0])
			rest = rest[1:]
			continue
		}
		batch := min(len(rest), 10)
		w.postBody("/mpub?topic="+strings.ReplaceAll(topic, "#", "%23"), strings.Join(rest[:batch], "\n"))
		rest = rest[batch:]
	}
	return bodies
}

// churn publishes and finishes n messages.
func (w *workload) churn(n int) {
	w.create("churn", "busy")
	c := w.subscribe("churn", "busy", 50)
	for range n / 50 {
		for range w.publish("churn", 50, 0) {
			c.send("FIN " + c.next().ID)
		}
	}
}

// visit opens an ephemeral channel and closes it again, which uses up a channel ID.
func (w *workload) visit(topic string) {
	c := w.subscribe(topic, "visitor#ephemeral", 1)
	w.publish(topic, 1, 0)
	c.send("FIN " + c.next().ID)
	time.Sleep(200 * time.Millisecond)
	check(c.Close())
	time.Sleep(500 * time.Millisecond)
}

// finishWithHoles receives 90 messages of the topic "orders". It finishes the first ones
// and then every other one, requeues some of the rest, and leaves the others in flight.
func (w *workload) finishWithHoles() {
	c := w.subscribe("orders", "bill", 90)
	var taken []released.Message
	for range 90 {
		taken = append(taken, c.next())
	}
	c.send("RDY 0")
	for i, m := range taken {
		switch {
		case i < 30 || i%2 == 1:
			c.send("FIN " + m.ID)
		case i%10 == 0:
			w.due["bill "+m.Body] = time.Now().Add(delay)
			c.send(fmt.Sprintf("REQ %s %d", m.ID, delay.Milliseconds()))
		}
	}
}
