package reports

import (
	"cmp"
	"fmt"
	"strings"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/services/check"
)

// Time units, in nanoseconds.
const (
	microsecond = 1_000
	millisecond = 1_000_000
	second      = 1_000_000_000
	minute      = 60 * second
)

// describeCount formats a coverage counter as a value, such as "1,204" or "1.1 MB", and a
// label in the matching singular or plural form.
func describeCount(c checker.Count) (value, label string) {
	switch {
	case c.InBytes():
		return formatBytes(c.Value), c.Label
	case c.Value == 1:
		return "1", c.Singular
	}
	return format.Number(c.Value), c.Label
}

// describeCause returns the cause of a violation in a few words. For an invariant, that is
// its name and description.
func describeCause(slug string, v checker.Violation) string {
	cause := v.Identify(slug)
	if description := checker.DescribeInvariant(cause.Code); slug == checker.Invariants && description != "" {
		return cause.Code + ": " + description
	}
	return cmp.Or(cause.Text, v.Detail)
}

// describeFailures lists the required properties that failed and their violation counts.
func describeFailures(v checker.Verdict) string {
	var parts, consequences []string
	for _, p := range v.Properties {
		if isConsequence(v, p) {
			consequences = append(consequences, p.Slug)
		} else if p.Status == checker.Fail && p.Required {
			parts = append(parts, p.Slug+", "+format.Counted(p.Total, "time"))
		}
	}
	if len(parts) == 0 {
		return "violated: a required property"
	}
	if len(consequences) > 0 {
		parts = append(parts, "and probably as a consequence, "+strings.Join(consequences, ", "))
	}
	return "violated: " + strings.Join(parts, "; ")
}

// Headlines of a run's report. The reason for the outcome is appended to each.
const (
	harnessErrorHeadline = "Pestle itself failed, so the run says nothing about the target"
	inconclusiveHeadline = "No violation was found, but too little was tested"
)

// headline returns the run's outcome as one sentence.
func headline(run Run, v checker.Verdict) string {
	switch run.Outcome(v) {
	case HarnessError:
		if e, ok := run.setupError(); ok && e.advice != "" {
			return e.headline + ": " + strings.TrimRight(e.cause, ".") + ". " + e.advice
		} else if ok {
			return e.headline + ": " + e.cause
		}
		return run.errorHeadline() + ": " + run.HarnessError
	case Failed:
		if _, first, _ := Subject(v); first.Headline != "" {
			return run.service(v).Sentence(check.Violation(first)) + " " + format.UpperFirst(run.Reason(v)) + "."
		}
		return strings.TrimSpace(run.Diagnosis.sentence() + " " + format.UpperFirst(run.Reason(v)) + ".")
	case Inconclusive:
		return inconclusiveHeadline + ": " + strings.TrimRight(run.Reason(v), ".") + "."
	}
	required := 0
	for _, p := range v.Properties {
		if p.Required && p.Status != checker.NotApplicable {
			required++
		}
	}
	sentence := fmt.Sprintf("All %d required properties hold", required)
	switch required {
	case 0:
		sentence = "No property was violated"
	case 1:
		sentence = "The required property holds"
	case 2:
		sentence = "Both required properties hold"
	}
	remarks := run.service(v).Remarks()
	if warning := cmp.Or(remarks.Shortfall, run.Faults.warning()); warning != "" {
		sentence += ", but " + warning
	}
	return strings.TrimSpace(sentence + ". " + remarks.Reservations)
}

// duration describes how long a run took, and how much time passed in it if that differs.
func (r Run) duration() string {
	return format.Span(r.Elapsed) + r.service(checker.Verdict{}).Remarks().RunTime
}
