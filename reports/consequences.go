package reports

import (
	"slices"

	"pestle/checker"
)

// consequenceNote follows the name of a property that is a consequence.
const consequenceNote = "probably a consequence of " + checker.ComesBack

// isConsequence reports whether a property only failed to make progress, and did so only after a
// broker had failed to come back. Lost or wrong data is never a mere consequence.
func isConsequence(verdict checker.Verdict, p checker.Property) bool {
	i := slices.IndexFunc(verdict.Properties, func(p checker.Property) bool { return p.Slug == checker.ComesBack })
	if i < 0 || p.Slug == checker.ComesBack || len(p.Violations) == 0 {
		return false
	}
	return slices.ContainsFunc(verdict.Properties[i].Violations, func(cause checker.Violation) bool {
		return cause.Code == "broker-absent" && !slices.ContainsFunc(p.Violations, func(v checker.Violation) bool {
			return v.T < cause.T || p.Class != checker.Liveness && v.Code != "store-stuck"
		})
	})
}

// causesFirst returns the properties of a verdict, with the consequences at the end.
func causesFirst(verdict checker.Verdict) (list []checker.Property) {
	for _, consequence := range []bool{false, true} {
		for _, p := range verdict.Properties {
			if isConsequence(verdict, p) == consequence {
				list = append(list, p)
			}
		}
	}
	return list
}
