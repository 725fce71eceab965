package reports

import (
	"fmt"
	"strings"

	"pestle/checker"
	"pestle/reports/page"
)

// Time units, in nanoseconds.
const (
	microsecond = 1_000
	millisecond = 1_000_000
	second      = 1_000_000_000
	minute      = 60 * second
)

// describeExposure formats each of a property's counters, such as "1,204 messages
// consumed".
func describeExposure(p checker.Property) []string {
	var words []string
	for _, c := range p.Counts() {
		words = append(words, page.Number(c.Value)+" "+c.Label)
	}
	return words
}

// describeFailures lists the required properties that failed and their violation counts.
func describeFailures(v checker.Verdict) string {
	var parts []string
	for _, p := range v.Properties {
		if p.Status == checker.Fail && p.Required {
			parts = append(parts, p.Slug+", "+page.Counted(p.Total, "time"))
		}
	}
	if len(parts) == 0 {
		return "violated: a required property"
	}
	return "violated: " + strings.Join(parts, "; ")
}

// headline returns the run's outcome as one sentence.
func headline(run Run, v checker.Verdict) string {
	switch run.Outcome(v) {
	case HarnessError:
		return "The harness itself failed, so nothing is proven: " + run.HarnessError
	case Failed:
		return page.UpperFirst(run.Reason(v)) + "."
	case Inconclusive:
		return "Not enough was tested: " + strings.TrimRight(run.Reason(v), ".") + "."
	}
	required := 0
	for _, p := range v.Properties {
		if p.Required && p.Status != checker.NotApplicable {
			required++
		}
	}
	if warning := run.Faults.warning(); warning != "" {
		return fmt.Sprintf("All %d required properties hold, but %s.", required, warning)
	}
	return fmt.Sprintf("All %d required properties hold, each with enough exposure to say so.", required)
}
