package checker

import (
	"strings"
	"testing"

	"pestle/history"
)

func TestOnlyANewBrokerMayNotKnowATopic(t *testing.T) {
	for name, c := range map[string]struct {
		broker string
		ms     int64
		wrong  bool
	}{
		"the new broker":        {"broker-4", 10_060, false},
		"the new broker, later": {"broker-4", 15_000, true},
		"an old broker":         {"broker-1", 10_060, true},
	} {
		var events []history.Event
		add := func(ms int64, ev history.Kind, what, broker, topic, text string) {
			events = append(events, history.Event{
				Seq: uint64(len(events) + 1), T: ms * 1e6, Src: "harness", Ev: ev, What: what, Target: broker, Topic: topic, Text: text,
			})
		}
		add(1, history.Note, history.NoteReady, "broker-1", "", "")
		add(10, history.Note, "queue-request", "broker-1", "t", "n=1 op=create-topic")
		add(20, history.Note, "queue-result", "", "", "n=1 outcome=ok")
		add(30, history.Phase, history.PhaseChaos, "", "", "")
		add(10_000, history.Note, history.NoteReady, "broker-4", "", "")
		add(c.ms, history.Note, "queue-request", c.broker, "t", "n=2 op=stats")
		add(c.ms+1, history.Note, "queue-result", "", "", "n=2 outcome=ok")
		if got := explain(verdictOf(t, testConfig(), events)); strings.Contains(got, "whether t exists") != c.wrong {
			t.Errorf("%s: want a violation: %t, got:\n%s", name, c.wrong, got)
		}
	}
}
