package history

import "pestle/internal/appnote"

// This file converts between the typed notes about an application and the lines that store them.

const unknownBacklog = "the backlog is unknown"

// AppNote returns the line that stores a note about an application. It is for Pestle's own
// packages; other programs use the Note… constants.
func AppNote(note appnote.Note) Event {
	var e Event
	switch n := note.(type) {
	case appnote.Declared:
		e = Event{What: NoteApplication, Text: n.Guarantee, Size: n.OrderedKeys, Topic: n.OutputTopic}
	case appnote.Promised:
		e = Event{What: NoteAppPromised, Pos: string(n.Class), Text: n.Promises}
	case appnote.Store:
		e = Event{What: NoteAppStore, Target: n.Process}
	case appnote.Located:
		e = Event{What: NoteAppLocated, ID: n.Input, Pos: string(n.As), Text: n.Where}
	case appnote.Backlog:
		e = Event{What: NoteAppBacklog, Size: n.Messages}
	case appnote.Drained:
		e = Event{What: NoteAppDrained}
	case appnote.Overdue:
		e = Event{What: NoteAppOverdue, ID: n.Input, Size: n.Backlog}
		if n.BacklogUnknown {
			e.Text = unknownBacklog
		}
	case appnote.DeadLetter:
		e = Event{What: NoteAppDeadLetter, ID: n.Input, Size: oneIf(n.Left)}
	case appnote.Undecided:
		e = Event{What: NoteAppUndecided, ID: n.Input}
	case appnote.Closed:
		e = Event{What: NoteAppClosed}
	case appnote.InvariantRead:
		e = Event{What: NoteAppInvariantRead, Size: n.Lines, Text: n.Sample, Pos: n.Failure}
	case appnote.InvariantAwaited:
		e = Event{What: NoteAppInvariantAwaited, Defer: n.For, Size: oneIf(n.InFull)}
	case appnote.Caveat:
		e = Event{What: NoteAppCaveat, Pos: string(n.Kind), Text: n.Text}
	case appnote.Started:
		e = Event{What: NoteAppStarted, Target: n.Instance, Try: n.Life}
	case appnote.Exited:
		e = Event{What: NoteAppExited, Target: n.Instance, Text: n.How}
	case appnote.Unanswered:
		e = Event{What: NoteAppUnanswered, Text: n.Why}
	case appnote.SenderHung:
		e = Event{What: NoteAppSenderHung, Target: n.Producer}
	case appnote.SentMalformed:
		e = Event{What: NoteAppMalformed, Pos: n.Body, Text: n.Outcome}
	case appnote.Starved:
		e = Event{What: NoteAppStarved, Target: n.Instance, Defer: n.For}
	case appnote.Logged:
		e = Event{What: NoteAppLogged, Target: n.Instance, ID: n.Input, Text: n.Line}
	case appnote.LogTail:
		e = Event{What: NoteAppLogTail, Target: n.Process, Text: n.Lines}
	case appnote.EffectDeclared:
		e = Event{What: NoteEffectDeclared, Peer: n.Name, Text: n.Guarantee, Topic: n.OutputTopic}
	case appnote.Effect:
		e = Event{What: NoteEffect, Peer: n.Name, ID: n.Input, Text: n.Text, Target: n.Broker, Pos: n.Position, Attempts: n.Deliveries}
	case appnote.EffectGone:
		e = Event{What: NoteEffectGone, Peer: n.Name, ID: n.Input, Defer: n.MissingFor}
	case appnote.EffectsAbsent:
		e = Event{What: NoteEffectsAbsent, Size: n.Count}
	case appnote.EffectsRead:
		e = Event{What: NoteEffectsRead, Defer: n.Took}
	case appnote.EffectsFinal:
		e = Event{What: NoteEffectsFinal, Size: n.Backlog, Defer: n.SteadyFor, Held: n.Malformed, Try: n.Listed}
		if n.BacklogUnknown {
			e.Text = unknownBacklog
		}
	case appnote.EffectsUnknown:
		e = Event{What: NoteEffectsUnknown, Text: n.Why}
	case appnote.SetAside:
		e = Event{What: NoteAppSetAside, Target: n.Instance, ID: n.Input, Peer: n.Where, Text: n.Sample}
	case appnote.Handled:
		e = Event{What: NoteAppHandled, Target: n.Instance, ID: n.Input}
	case appnote.Untraced:
		e = Event{What: NoteAppUntraced, Target: n.Instance, Text: n.Why}
	case appnote.Step:
		e = Event{What: NoteAppStep, Try: n.Number, Target: n.Service, Pos: n.Key, Text: n.Name, Peer: n.Sample, Held: oneIf(n.Child), Size: oneIf(n.ByPosition), Attempts: oneIf(n.Continues), Ref: oneIf(n.SameCall), Channel: string(n.Medium)}
	case appnote.Learned:
		e = Event{What: NoteAppLearned, Size: n.Steps}
	case appnote.Held:
		e = Event{What: NoteAppHeld, Target: n.Instance, ID: n.Input, Pos: n.StepKey, Text: n.StepName}
	case appnote.Overtaken:
		e = Event{What: NoteAppOvertaken, Target: n.Instance}
	case appnote.Blocked:
		e = Event{What: NoteAppBlocked, Target: n.Instance, Size: oneIf(n.CutOff)}
	case appnote.Copied:
		e = Event{What: NoteAppCopied, Target: n.Instance}
	case appnote.ChildKilled:
		e = Event{What: NoteAppChildKilled}
	case appnote.Peer:
		e = Event{What: NoteAppPeer, Text: n.Name, Pos: n.Key}
	case appnote.Impaired:
		e = Event{What: NoteAppImpaired, Target: n.Instance, Size: n.Count, Text: n.Why}
	case appnote.Restored:
		e = Event{What: NoteAppRestored, Target: n.Instance, Defer: n.TCPLimit}
	case appnote.ErrorStep:
		e = Event{What: NoteAppErrorStep, Try: n.Number, Text: n.Name, Size: oneIf(n.Keeps)}
	case appnote.Attempted:
		e = Event{What: NoteAppAttempted, Target: n.Instance, ID: n.Input}
	case appnote.Watched:
		e = Event{What: NoteAppWatched, ID: n.Input, Defer: n.For, Size: n.Others, Held: n.HeldUp, Try: oneIf(n.Done), Ref: oneIf(n.Dropped)}
	case appnote.Hung:
		e = Event{What: NoteAppHung, Target: n.Instance, ID: n.Input, Defer: n.For, Size: oneIf(n.OnlyInput)}
	case appnote.TrialBegan:
		e = trialNote(NoteAppTrial, n.Trial)
		e.Size = n.Following
	case appnote.Struck:
		e = trialNote(NoteAppStruck, n.Trial)
	case appnote.Missed:
		e = trialNote(NoteAppMissed, n.Trial)
	case appnote.Outlook:
		e = Event{What: NoteAppOutlook, Size: oneIf(n.Failed), Held: n.Backlog, Try: oneIf(n.BacklogKnown), Ref: oneIf(n.Vacant)}
	case appnote.OverBudget:
		e = Event{What: NoteAppOverBudget, Size: n.Trials, Channel: string(n.Class)}
	case appnote.Checked:
		e = Event{What: NoteAppChecked, Target: n.Instance}
	case appnote.Recovered:
		e = Event{What: NoteAppRecovered, Target: n.Instance}
	case appnote.Stalled:
		e = Event{What: NoteAppStalled, Target: n.Instance}
	case appnote.Dependent:
		e = Event{What: NoteAppDependent, Target: n.Instance}
	case appnote.Clock:
		e = Event{What: NoteAppClock, Defer: n.Skipped, Size: n.CoarseJumps, Attempts: n.LateJumps, Batch: n.Jumps, Text: n.Stopped}
	case appnote.WaitCut:
		e = Event{What: NoteAppWaitCut, Pos: string(n.Wait), Defer: n.Waited, Size: n.Planned, Text: n.Why}
	default:
		panic("history: a note about an application has no line")
	}
	e.Ev = Note
	return e
}

// AppNote returns the note about an application that a line stores, or nil for any other line. It
// is for Pestle's own packages; other programs use the Note… constants.
func (e *Event) AppNote() appnote.Note {
	if e.Ev != Note {
		return nil
	}
	switch e.What {
	case NoteApplication:
		return appnote.Declared{Guarantee: e.Text, OrderedKeys: e.Size, OutputTopic: e.Topic}
	case NoteAppPromised:
		return appnote.Promised{Class: appnote.Class(e.Pos), Promises: e.Text}
	case NoteAppStore:
		return appnote.Store{Process: e.Target}
	case NoteAppLocated:
		return appnote.Located{Input: e.ID, As: appnote.Keeping(e.Pos), Where: e.Text}
	case NoteAppBacklog:
		return appnote.Backlog{Messages: e.Size}
	case NoteAppDrained:
		return appnote.Drained{}
	case NoteAppOverdue:
		return appnote.Overdue{Input: e.ID, Backlog: e.Size, BacklogUnknown: e.Text != ""}
	case NoteAppDeadLetter:
		return appnote.DeadLetter{Input: e.ID, Left: e.Size > 0}
	case NoteAppUndecided:
		return appnote.Undecided{Input: e.ID}
	case NoteAppClosed:
		return appnote.Closed{}
	case NoteAppInvariantRead:
		return appnote.InvariantRead{Lines: e.Size, Sample: e.Text, Failure: e.Pos}
	case NoteAppInvariantAwaited:
		return appnote.InvariantAwaited{For: e.Defer, InFull: e.Size > 0}
	case NoteAppCaveat:
		return appnote.Caveat{Kind: appnote.CaveatKind(e.Pos), Text: e.Text}
	case NoteAppStarted:
		return appnote.Started{Instance: e.Target, Life: e.Try}
	case NoteAppExited:
		return appnote.Exited{Instance: e.Target, How: e.Text}
	case NoteAppUnanswered:
		return appnote.Unanswered{Why: e.Text}
	case NoteAppSenderHung:
		return appnote.SenderHung{Producer: e.Target}
	case NoteAppMalformed:
		return appnote.SentMalformed{Body: e.Pos, Outcome: e.Text}
	case NoteAppStarved:
		return appnote.Starved{Instance: e.Target, For: e.Defer}
	case NoteAppLogged:
		return appnote.Logged{Instance: e.Target, Input: e.ID, Line: e.Text}
	case NoteAppLogTail:
		return appnote.LogTail{Process: e.Target, Lines: e.Text}
	case NoteEffectDeclared:
		return appnote.EffectDeclared{Name: e.Peer, Guarantee: e.Text, OutputTopic: e.Topic}
	case NoteEffect:
		return appnote.Effect{Name: e.Peer, Input: e.ID, Text: e.Text, Broker: e.Target, Position: e.Pos, Deliveries: e.Attempts}
	case NoteEffectGone:
		return appnote.EffectGone{Name: e.Peer, Input: e.ID, MissingFor: e.Defer}
	case NoteEffectsAbsent:
		return appnote.EffectsAbsent{Count: e.Size}
	case NoteEffectsRead:
		return appnote.EffectsRead{Took: e.Defer}
	case NoteEffectsFinal:
		return appnote.EffectsFinal{Backlog: e.Size, SteadyFor: e.Defer, Malformed: e.Held, Listed: e.Try, BacklogUnknown: e.Text != ""}
	case NoteEffectsUnknown:
		return appnote.EffectsUnknown{Why: e.Text}
	case NoteAppSetAside:
		return appnote.SetAside{Instance: e.Target, Input: e.ID, Where: e.Peer, Sample: e.Text}
	case NoteAppHandled:
		return appnote.Handled{Instance: e.Target, Input: e.ID}
	case NoteAppUntraced:
		return appnote.Untraced{Instance: e.Target, Why: e.Text}
	case NoteAppStep:
		return appnote.Step{Number: e.Try, Service: e.Target, Key: e.Pos, Name: e.Text, Sample: e.Peer, Child: e.Held > 0, ByPosition: e.Size > 0, Continues: e.Attempts > 0, SameCall: e.Ref > 0, Medium: appnote.Medium(e.Channel)}
	case NoteAppLearned:
		return appnote.Learned{Steps: e.Size}
	case NoteAppHeld:
		return appnote.Held{Instance: e.Target, Input: e.ID, StepKey: e.Pos, StepName: e.Text}
	case NoteAppOvertaken:
		return appnote.Overtaken{Instance: e.Target}
	case NoteAppBlocked:
		return appnote.Blocked{Instance: e.Target, CutOff: e.Size > 0}
	case NoteAppCopied:
		return appnote.Copied{Instance: e.Target}
	case NoteAppChildKilled:
		return appnote.ChildKilled{}
	case NoteAppPeer:
		return appnote.Peer{Name: e.Text, Key: e.Pos}
	case NoteAppImpaired:
		return appnote.Impaired{Instance: e.Target, Count: e.Size, Why: e.Text}
	case NoteAppRestored:
		return appnote.Restored{Instance: e.Target, TCPLimit: e.Defer}
	case NoteAppErrorStep:
		return appnote.ErrorStep{Number: e.Try, Name: e.Text, Keeps: e.Size > 0}
	case NoteAppAttempted:
		return appnote.Attempted{Instance: e.Target, Input: e.ID}
	case NoteAppWatched:
		return appnote.Watched{Input: e.ID, For: e.Defer, Others: e.Size, HeldUp: e.Held, Done: e.Try > 0, Dropped: e.Ref > 0}
	case NoteAppHung:
		return appnote.Hung{Instance: e.Target, Input: e.ID, For: e.Defer, OnlyInput: e.Size > 0}
	case NoteAppTrial:
		return appnote.TrialBegan{Trial: e.trial(), Following: e.Size}
	case NoteAppStruck:
		return appnote.Struck{Trial: e.trial()}
	case NoteAppMissed:
		return appnote.Missed{Trial: e.trial()}
	case NoteAppOutlook:
		return appnote.Outlook{Failed: e.Size > 0, Backlog: e.Held, BacklogKnown: e.Try > 0, Vacant: e.Ref > 0}
	case NoteAppOverBudget:
		return appnote.OverBudget{Trials: e.Size, Class: appnote.Class(e.Channel)}
	case NoteAppChecked:
		return appnote.Checked{Instance: e.Target}
	case NoteAppRecovered:
		return appnote.Recovered{Instance: e.Target}
	case NoteAppStalled:
		return appnote.Stalled{Instance: e.Target}
	case NoteAppDependent:
		return appnote.Dependent{Instance: e.Target}
	case NoteAppClock:
		return appnote.Clock{Skipped: e.Defer, CoarseJumps: e.Size, LateJumps: e.Attempts, Jumps: e.Batch, Stopped: e.Text}
	case NoteAppWaitCut:
		return appnote.WaitCut{Wait: appnote.Wait(e.Pos), Waited: e.Defer, Planned: e.Size, Why: e.Text}
	}
	return nil
}

func trialNote(what string, t appnote.Trial) Event {
	return Event{What: what, Pos: t.Name, Text: t.What, Try: t.Step, Target: t.Instance, ID: t.Input, Channel: string(t.Class)}
}

func (e *Event) trial() appnote.Trial {
	return appnote.Trial{Name: e.Pos, What: e.Text, Class: appnote.Class(e.Channel), Step: e.Try, Instance: e.Target, Input: e.ID}
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
