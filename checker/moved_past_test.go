package checker

import (
	"slices"
	"strings"
	"testing"

	"pestle/history"
)

// withReadBack adds a read-back that finds every acked message of a history.
func withReadBack(events []history.Event) []history.Event {
	verify := slices.IndexFunc(events, func(e history.Event) bool { return e.Ev == history.Phase && e.What == "verify" })
	note := events[verify]
	note.Ev, note.Topic = history.Note, testTopic
	var notes []history.Event
	for _, e := range events {
		if e.Ev == history.Ack {
			note.What, note.ID = history.NoteKept, e.ID
			notes = append(notes, note)
		}
	}
	note.What, note.ID = history.NoteReadBack, ""
	events = slices.Insert(events, verify, append(notes, note)...)
	var seq uint64
	for i := range events {
		if events[i].Src == note.Src {
			seq++
			events[i].Seq = seq
		}
	}
	return events
}

// A log keeps a message after a channel has moved past it, as after a commit that came too early. That
// copy is of no use to the channel.
func TestAMessageInTheLogIsLostToAChannelThatMovedPastIt(t *testing.T) {
	skipped := []string{"- 1113 s1 consume p2-5 @9"}
	unfinished := []string{"- 612 s1 finish p1-2 @3", "+ 612 s1 forgot p1-2 @3"}
	for name, c := range map[string]struct {
		edits        []string
		commitsFirst bool
		limit        int
		code         string
	}{
		"all were finished":            {},
		"never consumed":               {edits: skipped, code: causeAckedMessageLost},
		"never finished":               {edits: unfinished, code: causeRequeuedMessageLost},
		"the channel has a backlog":    {edits: append([]string{"- 8501 h drained shared", "+ 8501 h backlog shared text=1"}, skipped...)},
		"its lease has not ended":      {edits: []string{"+ 8150 s1 forgot p1-8 @13"}, code: causeRequeuedMessageLost},
		"it had its last delivery":     {edits: unfinished, limit: 1},
		"it had a delivery to come":    {edits: unfinished, limit: 100, code: causeRequeuedMessageLost},
		"the commit has to come first": {edits: skipped, commitsFirst: true},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := testConfig()
			cfg.CommitsFirst = c.commitsFirst
			events := clean.edit(t, append([]string{"+ 2 h tick"}, c.edits...)...).events(t)
			if c.limit > 0 {
				events[2].What, events[2].Topic, events[2].Attempts = history.NoteDeliveryLimit, testTopic, c.limit
			}
			v := verdictOf(t, cfg, withReadBack(events))
			switch lost := v.property(t, NoDataLoss).Violations; {
			case c.code == "" && len(lost) == 0:
			case len(lost) != 1 || lost[0].Code != c.code || !strings.Contains(lost[0].Detail, "the topic still holds it"):
				t.Errorf("want %q in a %s run: %s", c.code, v.Status, explain(v))
			}
		})
	}
}
