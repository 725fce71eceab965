package core

import (
	"fmt"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// scalePartitions measures the life cycle of a topic with n partitions, whose ordered
// channel has four consumers.
func scalePartitions(s *scaleRun) {
	n := min(s.n, state.MaxTopicPartitions)
	manage := func(kind step.RequestKind, channel string) func() {
		return func() { s.askOne(step.Request{Kind: kind, Topic: "t", Channel: channel}) }
	}
	var clients []*connection
	subscribe := func() {
		clients = s.subscribe(s.lead(), 4, 2500, oneChannel)
		s.expect(4, nsq.NoticeSubscribed, clients...)
	}
	s.cell("created", func() {
		s.askOne(step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: n})
		subscribe()
		s.askOne(setPolicy("t", "ch", `{"ordered": true}`))
	})
	s.cell("delivered", func() {
		s.askAll(n, func(int) step.Request { return step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{{1}}} })
		s.pass(second)
		s.expect(n, nsq.NoticeDelivered, clients...)
	})
	s.cell("finished", func() { s.answer(clients, finishMessage) })
	s.cell("disconnected", func() { s.hangUp(clients[:1]) })
	s.observe()
	s.disrupt()
	s.cell("timed out", func() {
		subscribe()
		s.pass(61 * second)
	})
	s.cell("paused", manage(step.ReqPause, "ch"))
	s.cell("emptied", manage(step.ReqEmpty, "ch"))
	s.cell("channel deleted", manage(step.ReqDelete, "ch"))
	s.cell("deleted", manage(step.ReqDelete, ""))
}

// scaleOwners measures an ordered channel with n consumers and 8 partitions.
func scaleOwners(s *scaleRun) {
	s.askOne(step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: 8})
	s.askOne(step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "ch"})
	s.askOne(setPolicy("t", "ch", `{"ordered": true}`))
	var clients []*connection
	s.cell("created", func() { clients = s.subscribe(s.lead(), s.n, 1, oneChannel) })
	s.observe()
	s.cell("disconnected", func() { s.hangUp(clients) })
	s.subscribe(s.lead(), s.n, 1, oneChannel)
	s.changeLeader()
	s.cell("timed out", func() { s.pass(61 * second) })
	s.restart()
}

// scaleIdempotencyKeys measures a topic that remembers n idempotency keys.
func scaleIdempotencyKeys(s *scaleRun) {
	publish := func(i int) step.Request {
		return step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{{1}}, Extension: &nsq.Extension{IdempotencyKey: fmt.Sprint(i)}}
	}
	s.cell("created", func() { s.askAll(s.n, publish) })
	s.cell("repeated", func() { s.askAll(s.n, publish) })
	s.observe()
	s.disrupt()
	s.cell("emptied", func() { s.askOne(step.Request{Kind: step.ReqEmpty, Topic: "t"}) })
	r := s.isolate()
	s.cell("timed out", func() {
		for i := range s.n {
			r.request(publish(i))
		}
		s.pass(5 * second)
	})
}
