package campaign

import (
	"strings"

	"pestle/scenarios"
)

// Gap describes evidence that a property needs in order to pass, and that a plan is
// unlikely to produce.
//
// Deprecated: Use [pestle/reports/subject.Gap].
type Gap struct {
	Property string
	Why      string // why the evidence will be missing, as a clause
	Add      string // YAML line to add to the scenario to get the evidence
}

// Gaps predicts which required properties of a plan are likely to be inconclusive.
//
// Deprecated: Use [LikelyGaps].
func Gaps(plan scenarios.Plan, world string) (gaps []Gap) {
	for _, g := range LikelyGaps(plan, world) {
		clause := strings.ToLower(g.Reason[:1]) + strings.TrimSuffix(g.Reason[1:], ".")
		gaps = append(gaps, Gap{Property: g.Name, Why: clause, Add: g.Switch})
	}
	return gaps
}
