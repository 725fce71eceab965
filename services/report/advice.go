package report

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/form"
	"pestle/services/check"
)

// This file gives the hint about an application's main violation. A hint states only what the run has
// shown. A cause that the run has not shown is a condition, or is left out.

// advice returns the hint for the verdict's main violation, or "".
func (r Run) advice() string {
	slug, v := r.Verdict.MainProperty, r.Verdict.Main
	switch {
	case r.IsBuiltin && check.IsProperty(slug):
		return "The application is Pestle's own copier, which commits its offsets in its transactions, so look for the cause in the brokers. The copier's errors are in logs/application-*.log."
	case slug == check.ApplicationProgress:
		return r.stallAdvice(v)
	case situationAdvice(slug, v) != "":
		return situationAdvice(slug, v)
	case slug == check.ApplicationInvariant:
		return invariantAdvice(v)
	case slug == check.NoLostEffects:
		return r.lossAdvice(v)
	}
	return map[string]string{
		check.NoRepeatedEffects: "To make a second delivery or a retry harmless, record the input's id, or commit its offset, in the same transaction as the effect.",
		check.NoPhantomEffects:  "Check that application.effects yields only effects, each with its input's id, and that the application reads only committed messages.",
		check.EffectOrder:       "A redelivery, a second instance or a pool of workers can let one input overtake another. Finish each key's inputs one at a time.",
	}[slug]
}

// situationAdvice returns the hint for a violation in a backlog, a race or a repeated failure, or "".
func situationAdvice(slug string, v check.Violation) string {
	action, _, _ := strings.Cut(v.Trial, "/")
	isLoss := slug == check.NoLostEffects && v.Code != check.CauseSetAside
	inBacklog := action == appnote.BacklogKill || action == appnote.BacklogError || v.Trial == "input/backlog"
	switch {
	case isLoss && inBacklog:
		return "Several inputs were waiting when the fault came. If the service takes them as a batch, check that it acknowledges only those that it has finished."
	case isLoss && action == appnote.Poison:
		return "The call failed at each attempt for this input, and the input had no effect once the call worked again. Check what the service does after its last retry. If it keeps such inputs, name the place in application.dead_letters."
	case slug == check.NoRepeatedEffects && action == appnote.CopyRace:
		return "A second copy came while the first stood before this step. If the service looks for an earlier effect first, make that check and the write atomic, as a unique key does."
	case action == appnote.KeyRace:
		return "A second input with the same key came while the first stood before this step. If the service reads a record and writes it back, lock the record or update it in one statement."
	}
	return ""
}

func (r Run) stallAdvice(v check.Violation) string {
	patience := "phases.drain and phases.recovery"
	if r.Application != nil && r.Application.Standard {
		patience = "standard.recover_within" + r.Application.above(appnote.RecoveryWait)
	}
	switch {
	case check.IsCrashLoop(v):
		return "Restarts did not help. The log of each life is in logs/application-*.log."
	case v.Code == "waits-on-silent-connection":
		return "The work went on once the connection was reset. Give the call a timeout, or the socket a keepalive that is shorter than the default of two hours."
	case v.Code == "malformed-input-never-given-up":
		return "Each such input adds to the service's work for good. Limit its attempts, and then drop it or set it aside where no retry or sweep finds it."
	case v.Code == "application-stopped-working" && v.ID == "":
		return "Check that the program that accepts the inputs reconnects after an error. Its output is in logs/application-*.log or, for application.send.command, in logs/producer-*.log."
	}
	return "Check in logs/application-*.log that the application reconnects and subscribes again, or else exits, and that its calls have timeouts. If it only needs longer, raise " + patience + "."
}

// lossAdvice returns the hint for a missing effect, or "".
func (r Run) lossAdvice(v check.Violation) string {
	a := r.Application
	raise := "raise phases.drain" + a.above(appnote.DrainWait) + "."
	slowRetry := "If the input only waits for a retry or redelivery that takes longer than this run waited, " + raise
	switch {
	case v.Code == "effect-disappeared":
		return "The store dropped an effect that it had shown. Check that it writes each commit to disk before it confirms it, and that nothing overwrites or deletes effects."
	case v.Code == "input-lost-in-store":
		return "The service never got this input, so its handler is not the cause. Check that the store writes each message to disk before it confirms it, that its queue or session is durable, and that the sender waits for that confirmation."
	case v.Code == check.CauseSetAside:
		return ""
	case strings.Contains(v.Detail, appnote.PendingList):
		return "The input is not lost, but no instance took it from its queue. Check how long the claim of a worker that has gone lasts. If you accept that delay, " + raise
	case v.Code == "input-stranded":
		return "No instance took the input from its queue. Check that deliveries have a timeout, or that an instance claims the work of one that has gone. If that queue is for failed work, name it in application.dead_letters. " + slowRetry
	case a == nil || !a.Standard:
		return slowRetry
	case v.Trial == "":
		return "No fault was near this input, so check that the application does not filter it out. " + slowRetry
	}
	// The sender got no answer, so the process that accepts the inputs was hit.
	resent := slices.ContainsFunc(r.Timeline, func(e Moment) bool { return e.SendUnknown })
	cameAgain := a.classOf(v) == appnote.Crash && !resent && r.wasHandledAfterItsFault(v.ID)
	hasSomeEffects := len(strings.Fields(v.Effect)) < len(a.Effects)
	if cameAgain && hasSomeEffects {
		return "An instance got the input again after the fault, and did not make the missing effect. If the service skips an input that already has one of its effects, let it make the others too, or record all of them in one transaction, for example with an outbox."
	}
	if cameAgain {
		return "An instance got the input again after the fault, and that had no effect. If the service marks an input as seen before it does the work, make the mark and the effect in one transaction."
	}
	if strings.Contains(v.Detail, unseenQueue) && !a.listsPending {
		slowRetry = "If its queue is in a database, list the waiting inputs with application.pending. " + slowRetry
	}
	return strings.TrimSpace(a.stepAdvice(r.Verdict, v, resent) + " " + slowRetry)
}

// unseenQueue is in the detail of a missing effect whose input may be in a queue that Pestle cannot see.
const unseenQueue = "does not know whether a queue still holds it"

// above returns the words, after a space, that name the length of a wait in this run. A key that is set to less
// shortens the wait. It returns "" without standard faults. a may be nil.
func (a *Application) above(wait appnote.Wait) string {
	if a == nil || a.waits[wait] == (waitLengths{}) {
		return ""
	}
	lengths := a.waits[wait]
	longestCut, wasCut := a.longestCut(wait)
	hadFullWait := !wasCut || wait == appnote.DrainWait && a.hasOverdue
	if hadFullWait {
		return " above " + form.FormatDuration(max(lengths.usual, lengths.long))
	}
	return " above " + form.FormatDuration(max(lengths.usual, longestCut/second*second))
}

// longestCut returns the length of the longest wait of a kind that has ended early, and reports whether one has.
func (a *Application) longestCut(wait appnote.Wait) (length int64, found bool) {
	if a.Clock == nil {
		return 0, false
	}
	for _, c := range a.Clock.Cuts {
		if c.Wait == string(wait) {
			length = max(length, c.Waited)
			found = true
		}
	}
	return length, found
}

// wasHandledAfterItsFault reports whether the timeline shows an instance with an input, then a fault, and
// then that instance with the input again. Another instance may be a later stage of the work.
func (r Run) wasHandledAfterItsFault(input string) bool {
	fault := slices.IndexFunc(r.Timeline, func(e Moment) bool { return e.FaultEnded })
	if fault < 0 {
		return false
	}
	return slices.ContainsFunc(r.Timeline[:fault], func(before Moment) bool {
		isRepeated := func(after Moment) bool { return after.Text == before.Text }
		return strings.HasSuffix(before.Text, " handles "+input) && slices.ContainsFunc(r.Timeline[fault:], isRepeated)
	})
}

// stepAdvice returns what follows from the step at which a fault met the input of a violation, or "".
func (a *Application) stepAdvice(verdict Verdict, v check.Violation, resent bool) string {
	i := slices.IndexFunc(a.Trials, func(t Trial) bool { return t.Name == v.Trial && t.Input == v.ID })
	if i < 0 || a.Trials[i].Step < 1 || a.Trials[i].Step > len(a.Steps) {
		return ""
	}
	step := a.Steps[a.Trials[i].Step-1]
	action, _, _ := strings.Cut(v.Trial, "/")
	plainKillLoses := a.killLoses(verdict, step)
	switch {
	case resent:
		return "The input was sent again and accepted, but the retry did not finish the work. Make the writes in one transaction, for example with an outbox, or let a retry repeat all of them. If an HTTP status of 409 means \"still in progress\" for you, list it in application.send.http.unknown."
	case a.classOf(v) == appnote.FailedCall || a.classOf(v) == appnote.SilentPeer:
		return fmt.Sprintf("Step %d failed for this input, and no later try had an effect. Check that the application notices this failure, and retries or gives the input back.", step.Number)
	case action == history.AtStepKillProcess && !plainKillLoses:
		return "The instance outlived its child process, and did not finish that process's input. Make it requeue the input of a child that dies."
	case action == history.AtStepHoldKill && !plainKillLoses:
		return "Other threads wrote while the input's handler stood still. Check whether they acknowledge the input, or commit an offset beyond it."
	case action != history.AtStepKill:
		return ""
	}
	earlier := slices.DeleteFunc(slices.Clone(a.Steps[:step.Number-1]), func(s Step) bool { return s.Process != step.Process })
	if killed := slices.DeleteFunc(slices.Clone(earlier), a.sparedAKill); len(killed) > 0 {
		earlier = killed // the budget leaves out the kills at steps that change nothing
	}
	for len(earlier) > 0 && a.killLoses(verdict, earlier[len(earlier)-1]) { // the input was already in danger there
		earlier = earlier[:len(earlier)-1]
	}
	if len(earlier) == 0 {
		return "A crash does this even before the first traced write for the input. Check whether receiving an input already removes it from its queue."
	}
	last := earlier[len(earlier)-1]
	for _, later := range a.Steps[step.Number:] { // the input is in danger up to the last of these
		if later.Process == step.Process && a.killLoses(verdict, later) {
			step = later
		}
	}
	if last.answers {
		return fmt.Sprintf("Once the caller has its answer, nothing brings the input back after a crash. Keep it in a durable queue or table until step %d is done, and check whether taking it from there already removes it.", step.Number)
	}
	return fmt.Sprintf("The input did not come back after step %d, %s. If that step acknowledges or claims the input for good, make it after step %d, or in one transaction with it.", last.Number, last.Name, step.Number)
}

// sparedAKill reports whether the run had no kill before a step.
func (a *Application) sparedAKill(step Step) bool {
	return !slices.ContainsFunc(a.Trials, func(t Trial) bool { return t.isKillBefore(step) })
}

func (t Trial) isKillBefore(step Step) bool {
	return t.Step == step.Number && strings.HasPrefix(t.Name, history.AtStepKill+"/")
}

// killLoses reports whether the kill before a step has caused a loss.
func (a *Application) killLoses(verdict Verdict, step Step) bool {
	verdict.Properties = slices.DeleteFunc(slices.Clone(verdict.Properties), func(p Property) bool { return p.Slug != check.NoLostEffects })
	failed := failedTrials(verdict)
	return slices.ContainsFunc(a.Trials, func(t Trial) bool {
		return t.isKillBefore(step) && failed[t.Name] != nil
	})
}

// classOf returns the class of the fault that a violation is held against, or "". a may be nil.
func (a *Application) classOf(v check.Violation) appnote.Class {
	if v.FaultClass != "" || a == nil {
		return appnote.Class(v.FaultClass)
	}
	if i := slices.IndexFunc(a.Trials, func(t Trial) bool { return t.Name == v.Trial }); i >= 0 {
		return appnote.Class(a.Trials[i].Class)
	}
	return ""
}

// mayFollowOutage reports whether an outage may have caused the main violation.
func (r Run) mayFollowOutage() bool {
	return r.Verdict.Main.Trial == "" || r.Application.classOf(r.Verdict.Main) == appnote.Outage
}
