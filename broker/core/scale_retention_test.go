package core

import "pestle/broker/step"

// scaleRetained measures a topic that retains n messages: replaying them, looking through
// them, and discarding all of them at once.
func scaleRetained(s *scaleRun) {
	s.hangUp(s.subscribe(s.lead(), 1, 0, oneChannel))
	s.askOne(setRetention(`{"max_age": "30s", "max_bytes": 1000000000, "keep_unfinished": false}`))
	s.cell("created", func() { s.fill(s.n, 0) })
	s.observe()
	s.cell("skipped", func() { s.askOne(seekTo(step.AtLatest, 0)) })
	s.changeLeader()
	s.restart()
	s.cell("sought by time", func() { s.askOne(seekTo(step.AtAge, uint64(25*second))) })
	s.limitStep(spreadWork)
	s.cell("peeked", func() { s.peekAll(s.leader(1), "ch", step.MessageDeferred) })
	s.limitStep(spreadWork)
	s.cell("timed out", func() { s.pass(30 * second) })
	s.limitStep(spreadWork)
	if got := s.expired(); got != int64(s.n) || len(s.peekAll(1, "", 0)) != 0 {
		s.t.Fatalf("%d of %d messages expired, or some are still stored", got, s.n)
	}
	s.fill(s.n, 0)
	clients := s.subscribe(s.lead(), s.n/2500, 2500, oneChannel)
	s.cell("finished", func() { s.answer(clients, finishMessage) })
	s.cell("disconnected", func() { s.hangUp(clients) })
	s.cell("emptied", func() { s.askOne(step.Request{Kind: step.ReqEmpty, Topic: "t"}) })
	s.fill(s.n, 0)
	s.cell("deleted", func() { s.askOne(step.Request{Kind: step.ReqDelete, Topic: "t"}) })
}
