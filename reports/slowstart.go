package reports

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/worlds"
)

// This file has the advice for a run that a slow start of the brokers has left inconclusive.

// slowStartExcuse is the code with which a verdict counts what a slow first start has excused.
const slowStartExcuse = "slow-start"

const rerunIfBusy = " If the machine was busy, repeat the run when it is idle."

// slowStartAdvice returns what to do about a slow start, or "" if none has made the run inconclusive.
func (r Run) slowStartAdvice(verdict checker.Verdict) string {
	says := func(words string) bool {
		return slices.ContainsFunc(r.inconclusiveReasons(verdict), func(reason string) bool { return strings.Contains(reason, words) })
	}
	switch {
	case worlds.IsSimulated(r.World): // the machine's speed does not matter there
		return ""
	case says("the warm-up never ended"):
		return "The system did not serve the workload within the warm-up." + rerunIfBusy +
			" If the system always starts slowly, raise phases.warm_up.within. Otherwise see the logs."
	case says("first start had been slow"):
		return "The brokers started slowly, and later missed a deadline." + rerunIfBusy +
			" If the system always needs this long, raise phases.recovery."
	case slices.ContainsFunc(verdict.Properties, lacksEvidenceAfterSlowStart):
		return "The brokers' slow first start extended the recovery bound, and the quiet windows ended before that longer bound." + rerunIfBusy +
			" If the system always starts slowly, raise phases.quiet.for."
	}
	return ""
}

// lacksEvidenceAfterSlowStart reports whether a required property is inconclusive, and a slow start
// has excused at least as many of its obligations as were checked.
func lacksEvidenceAfterSlowStart(p checker.Property) bool {
	if p.Obligations == nil {
		return false
	}
	excused := p.Obligations.Excused[slowStartExcuse]
	return p.Required && p.Status == checker.Inconclusive && excused > 0 && excused >= p.Obligations.Checked
}
