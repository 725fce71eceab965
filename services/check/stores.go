package check

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/finding"
)

// This file tells the loss of an input by a store, such as a broker that the scenario starts itself, from a loss by the
// application's own code.

// storeCrash is a fault that has ended a store without a warning.
type storeCrash struct {
	store string
	at    int64
}

// noteStoreCrash records a fault if it is such a crash.
func (l *trialLog) noteStoreCrash(e *history.Event) {
	kind := faults.Kind(e.What)
	isCrash := e.Edge == history.EdgeEffective && (kind == faults.Kill || kind == faults.PowerLoss)
	if isCrash && slices.Contains(l.stores, e.Target) {
		l.storeCrashes = append(l.storeCrashes, storeCrash{e.Target, e.T})
	}
}

// storeThatLost returns the store whose crash explains a missing effect, or "". The input must have been accepted
// before that crash, must be in no queue, and must never have reached an instance.
func (p *noLostEffects) storeThatLost(a *application, in *input, b blame, seen absence) string {
	neverArrived := a.seesHandling() && len(in.touches) == 0 && in.firstAt == 0 && !in.shortfallAt(seen.at).isPartial()
	isElsewhere := p.run.cfg.HasConsumers || seen.backlog > 0 || seen.kept != nil
	if !neverArrived || isElsewhere || b.name == "" {
		return ""
	}
	for _, crash := range a.trials.storeCrashes {
		wasAccepted := in.sentAt <= crash.at && in.ackedAt <= crash.at+finding.NoticeLag
		if wasAccepted && a.trials.at(crash.at).began == b.began {
			return crash.store
		}
	}
	return ""
}

// lostInStore completes the violation of such an input.
func (p *noLostEffects) lostInStore(in *input, b blame, store string, v finding.Violation) finding.Violation {
	v.Code = CauseLostInStore
	v.Trial = b.name
	v.Headline = "the store " + store + " loses input " + in.id + " in a crash, before any instance has received it"
	v.Detail += "; it was accepted before " + b.what + ", at " + p.run.At(b.struck)
	return v
}
