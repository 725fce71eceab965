package reports

import (
	"regexp"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/format"
	"pestle/workload"
)

// This file follows an input through an application under test.

// effectsLane is the column of a failure timeline that shows the effects.
const effectsLane = "effects"

// applicationHeadline replaces harnessErrorHeadline if the application could not be run.
const applicationHeadline = "The application could not be run, so nothing was tested"

// noEffectAdvice is the hint for a run in which the application never had an effect.
const noEffectAdvice = "Check that the application reads the queue that gets the inputs, at the addresses that Pestle gives it, and that it accepts application.input. If it only starts slowly, raise phases.warm_up.within. A job that is delayed by more than 10 minutes cannot be tested, so shorten that delay."

// noEffectError starts the harness error of such a run.
const noEffectError = "the application had no effect"

// applicationError matches the errors that the application's commands cause.
var applicationError = regexp.MustCompile(`^(` + noEffectError + `|the application exited|application\.|find the (program of )?application|(start |set up )?application-|prepare the process )|application\.send\.command `)

// aboutApplication reports whether a property is one of those about an application's effects.
func aboutApplication(slug string) bool {
	return slices.Contains([]string{
		checker.NoLostEffects, checker.NoRepeatedEffects, checker.NoPhantomEffects, checker.EffectOrder, checker.ApplicationProgress,
		checker.ApplicationInvariant,
	}, slug)
}

// describeApplicationNote describes a note about one input, without the note's text. It
// returns "" for any other event.
func describeApplicationNote(e *history.Event) string {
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

// addApplicationStep adds the step for a note about an input of the timeline. It reports false
// if the event is no such note.
func (t *storyBuilder) addApplicationStep(e *history.Event) bool {
	text := describeApplicationNote(e)
	if text == "" {
		return e.AppNote() != nil // the other notes are the bookkeeping of the trials
	}
	switch n := e.AppNote().(type) {
	case appnote.Logged:
		t.add(e.T, StepAppLogged, n.Instance, "", "%s: %s", text, n.Line)
	case appnote.Struck:
		t.addTrial(e.T, n.Trial)
	case appnote.Held:
		t.add(e.T, StepNote, n.Instance, "", "%s: %s", text, n.StepName)
	case appnote.Handled:
		t.add(e.T, StepNote, n.Instance, "", "%s", text)
	case appnote.Hung:
		t.add(e.T, StepNote, n.Instance, "", "%s", text)
	case appnote.SetAside, appnote.Located: // the violation says that, and a step at the end would bring in every fault
	default:
		t.add(e.T, StepEffect, effectsLane, "", "%s", text)
	}
	return true
}

// addTrial adds the step for a standard fault, or rewords it after a correction.
func (t *storyBuilder) addTrial(at int64, trial appnote.Trial) {
	action, _, _ := strings.Cut(trial.Name, "/")
	hasOwnEvent := []string{history.AtStepKill, history.AtStepKillAfter, history.AtStepHoldKill, appnote.QuietKill, appnote.BacklogKill, "restart"}
	if slices.Contains(hasOwnEvent, action) || trial.ClassOrDefault() == appnote.Deployment {
		return
	}
	if t.trial != trial.Name {
		t.trialStep = len(t.steps)
		t.add(at, StepFaultBegan, trial.Instance, "", "fault: %s", trial.What)
	} else {
		t.steps[t.trialStep].Text = "fault: " + trial.What
	}
	t.trial = trial.Name
}

// withoutLaterTrials returns the faults that began before the trial after the one with a name, which may
// be "". The later ones are not to blame, and would hide the one that is.
func withoutLaterTrials(all []effectiveFault, events []history.Event, blamed string) []effectiveFault {
	hasBegun := false
	for i := range events {
		next, begins := events[i].AppNote().(appnote.TrialBegan)
		if begins && hasBegun {
			return slices.DeleteFunc(slices.Clone(all), func(f effectiveFault) bool { return f.from >= events[i].T })
		}
		hasBegun = hasBegun || begins && blamed != "" && next.Name == blamed
	}
	return all
}

// addInstanceExits adds steps for the instances that exited by themselves while the timeline's
// inputs were under way.
func (t *storyBuilder) addInstanceExits(events []history.Event) {
	var times []int64
	var exits []appnote.Exited
	for i := range events {
		at := events[i].T
		exit, ok := events[i].AppNote().(appnote.Exited)
		if ok && t.overlapsMessages(&effectiveFault{from: at, to: at}) {
			times = append(times, at)
			exits = append(exits, exit)
		}
	}
	for i, exit := range exits[:min(len(exits), few)] {
		t.add(times[i], StepExited, exit.Instance, "", "%s exits by itself: %s", exit.Instance, exit.How)
	}
}

// sentence returns the headline of a violation, with the input's id also as the application
// knows it. a may be nil.
func (a *Application) sentence(v checker.Violation) string {
	text := v.Headline
	if v.ID != "" && strings.HasPrefix(text, "input had ") {
		text = "input " + v.ID + strings.TrimPrefix(text, "input")
	}
	if id, err := workload.ParseID(v.ID); err == nil && a != nil && a.input.Text(id) != v.ID {
		text = strings.Replace(text, v.ID, a.input.Text(id)+" ("+v.ID+")", 1)
	}
	return format.UpperFirst(text) + "."
}
