package reports

import (
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/filepoint"
)

func TestOnlyTheKillOfATrialNamesItsPoint(t *testing.T) {
	kill := func(ref int) history.Event {
		return history.Event{Ev: history.Fault, What: "kill", Target: "broker-1", Edge: history.EdgeEffective, Ref: ref}
	}
	point := history.Event{Ev: history.Note, What: filepoint.NoteFault, Text: "kill write log publish-1 1"}
	var named []bool
	for _, f := range effectiveFaults([]history.Event{kill(1), point, kill(2), kill(3)}, nil) {
		named = append(named, strings.Contains(f.beginning().Text, "before the write of log"))
	}
	if want := []bool{false, true, false}; !slices.Equal(named, want) {
		t.Errorf("the kills name the point: %v, want %v", named, want)
	}
}

func TestAShortTimelineKeepsTheRedeliveryAfterTheFault(t *testing.T) {
	handled := Step{Code: StepNote, Text: "application-1 handles producer-1-1"}
	steps := []Step{
		{Code: StepSent}, {Code: StepAcked}, handled, {Code: StepNote, Text: "held"},
		{Code: StepEffect}, {Code: StepFaultBegan}, {Code: StepFaultEnded}, handled,
	}
	kept := keySteps(steps, 5)
	if last := kept[len(kept)-1]; last.Text != handled.Text {
		t.Errorf("the timeline ends with %+v", last)
	}
}

func TestATimelineHasNoStepForBookkeeping(t *testing.T) {
	const input = "producer-1-1"
	story := storyBuilder{ids: []string{input}}
	story.addClientSteps([]history.Event{history.AppNote(appnote.Handled{Instance: "application-1", Input: input}), history.AppNote(appnote.Overdue{Input: input})})
	if len(story.steps) != 1 {
		t.Errorf("the steps are %+v, want only the handling", story.steps)
	}
}

func TestAShortTimelineShowsWhyAnEffectWasRepeated(t *testing.T) {
	broker, worker := []string{"broker-1"}, []string{"application-1"}
	steps := []Step{
		{Code: StepFaultBegan, At: worker, Text: "earlier kill"},
		{Code: StepFaultEnded, At: worker},
		{Code: StepFaultBegan, At: broker, Text: "pause"},
		{Code: StepSent, Text: "send"},
		{Code: StepSent, Text: "retry"},
		{Code: StepAcked, Text: "ack"},
		{Code: StepEffect, Text: "effect"},
		{Code: StepEffect, Text: "repeat"},
	}
	var texts []string
	for _, step := range keySteps(steps, 5) {
		texts = append(texts, step.Text)
	}
	if got, want := strings.Join(texts, ", "), "pause, retry, ack, effect, repeat"; got != want {
		t.Errorf("the steps are %s, want %s", got, want)
	}
}
