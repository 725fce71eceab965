package reports

import (
	"strings"
	"testing"

	"pestle/history"
	"pestle/history/queue"
	"pestle/scenarios"
)

func TestEventLogOfASideMessage(t *testing.T) {
	var plan scenarios.Plan
	plan.Workload.SideTopics = []string{"drawn"}
	events := []history.Event{
		queue.Encode(&queue.Delivery{Conn: 4, Message: queue.Message{Number: 2}}),
		queue.Encode(&queue.Delivery{Conn: 5, Message: queue.Message{Number: 29}}),
	}
	groups := []group{{Findings: []finding{{ids: []string{"m2"}}}}}
	fillEventLogs(groups, plan, events, nil)
	log := groups[0].Findings[0].Events
	if len(log) != 2 || !strings.Contains(log[0].Text, "conn=4") {
		t.Errorf("got %+v, want the delivery and the violation", log)
	}
}
