package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/history"
)

// The failure timeline describes the vanished topic, not one of the messages lost with it.
func TestStoryOfAVanishedTopic(t *testing.T) {
	events := []history.Event{
		{T: 0, Src: "harness", Ev: history.Phase, What: history.PhaseBoot},
		{T: 10, Src: "harness", Ev: history.Note, What: history.NoteLogged, Target: "broker-1", Text: "Detected orphaned stream '$G > orders'"},
		{T: 11, Src: "harness", Ev: history.Note, What: history.NoteLogged, Target: "broker-3", Text: "Snapshot corrupt"},
		{T: 12, Src: "harness", Ev: history.Note, What: history.NoteVanished, Topic: "orders"},
	}
	verdict := checker.Verdict{Properties: []checker.Property{{Slug: checker.NoDataLoss, Violations: []checker.Violation{
		{T: 12, Code: "topic-vanished", Detail: "topic orders has vanished"},
		{T: 5, Code: "acked-message-lost", ID: "producer-1-1"},
	}}}}
	story, _ := NewStory(Run{}, verdict, events)
	if !strings.HasPrefix(story.What, "Topic orders no longer exists") {
		t.Errorf("the story is about %q", story.What)
	}
	steps := strings.Join(story.Lines(), "\n")
	for _, want := range []string{"broker-1: Detected orphaned stream '$G > orders'", "broker-3: Snapshot corrupt"} {
		if !strings.Contains(steps, want) {
			t.Errorf("the steps lack %q:\n%s", want, steps)
		}
	}
}
