package checker

import (
	"testing"

	"pestle/history"
)

// Consumer o1 never answers its one delivery of a message, which is sent long after the last fault.
func TestAMessageAtItsDeliveryLimitMustStayStored(t *testing.T) {
	for name, c := range map[string]struct {
		limit          int
		stored, killed bool
		stuck, lost    int64
	}{
		"at the limit":               {limit: 1, stored: true},
		"at the limit, and gone":     {limit: 1, lost: 1},
		"below the limit":            {limit: 2, stored: true, stuck: 1},
		"near the limit, and a kill": {limit: 2, stored: true, killed: true},
		"far below it, and a kill":   {limit: 100, stored: true, killed: true, stuck: 1},
	} {
		edits := []string{
			"+ 7700 h tick", "+ 7800 p1 attempt 70", "+ 7801 p1 ack 70", "+ 7802 s1 consume p1-70 @50", "+ 7802 o1 consume p1-70 @50",
			"+ 7803 o1 forgot p1-70 @50", "+ 9001 h tick",
		}
		if c.killed {
			edits = append(edits, "+ 7810 h fault kill broker-1 effective 9", "+ 7820 h restarted broker-1", "+ 7830 h fault kill broker-1 ended 9")
		}
		events := clean.edit(t, edits...).events(t)
		for i := range events {
			switch e := &events[i]; {
			case e.What != history.NoteTick:
			case e.T == (7700+1000)*1e6:
				e.What, e.Topic, e.Attempts = history.NoteDeliveryLimit, testTopic, c.limit
			case e.T == (9001+1000)*1e6 && c.stored:
				e.What, e.Topic, e.ID, e.Pos, e.Text = history.NoteLeftOver, testTopic, "producer-1-70", position("@50"), "stream orders"
			}
		}
		v := verdictOf(t, testConfig(), events)
		if got := v.property(t, Drain).Total; got != c.stuck {
			t.Errorf("%s: %d violations of drain, want %d: %s", name, got, c.stuck, explain(v))
		}
		if got := v.property(t, NoDataLoss).Total; got != c.lost {
			t.Errorf("%s: %d violations of no-data-loss, want %d: %s", name, got, c.lost, explain(v))
		}
	}
}
