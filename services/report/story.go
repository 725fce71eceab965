package report

import (
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/format"
	"pestle/services/check"
	"pestle/workload"
)

// This file follows an input through an application under test.

// EffectsLane is the column of a failure timeline that shows the effects.
const EffectsLane = "effects"

// DescribeNote describes a note about one input, without the note's text. It
// returns "" for any other event.
func DescribeNote(e *history.Event) string {
	switch n := e.AppNote().(type) {
	case appnote.Logged:
		return n.Instance + " logs"
	case appnote.Handled:
		return n.Instance + " handles " + n.Input
	case appnote.Held:
		return "Pestle holds a thread of " + n.Instance + " before a step"
	case appnote.Struck:
		return "fault"
	case appnote.Hung:
		if n.OnlyInput {
			return n.Input + " has been finished, after Pestle ended the silence"
		}
		return "the application has gone on, after Pestle ended the silence"
	case appnote.SetAside:
		return n.Instance + " has set " + n.Input + " aside as failed"
	case appnote.Located:
		return "Pestle finds " + n.Input + " without an effect"
	case appnote.EffectGone:
		return anEffect(n.Name) + " of " + n.Input + " is no longer in the store"
	case appnote.Effect:
		if n.Position != "" {
			return "Pestle finds " + anEffect(n.Name) + " of " + n.Input + " in the output topic, position " + n.Position
		}
		return "Pestle finds " + anEffect(n.Name) + " of " + n.Input
	}
	return ""
}

// anEffect returns a noun phrase for an effect, whose name may be "".
func anEffect(name string) string {
	if name == "" {
		return "an effect"
	}
	return "the effect " + name
}

// LineKind says what a line of a failure timeline is about.
type LineKind uint8

// Values of a LineKind.
const (
	Hidden LineKind = iota // the timeline does not show the note
	Remark
	Logged
	Effect
	Fault
	Exit
)

// Line is what a failure timeline shows of a note.
type Line struct {
	Kind  LineKind
	Lane  string // the instance, or EffectsLane
	Text  string
	Trial string // the name of a standard fault; a second line for it rewords the first
}

// LineOf returns the line for an event. It reports false if the event is no note about a service.
func LineOf(e *history.Event) (Line, bool) {
	text := DescribeNote(e)
	switch n := e.AppNote().(type) {
	case nil:
		return Line{}, false
	case appnote.Logged:
		return Line{Kind: Logged, Lane: n.Instance, Text: text + ": " + n.Line}, true
	case appnote.Struck:
		return lineOfTrial(n.Trial), true
	case appnote.Held:
		return Line{Kind: Remark, Lane: n.Instance, Text: text + ": " + n.StepName}, true
	case appnote.Handled:
		return Line{Kind: Remark, Lane: n.Instance, Text: text}, true
	case appnote.Hung:
		return Line{Kind: Remark, Lane: n.Instance, Text: text}, true
	case appnote.Effect, appnote.EffectGone:
		return Line{Kind: Effect, Lane: EffectsLane, Text: text}, true
	case appnote.Exited:
		return Line{Kind: Exit, Lane: n.Instance, Text: n.Instance + " exits by itself: " + n.How}, true
	}
	// The violation says where an input is, and a line at the end would bring in every fault. The other notes
	// are the bookkeeping of the trials.
	return Line{}, true
}

func lineOfTrial(trial appnote.Trial) Line {
	action, _, _ := strings.Cut(trial.Name, "/")
	hasOwnEvent := []string{history.AtStepKill, history.AtStepKillAfter, history.AtStepHoldKill, appnote.QuietKill, appnote.BacklogKill, "restart"}
	if slices.Contains(hasOwnEvent, action) || trial.Class == appnote.Deployment {
		return Line{}
	}
	return Line{Kind: Fault, Lane: trial.Instance, Text: "fault: " + trial.What, Trial: trial.Name}
}

// NextTrial returns the time at which the trial after the one with a name began, and reports whether one did.
func NextTrial(events []history.Event, name string) (at int64, found bool) {
	hasBegun := false
	for i := range events {
		next, begins := events[i].AppNote().(appnote.TrialBegan)
		if begins && hasBegun {
			return events[i].T, true
		}
		hasBegun = hasBegun || begins && name != "" && next.Name == name
	}
	return 0, false
}

// sentence returns the headline of a violation, with the input's id also as the application
// knows it. a may be nil.
func (a *Application) sentence(v check.Violation) string {
	text := v.Headline
	if v.ID != "" && strings.HasPrefix(text, "input had ") {
		text = "input " + v.ID + strings.TrimPrefix(text, "input")
	}
	if id, err := workload.ParseID(v.ID); err == nil && a != nil && a.input.Text(id) != v.ID {
		text = strings.Replace(text, v.ID, a.input.Text(id)+" ("+v.ID+")", 1)
	}
	return format.UpperFirst(text) + "."
}
