package reports

import (
	"cmp"
	"regexp"
	"slices"

	"pestle/checker"
	"pestle/history"
)

// This file follows an input through an application under test.

// effectsLane is the column of a failure timeline that shows the effects.
const effectsLane = "effects"

// applicationHeadline replaces harnessErrorHeadline if the application could not be run.
const applicationHeadline = "The application could not be run, so nothing was tested"

// noEffectAdvice is the hint for a run in which the application never had an effect.
const noEffectAdvice = "Read logs/application-1.log in the run directory. Check that the application reads its topic and channel at the given addresses, and that it accepts application.input."

// applicationError matches the errors that the application's commands cause.
var applicationError = regexp.MustCompile(`^(the application exited|application\.|find the (program of )?application|start application-)`)

// applicationFailed reports whether one of the application's commands ended the run.
func (r Run) applicationFailed() bool { return applicationError.MatchString(r.HarnessError) }

// aboutApplication reports whether a property is one of those about an application's effects.
func aboutApplication(slug string) bool {
	return slices.Contains([]string{
		checker.NoLostEffects, checker.NoRepeatedEffects, checker.NoPhantomEffects, checker.EffectOrder, checker.ApplicationProgress,
	}, slug)
}

// describeApplicationNote describes a note about one input, without the note's text. It
// returns "" for any other event.
func describeApplicationNote(e *history.Event) string {
	switch e.What {
	case history.NoteAppLogged:
		return e.Target + " logs"
	case history.NoteEffectGone:
		return "an effect of " + e.ID + " is no longer in the store"
	case history.NoteEffect:
		if e.Pos != "" {
			return "Pestle finds an effect of " + e.ID + " in the output topic, position " + e.Pos
		}
		return "Pestle finds an effect of " + e.ID
	}
	return ""
}

// addApplicationStep adds the step for a note about an input of the timeline. It reports false
// if the event is no such note.
func (t *storyBuilder) addApplicationStep(e *history.Event) bool {
	switch text := describeApplicationNote(e); {
	case text == "":
		return false
	case e.What == history.NoteAppLogged:
		t.add(e.T, StepAppLogged, e.Target, "", "%s: %s", text, e.Text)
	default:
		t.add(e.T, StepEffect, effectsLane, "", "%s", text)
	}
	return true
}

// addInstanceExits adds steps for the instances that exited by themselves while the timeline's
// inputs were under way.
func (t *storyBuilder) addInstanceExits(events []history.Event) {
	var exits []*history.Event
	for i := range events {
		if e := &events[i]; e.What == history.NoteAppExited && t.overlapsMessages(&effectiveFault{from: e.T, to: e.T}) {
			exits = append(exits, e)
		}
	}
	for _, e := range exits[:min(len(exits), few)] {
		t.add(e.T, StepExited, e.Target, "", "%s exits by itself: %s", e.Target, e.Text)
	}
}

// inputTimeline returns the steps of the input that the main violation is about, for a terminal.
// It returns "" if that violation is not the application's.
func inputTimeline(run Run, verdict checker.Verdict) string {
	slug, v, _ := Subject(verdict)
	if !aboutApplication(slug) || len(run.Timeline) == 0 {
		return ""
	}
	var s Story
	for _, e := range run.Timeline[:len(run.Timeline)-1] { // the last step repeats the violation
		s.Steps = append(s.Steps, Step{T: e.T, Text: e.Text})
	}
	return "Timeline of " + cmp.Or(v.ID, "the violation") + ":\n" + s.wrappedLines()
}

// applicationAdvice returns the usual mistake behind the verdict's main violation, or "" if that
// violation is not the application's.
func (r Run) applicationAdvice(verdict checker.Verdict) string {
	slug, _, _ := Subject(verdict)
	if r.BuiltinApplication && aboutApplication(slug) {
		return "The application is Pestle's own copier, which commits its offsets in its transactions, so look for the cause in the brokers. The copier's errors are in logs/application-*.log."
	}
	return map[string]string{
		checker.NoLostEffects:       "Acknowledge a message, or commit its offset, only after its effect is durable.",
		checker.NoRepeatedEffects:   "A broker repeats a delivery whose acknowledgement it did not get. Record the input's id, or commit its offset, in the same transaction as the effect.",
		checker.NoPhantomEffects:    "Check that application.effects yields only effects, each with its input's id, and that the application reads only committed messages.",
		checker.EffectOrder:         "A redelivery, a second instance or a pool of workers lets one input overtake another. Finish each key's inputs one at a time.",
		checker.ApplicationProgress: "Check in logs/application-*.log that the application reconnects, and that its calls have timeouts.",
	}[slug]
}
