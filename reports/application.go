package reports

import (
	"cmp"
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
const noEffectAdvice = "Check that the application reads the queue that gets the inputs, at the addresses that Pestle gives it, and that it accepts application.input. If it only starts slowly, raise phases.warm_up.within."

// noEffectError starts the harness error of such a run.
const noEffectError = "the application had no effect"

// applicationError matches the errors that the application's commands cause.
var applicationError = regexp.MustCompile(`^(` + noEffectError + `|the application exited|application\.|find the (program of )?application|(start |set up )?application-|prepare the process )|application\.send\.command `)

// aboutApplication reports whether a property is one of those about an application's effects.
func aboutApplication(slug string) bool {
	return slices.Contains([]string{
		checker.NoLostEffects, checker.NoRepeatedEffects, checker.NoPhantomEffects, checker.EffectOrder, checker.ApplicationProgress,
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
	case appnote.EffectGone:
		return "an effect of " + n.Input + " is no longer in the store"
	case appnote.Effect:
		if n.Position != "" {
			return "Pestle finds an effect of " + n.Input + " in the output topic, position " + n.Position
		}
		return "Pestle finds an effect of " + n.Input
	}
	return ""
}

// addApplicationStep adds the step for a note about an input of the timeline. It reports false
// if the event is no such note.
func (t *storyBuilder) addApplicationStep(e *history.Event) bool {
	text := describeApplicationNote(e)
	if text == "" {
		return false
	}
	switch n := e.AppNote().(type) {
	case appnote.Logged:
		t.add(e.T, StepAppLogged, n.Instance, "", "%s: %s", text, n.Line)
	case appnote.Struck:
		// The other faults have events of their own.
		if action, _, _ := strings.Cut(n.Name, "/"); action == history.AtStepKillProcess || action == history.AtStepHold {
			t.add(e.T, StepFaultBegan, n.Instance, "", "%s: %s", text, n.What)
		}
	case appnote.Held:
		t.add(e.T, StepNote, n.Instance, "", "%s: %s", text, n.StepName)
	case appnote.Handled:
		t.add(e.T, StepNote, n.Instance, "", "%s", text)
	default:
		t.add(e.T, StepEffect, effectsLane, "", "%s", text)
	}
	return true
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
	slug, v, _ := Subject(verdict)
	if r.BuiltinApplication && aboutApplication(slug) {
		return "The application is Pestle's own copier, which commits its offsets in its transactions, so look for the cause in the brokers. The copier's errors are in logs/application-*.log."
	}
	if slug == checker.ApplicationProgress && v.Code == "application-stopped-working" && v.ID == "" {
		return "Check that the program that accepts the inputs reconnects after an error. The output of application.send.command is in logs/producer-*.log."
	}
	if slug == checker.NoLostEffects {
		return r.lossAdvice(v)
	}
	patience := "phases.drain and phases.recovery"
	if r.Application != nil && r.Application.Standard {
		patience = "standard.recover_within"
	}
	return map[string]string{
		checker.NoRepeatedEffects:   "A broker repeats a delivery whose acknowledgement it did not get. Record the input's id, or commit its offset, in the same transaction as the effect.",
		checker.NoPhantomEffects:    "Check that application.effects yields only effects, each with its input's id, and that the application reads only committed messages.",
		checker.EffectOrder:         "A redelivery, a second instance or a pool of workers lets one input overtake another. Finish each key's inputs one at a time.",
		checker.ApplicationProgress: "Check in logs/application-*.log that the application reconnects and subscribes again, or else exits, and that its calls have timeouts. If it only needs longer, raise " + patience + ".",
	}[slug]
}

// lossAdvice returns the usual mistake behind a missing effect, which depends on the fault.
func (r Run) lossAdvice(v checker.Violation) string {
	const slowRetry = " If the input only waits for a retry or redelivery that takes longer than this run waited, raise phases.drain."
	fault, _, _ := strings.Cut(v.Trial, "/")
	// The sender got no answer, so the process that accepts the inputs was hit.
	resent := slices.ContainsFunc(r.Timeline, func(e TimelineEvent) bool { return e.Code == StepSendUnknown })
	advice := "Acknowledge a message, or commit its offset, only after its effect is durable."
	switch {
	case v.Code == "effect-disappeared":
		return "The store dropped an effect that it had shown. Make it write each commit to disk before it confirms it, and check that nothing overwrites or deletes effects."
	case v.Code == "input-stranded":
		advice = "Nothing takes over a delivery whose consumer has gone. Claim pending messages, or give deliveries a timeout."
	case resent && v.Headline != "":
		advice = "The first try did only part of the work, and the retry was accepted without the rest. Make the writes in one transaction, for example with an outbox, or let a retry repeat all of them. If an HTTP status of 409 means \"still in progress\" for you, list it in application.send.http.unknown."
	case fault == history.AtStepKillProcess:
		advice = "The instance outlived its child process, and gave up that process's input. Make it requeue the input of a child that dies."
	case fault == history.AtStepHoldKill:
		advice = "Another thread acknowledged the input, or committed an offset beyond it, while its handler stood still. Let it commit only what has been handled."
	case fault == "outage":
		advice = "Check that a failed write is retried or fails its input, that a store syncs each commit, and that a sender waits for the broker to confirm a durable message."
	}
	if v.Headline == "" && r.Application != nil && r.Application.Standard {
		advice = "No fault was aimed at this input, so first check that the application does not filter it out. " + advice
	}
	return advice + slowRetry
}

// sentence returns the headline of a violation, with the input's id also as the application
// knows it. a may be nil.
func (a *Application) sentence(v checker.Violation) string {
	text := v.Headline
	if id, err := workload.ParseID(v.ID); err == nil && a != nil && a.input.Text(id) != v.ID {
		text = strings.Replace(text, v.ID, a.input.Text(id)+" ("+v.ID+")", 1)
	}
	return format.UpperFirst(text) + "."
}
