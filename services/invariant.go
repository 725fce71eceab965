package services

import (
	"slices"

	"pestle/internal/appnote"
	"pestle/internal/form"
)

// This file handles the scenario key application.invariant.

const invariantKey = "application.invariant"

func invariantKeys() []form.Key {
	return []form.Key{{
		Path: invariantKey, Shape: form.Command, Lo: 1, Hi: form.MaxCommandWords,
		About: "A command that prints what is wrong in the service's data, such as the accounts whose balance differs from their payments, and exits with 0. No output means that the invariant holds. " +
			"It runs as application.effects.command does: before the first fault, after each standard fault, and at the end. Output fails the run if it outlasts the wait for a missing effect.",
	}}
}

// HasInvariant reports whether the plan's application has an invariant.
func (p Plan) HasInvariant() bool {
	a := p.Application
	return a != nil && len(a.Invariant) > 0
}

// promisesInvariant reports whether the invariant must hold after a class of faults. Unlike the other
// promises, it need not be listed, so that a scenario cannot gain an invariant that fails no run.
func (a *Application) promisesInvariant(class appnote.Class) bool {
	return len(a.Invariant) > 0 && !slices.Contains(a.Promises[string(class)], appnote.MayBreakInvariant)
}

// invariantContradiction returns a clause that says why a class cannot promise the invariant, or "".
func (a *Application) invariantContradiction(class string) string {
	list := a.Promises[class]
	switch {
	case !slices.Contains(list, string(appnote.Invariant)):
		return ""
	case len(a.Invariant) == 0:
		return "promises the invariant, but the scenario has none; add " + invariantKey
	case slices.Contains(list, appnote.MayBreakInvariant):
		return "has both invariant and " + appnote.MayBreakInvariant + "; remove one of them"
	}
	return ""
}
