package scene

import (
	"fmt"
	"slices"

	"pestle/broker/step"
	"pestle/faults"
	"pestle/history/queue"
)

// Scene is a cluster in some state, and a script of what its clients and its operator do next.
type Scene struct {
	Name  string `json:"name"`
	About string `json:"about"`

	config       step.Config
	tiedTimeouts bool     // the first election of the script has a split vote
	setup        []action // the cluster comes to rest after each; there are no choice points
	script       []cue
}

type action func(*World)

// cue is an action that waits until no event can run and its condition, if it has one, holds.
type cue struct {
	when func(*World) bool
	do   action
}

// The names that all scenes use.
const (
	topic       = "orders"
	deadTopic   = topic + ".dead"
	liveChannel = "live"
	// auditChannel has no consumer until the end, so that an early delivery hides no loss.
	auditChannel = "audit"
)

// The nodes by their roles in the topic's group after the setup.
const (
	leader    = 2
	successor = 1 // the follower with the shorter election timeout
	follower  = 3
	newcomer  = 4
)

func together(actions ...action) action {
	return func(w *World) {
		for _, do := range actions {
			do(w)
		}
	}
}

func publish(p producer) action { return func(w *World) { w.publish(p) } }

func consume(c consumer) action { return func(w *World) { w.consume(c) } }

// release lets the first consumer answer.
func release(w *World) { w.consumers[0].release() }

// leave disconnects the first consumer.
func leave(w *World) { w.consumers[0].leave() }

func request(label string, r step.Request, record queue.Request) action {
	return func(w *World) {
		w.call(call{home: successor, label: "the request to " + label, request: r, record: record})
	}
}

func createTopic(name string, partitions int) action {
	return request("create "+name, step.Request{Kind: step.ReqCreateTopic, Partitions: partitions}, queue.Request{Op: queue.CreateTopic, Topic: name, Partitions: partitions})
}

func createChannel(topic, name string) action {
	return request("create "+name, step.Request{Kind: step.ReqCreateChannel}, queue.Request{Op: queue.CreateChannel, Topic: topic, Channel: name})
}

// setPolicy takes a policy of the live channel as JSON, and what the manual says that it means.
func setPolicy(body string, meaning queue.Policy) action {
	return request("set a policy", step.Request{Kind: step.ReqSet, Setting: "policy", Value: []byte(body)},
		queue.Request{Op: queue.SetPolicy, Topic: topic, Channel: liveChannel, Policy: &meaning})
}

// limitAttempts sets the default retry policy with another max_attempts.
func limitAttempts(n int) action {
	return setPolicy(fmt.Sprintf(`{"max_attempts": %d}`, n), queue.Policy{
		Retries: true, MaxAttempts: n, Backoff: second, Multiplier: 2000, MaxBackoff: 30 * second, Jitter: 200,
		DeadLetterTopic: deadTopic, MaxReportedAttempts: 5, MaxRetrying: 100_000, PauseWindow: 60 * second,
	})
}

// changeLive sends a request about the live channel.
func changeLive(verb string, kind step.RequestKind, op queue.Op) action {
	return request(verb+" "+liveChannel, step.Request{Kind: kind}, queue.Request{Op: op, Topic: topic, Channel: liveChannel})
}

func transferTo(id int) action {
	return request("make "+nodeName(id)+" the leader", step.Request{Kind: step.ReqTransfer, Group: 1, Node: uint64(id)}, queue.Request{})
}

func replace(id int) action {
	ask := request("replace "+nodeName(id), step.Request{Kind: step.ReqReplace, Node: uint64(id), NewNode: newcomer, Address: nodeName(newcomer)}, queue.Request{})
	return func(w *World) {
		w.addNode()
		w.node(id).leaving = true
		w.watch.Removed(uint64(id), initialNodes)
		ask(w)
	}
}

// onNode returns an action that does something to a node, unless a deviation has taken it down.
func onNode(id int, what string, do func(*World, *node)) action {
	return func(w *World) {
		if n := w.node(id); n.core != nil {
			w.note(Step{Kind: StepScript, At: n.name}, "As the scene prescribes, %s %s", n.name, what)
			do(w, n)
		}
	}
}

func powerOff(id int, length int64) action {
	return onNode(id, "loses power", func(w *World, n *node) { w.cutPower(n, length) })
}

func isolate(id int) action {
	return onNode(id, "is cut off from its peers for 1 s", func(w *World, n *node) { w.cutOff(n, isolates) })
}

func cutInput(id int) action {
	return onNode(id, "receives no frames for 1 s", func(w *World, n *node) { w.cutOff(n, cutsInput) })
}

func stop(id int) action {
	return onNode(id, "is asked to stop", func(w *World, n *node) {
		w.inject(fault{kind: faults.Stop, source: source{to: id}}, 0)
		n.step(step.Event{Kind: step.EvStop})
	})
}

// after returns the condition that the script has run for some time.
func after(length int64) func(*World) bool {
	return func(w *World) bool { return w.now >= w.began+length }
}

// hasDeadLetter reports whether the dead-letter topic has stored a message.
func hasDeadLetter(w *World) bool {
	n := w.leader(1)
	return n != nil && slices.ContainsFunc(n.core.Stats().Topics, func(t step.TopicStats) bool { return t.Name == deadTopic && t.MessageCount > 0 })
}

// answered reports whether every request so far has its outcome.
func answered(w *World) bool { return !w.hasWaitingClient() }
