package checker

import (
	"strings"
	"testing"

	"pestle/history"
)

func TestLeftOver(t *testing.T) {
	const neverConsumed = "- 3012 s1 consume p1-7 @12"
	for name, c := range map[string]struct {
		edits      []string
		code, text string
	}{
		"a finished message": {code: "finished-message-kept", text: "was finished on every channel, but stream orders still stored it"},
		"a message that one channel never got": {
			edits: []string{neverConsumed}, code: "message-stuck", text: "was stuck in stream orders"},
		"a message in a backlog": {edits: append([]string{neverConsumed}, "- 8111 p1 sentinel 8")},
	} {
		t.Run(name, func(t *testing.T) {
			events := clean.edit(t, append(c.edits, "+ 9001 h tick")...).events(t)
			note := &events[len(events)-2]
			note.What, note.Topic, note.ID, note.Pos, note.Text = history.NoteLeftOver, testTopic, "producer-1-7", "12", "stream orders"
			v := verdictOf(t, testConfig(), events)
			if lost := v.property(t, NoDataLoss).Violations; len(lost) > 0 {
				t.Errorf("a stored message counts as lost: %s", explain(v))
			}
			switch found := v.property(t, Drain).Violations; {
			case c.code == "" && len(found) == 0:
			case len(found) != 1 || found[0].Code != c.code || !strings.Contains(found[0].Detail, c.text):
				t.Errorf("want %q with %q: %s", c.code, c.text, explain(v))
			}
		})
	}
}
