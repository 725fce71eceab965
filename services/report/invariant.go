package report

import (
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services/check"
)

// This file has what the reports say only about application.invariant.

// hasInvariant reports whether the table of a verdict has a column for the invariant.
func hasInvariant(verdict Verdict) bool {
	return slices.ContainsFunc(verdict.Classes, func(c check.ClassResult) bool { return c.Invariant != nil })
}

// isInvariantBroken reports whether a run has broken the invariant, promised or not.
func isInvariantBroken(verdict Verdict) bool {
	isViolated := func(p Property) bool { return p.Slug == check.ApplicationInvariant && p.Total > 0 }
	isTolerated := func(t check.Tolerated) bool { return t.Promise == string(appnote.Invariant) }
	return slices.ContainsFunc(verdict.Properties, isViolated) || slices.ContainsFunc(verdict.Tolerated, isTolerated)
}

// invariantAdvice returns the hint for a broken invariant.
func invariantAdvice(v check.Violation) string {
	const slowRepair = " If the service repairs this later than the run waited, raise phases.drain."
	if v.Code == "invariant-never-held" {
		return "Check that application.invariant prints nothing for correct data, not even a heading or a count, and that the store starts empty." + slowRepair
	}
	if strings.HasPrefix(v.Trial, history.AtStepHold+"/") { // no write was cut off, so a transaction alone is no cure
		return "Other inputs, or a second delivery, came while this one stood before this step. If the service reads a record and writes it back, lock the record or update it in one statement. A check for an earlier effect must be atomic with the write too." + slowRepair
	}
	return "Check that the writes that the invariant compares are in one transaction, and that a second delivery of an input repeats none of them." + slowRepair
}

// explainMaskedInvariant returns a sentence if a broken invariant has left other classes without a result, or "".
func explainMaskedInvariant(verdict Verdict) string {
	isMasked := func(c check.ClassResult) bool {
		return c.Invariant != nil && c.Invariant.Status == check.CellInconclusive
	}
	if !isInvariantBroken(verdict) || !slices.ContainsFunc(verdict.Classes, isMasked) {
		return ""
	}
	return "While the invariant is broken, further faults are neither blamed nor cleared."
}

// withInvariantStated returns the promises of a class as a scenario lists them, where the invariant
// holds unless the list says otherwise.
func withInvariantStated(verdict Verdict, promises []string) []string {
	if hasInvariant(verdict) && !slices.Contains(promises, string(appnote.Invariant)) {
		return append(promises, appnote.MayBreakInvariant)
	}
	return promises
}
