package run

import (
	"testing"

	"pestle/history"
)

func TestFreshConsumersStartForAsLongAsEachGetsAMissingMessage(t *testing.T) {
	plan := planOf()
	plan.Phases.Quiet, plan.Phases.Recovery = nil, 2*second
	m := bootedWith(t, Config{Plan: plan, RealTime: true})
	play(t, m, []script{
		{1, "published producer-1-1", ""}, {2, "published producer-1-2", ""},
		{20_000, "-", "phase heal, phase drain, drain producer-1, look"},
	})
	m.Step(29_990*millisecond, Event{Kind: Surveyed}, &Effects{})
	m.Step(29_999*millisecond, Event{}, &Effects{})
	play(t, m, []script{{30_000, "-", "backlog a, fresh-consumers, stop consumer-a-1"}})
	round := func(at int64) {
		play(t, m, []script{
			{at, "exited consumer-a-1 stopped", ""}, {at + 2000, "-", "start consumer-a-1"}, {at + 2000, "began consumer-a-1", "stop producer-1"},
			{at + 2000, "exited producer-1 stopped", ""}, {at + 4000, "-", "start producer-1"}, {at + 4000, "began producer-1", "drain producer-1"},
		})
	}
	round(30_000)
	for _, kind := range []history.Kind{history.Consume, history.Finish} {
		m.Observe(m.now, history.Event{T: m.now, Ev: kind, Src: "consumer-a-1", Channel: "a", ID: "producer-1-1"})
	}
	play(t, m, []script{{36_000, "-", "fresh-consumers, stop consumer-a-1"}})
	round(36_000)
	play(t, m, []script{{42_000, "-", "phase verify, stop consumer-a-1, stop producer-1"}})
}
