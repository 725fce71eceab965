package run

import (
	"testing"

	"pestle/history"
)

// A channel counts as empty if it holds only messages deferred until long after the run.
func TestEmptyExceptForFarDeferredMessages(t *testing.T) {
	e := NewEmptiness(1, []string{"a"})
	e.Observe(history.Event{Ev: history.Note, What: history.NoteSentinel, ID: "producer-1-3"})
	e.Observe(history.Event{Ev: history.Consume, Channel: "a", ID: "producer-1-3"})
	for _, left := range []int64{2, 2, 1} {
		if proven := e.Look(map[string]int64{"a": left}, 1); len(proven) > 0 {
			t.Fatalf("proven empty with %d messages left", left)
		}
	}
	if proven := e.Look(map[string]int64{"a": 1}, 1); len(proven) != 1 || !e.Done() {
		t.Error("not proven empty, though all that is left is due long after the run")
	}
}

// A lagging broker delays the drain, and is reported only if it keeps lagging.
func TestLaggingBrokerDelaysDrain(t *testing.T) {
	for surveys, verdict := range map[int64]string{stuckPolls - 1: "", stuckPolls: "absent broker-3, "} {
		m := booted(t, planOf())
		steps := []script{
			{20000, "-", "phase quiet, phase quiet-end, phase heal, phase drain, drain producer-1, look"},
			{20001, "sentinel", ""}, {20002, "consumed", ""}, {20010, "survey broker-1 0", ""},
			{20060, "survey broker-1 0 broker-3", "look, drained a"},
		}
		for n := range surveys - 1 {
			steps = append(steps, script{20110 + 50*n, "survey broker-1 0 broker-3", "look"})
		}
		play(t, m, append(steps, script{30000, "-", "look, " + verdict + "phase verify, stop consumer-a-1, stop producer-1"}))
	}
}

func TestASlowStatusPollBlamesNoBroker(t *testing.T) {
	m := booted(t, planOf())
	play(t, m, []script{{20000, "-", "phase quiet, phase quiet-end, phase heal, phase drain, drain producer-1, look"}})
	for range stuckPolls {
		m.Step(m.now, Event{Kind: Surveyed, Slow: true, Survey: history.Survey{Behind: []string{"broker-1"}}}, &Effects{})
	}
	play(t, m, []script{{30000, "-", "look, slow-status, backlog a, phase verify, stop consumer-a-1, stop producer-1"}})
}
