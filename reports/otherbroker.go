package reports

import (
	"slices"

	"pestle/checker"
	"pestle/scenarios"
)

// IsOtherBroker reports whether a kind of system is known, and is not Pestle's own broker.
func IsOtherBroker(kind string) bool {
	described, _ := scenarios.Target{Kind: kind}.Describe() // a system file has no description here, and is no broker of Pestle's
	return kind != "" && !described.Own
}

// dropInapplicable removes from the page of another broker what its scenario does not ask for, and its
// run could not show. verdict.json keeps it.
func (v *view) dropInapplicable() {
	v.NotApplicable = nil
	v.Properties = slices.DeleteFunc(v.Properties, func(p propertyView) bool {
		return !p.Required && p.Status == string(checker.Inconclusive) && p.checked == 0
	})
	for i := range v.Properties {
		if p := &v.Properties[i]; p.excused == 0 {
			p.Obligations = ""
		}
	}
	v.Claims = slices.DeleteFunc(slices.Clone(v.Claims), func(c checker.Claim) bool { return !c.Required })
}
