package app

import (
	"slices"

	"pestle/history"
)

// Checkpoint says which parts of a verdict have become final. A check of one instance can take a loss or that
// instance's stall back, so those are final only between two standard faults.
type Checkpoint uint8

// Each checkpoint includes the ones before it.
const (
	NothingFinal    Checkpoint = iota
	StallsFinal                // the violations of application-progress
	ViolationsFinal            // all violations
	SuspicionsDue              // what is still undecided is worth telling the user
)

// CheckpointAt returns what is final after a line of the history. a may be nil.
func (a *App) CheckpointAt(e *history.Event) Checkpoint {
	if a == nil || a.Plan.Standard == nil {
		return NothingFinal
	}
	isBetweenTrials := slices.Contains([]string{history.NoteAppTrial, history.NoteAppClosed, history.NoteAppDrained, history.PhaseHeal}, e.What)
	switch {
	case isBetweenTrials && a.Plan.Standard.Long.Brief: // the exact repeat of a finding waits too briefly for a suspicion
		return ViolationsFinal
	case isBetweenTrials:
		return SuspicionsDue
	case e.What == history.NoteAppHung, e.What == history.NoteAppStalled && e.Target == "":
		return StallsFinal
	}
	return NothingFinal
}
