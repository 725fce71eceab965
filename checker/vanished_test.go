package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/history"
)

// withVanished returns the history of a script with two events added at its end: a line
// from the log of broker-2, and a report that the channel has disappeared (or the topic, if
// channel is "").
func withVanished(t *testing.T, s script, channel string) []history.Event {
	events := s.edit(t, "+ 9001 h tick", "+ 9002 h tick").events(t)
	quote, note := &events[len(events)-3], &events[len(events)-2]
	quote.What, quote.Target, quote.Text = history.NoteLogged, "broker-2", "Detected orphaned stream"
	note.What, note.Topic, note.Channel, note.Text = history.NoteVanished, testTopic, channel, "not found"
	return events
}

func TestVanished(t *testing.T) {
	wipe := []string{"+ 6100 h fault wipe broker-1 effective 9", "+ 6200 h fault wipe broker-1 ended 9", "+ 6201 h ready broker-1"}
	for name, c := range map[string]struct {
		edits     []string
		channel   string
		ephemeral bool
		code      string
		names     string
	}{
		"a topic":                         {code: "topic-vanished", names: "topic orders "},
		"a channel":                       {channel: "shared", code: "channel-vanished", names: "channel orders/shared "},
		"a topic that the plan deleted":   {edits: []string{"+ 8900 h deleted shared channel="}},
		"a channel that the plan deleted": {edits: []string{"+ 8900 h deleted shared"}, channel: "shared"},
		"an ephemeral channel":            {channel: "shared", ephemeral: true},
		"a channel that the plan deleted and created again": {
			edits: []string{"+ 8900 h deleted shared", "+ 8901 h created shared"}, channel: "shared", code: "channel-vanished"},
		"after a wipe that lost no message":     {edits: wipe},
		"after a wipe, with an unproven drain":  {edits: append(slices.Clone(wipe), "- 8501 h drained shared"), code: "topic-vanished"},
		"after a wipe that also lost a message": {edits: append(slices.Clone(wipe), "- 3012 s1 consume p1-7 @12"), code: "topic-vanished"},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := testConfig()
			cfg.FaultKinds, cfg.Streams[1].Ephemeral = append(cfg.FaultKinds, "wipe"), c.ephemeral
			v := verdictOf(t, cfg, withVanished(t, clean.edit(t, c.edits...), c.channel))
			found := v.property(t, NoDataLoss).Violations
			if c.code == "" {
				if len(found) > 0 {
					t.Errorf("want no violation: %s", explain(v))
				}
				return
			}
			if v.Status != Fail || len(found) == 0 || found[0].Code != c.code || !found[0].Vanished() {
				t.Fatalf("want %s first: %s", c.code, explain(v))
			}
			for _, want := range []string{c.names, "not found", "broker-2 logged: Detected orphaned stream"} {
				if !strings.Contains(found[0].Detail, want) {
					t.Errorf("the detail %q lacks %q", found[0].Detail, want)
				}
			}
		})
	}
}

// The verdict keeps the violation for a vanished topic even if its lost messages exceed
// MaxViolations.
func TestVanishedTopicAmongManyLostMessages(t *testing.T) {
	var edits []string
	for i := range 2 * MaxViolations {
		edits = append(edits, fmt.Sprintf("+ %d p1 attempt %d", 7100+2*i, 100+i), fmt.Sprintf("+ %d p1 ack %d", 7101+2*i, 100+i))
	}
	p := verdictOf(t, testConfig(), withVanished(t, clean.edit(t, edits...), "")).property(t, NoDataLoss)
	if len(p.Violations) != MaxViolations || !p.Violations[0].Vanished() || p.Total != 4*MaxViolations+1 {
		t.Errorf("%d violations of %d, beginning with %+v", len(p.Violations), p.Total, p.Violations[0])
	}
}

func TestVanishedChannelOutsideThePlanIsRefused(t *testing.T) {
	c := New(testConfig())
	err := c.Observe(&history.Event{Seq: 1, T: 1, Src: "harness", Ev: history.Note, What: history.NoteVanished, Topic: testTopic, Channel: "other"})
	if err == nil || !strings.Contains(err.Error(), "the plan has no channel orders/other") {
		t.Errorf("the error is %v", err)
	}
}
