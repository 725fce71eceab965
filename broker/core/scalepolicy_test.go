package core

import (
	"fmt"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

// failAll publishes s.n messages to a channel with the given policy, and requeues each once.
func (s *scaleRun) failAll(policy string) {
	s.askOne(setPolicy("t", "ch", policy))
	requeueAll(s)
}

func backOffAll(s *scaleRun) { s.failAll(`{"backoff": "20s", "jitter": 0, "max_retrying": 1000000}`) }

// scaleDeadLetters measures the life cycle of n dead letters.
func scaleDeadLetters(s *scaleRun) {
	wantDepth := func(want int) {
		s.t.Helper()
		if got := s.lead().stats("t", "ch"); got.Depth != int64(want) {
			s.t.Fatalf("after %q: %+v, want a depth of %d", s.names, got, want)
		}
	}
	s.hangUp(s.subscribe(s.lead(), 1, 0, oneChannel))
	s.cell("created", func() { s.failAll(`{"max_attempts": 1, "pause_after_dead": 100000}`) })
	wantDepth(0)
	s.observe()
	s.disrupt()
	s.cell("redriven", func() {
		s.askOne(redrive(step.ReqSet, `{"rate": 1000000}`))
		s.pass(int64(s.n) * step.Millisecond / 50)
	})
	s.limitStep(spreadWork)
	wantDepth(s.n)
	clients := s.holders()
	s.cell("timed out", func() { s.outwait(clients) })
	wantDepth(0)
	s.cell("deleted", func() { s.askOne(step.Request{Kind: step.ReqDelete, Topic: "t.dead"}) })
}

// scalePolicies measures n channels that each have a policy and give up one message.
func scalePolicies(s *scaleRun) {
	name := func(i int) string { return fmt.Sprint("ch", i) }
	clients := s.subscribe(s.lead(), s.n, 1, func(i int) (string, string) { return "t", name(i) })
	s.cell("created", func() {
		s.askAll(s.n, func(i int) step.Request { return setPolicy("t", name(i), `{"max_attempts": 2, "backoff": "20s"}`) })
	})
	s.fill(1, 0)
	s.cell("requeued", func() { s.answer(clients, func(c *connection, id nsq.MessageID) { c.Requeue(id, 0) }) })
	s.observe()
	s.hangUp(clients)
	s.disrupt()
	s.cell("timed out", func() { s.pass(25 * second) })
	s.cell("given up", func() {
		s.askAll(s.n, func(i int) step.Request { return setPolicy("t", name(i), `{"max_attempts": 1}`) })
		clients = s.subscribe(s.lead(), s.n, 1, func(i int) (string, string) { return "t", name(i) })
		s.answer(clients, func(c *connection, id nsq.MessageID) { c.Requeue(id, 0) })
	})
	if got := s.lead().core.PartitionOf(s.lead().core.Meta.ByName["t.dead"]).Next; got != uint64(s.n) {
		s.t.Fatalf("%d dead letters, want %d", got, s.n)
	}
	s.cell("deleted", func() {
		s.askAll(s.n, func(i int) step.Request { return step.Request{Kind: step.ReqDelete, Topic: "t", Channel: name(i)} })
	})
}
