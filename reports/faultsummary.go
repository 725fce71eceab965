package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/format"
)

// FaultSummary says how many planned faults took effect, in one run or in several.
type FaultSummary struct {
	Planned    int64         `json:"planned"`           // number of faults in the plan
	TookEffect int64         `json:"took_effect"`       // number of those that took effect
	Warning    string        `json:"warning,omitempty"` // set when most planned faults did not take effect
	Kinds      []FaultKind   `json:"kinds"`             // sorted by kind
	Reasons    []FaultReason `json:"reasons"`           // why faults were missed, most frequent first
	Missed     []MissedFault `json:"missed,omitempty"`  // the missed faults; set only in the summary of a single run
}

// FaultKind counts the planned faults of one kind.
type FaultKind struct {
	Kind       string `json:"kind"`
	Planned    int64  `json:"planned"`
	TookEffect int64  `json:"took_effect"`
}

// FaultReason counts the faults that did not take effect for one reason.
type FaultReason struct {
	Reason faults.Reason `json:"reason"` // stable code of the reason
	Count  int64         `json:"count"`  // number of faults that were missed for it
	Detail string        `json:"detail"` // the reason as a sentence
}

// MissedFault is a planned fault that did not take effect.
type MissedFault struct {
	Ref    int           `json:"ref"` // the fault's number in the plan
	Kind   string        `json:"kind"`
	Target string        `json:"target"`
	Reason faults.Reason `json:"reason"` // stable code of the reason
	Detail string        `json:"detail"` // the reason as a sentence
}

// NewFaultSummary compares a plan's faults with their recorded outcomes (faults.ndjson),
// which are empty if fault injection never began. The last argument lists the faults that
// the history shows had no effect; see the checker's ContradictedFaults.
func NewFaultSummary(planned []faults.Fault, journal []faults.Entry, contradicted []int) *FaultSummary {
	entries := make(map[int]faults.Entry, len(journal))
	listed := len(planned) > 0
	for _, e := range journal {
		entries[e.Ref] = e
		if !listed { // standard faults are chosen during the run
			planned = append(slices.Clip(planned), faults.Fault{Ref: e.Ref, Kind: e.Kind, Target: e.Target})
		}
	}
	s := &FaultSummary{}
	var kinds []FaultKind
	var reasons []FaultReason
	for _, f := range planned {
		e, recorded := entries[f.Ref]
		reason := e.WhyMissed()
		switch {
		case len(journal) == 0:
			reason = faults.ReasonChaosNotStarted
		case !recorded:
			reason = faults.ReasonUnknown
		case slices.Contains(contradicted, f.Ref):
			reason = faults.ReasonContradicted
		}
		if reason == "" {
			kinds = append(kinds, FaultKind{Kind: string(f.Kind), Planned: 1, TookEffect: 1})
			continue
		}
		kinds = append(kinds, FaultKind{Kind: string(f.Kind), Planned: 1})
		reasons = append(reasons, FaultReason{Reason: reason, Count: 1})
		s.Missed = append(s.Missed, MissedFault{
			Ref: f.Ref, Kind: string(f.Kind), Target: cmp.Or(e.Target, f.Target), Reason: reason, Detail: missedDetail(f, e, reason),
		})
	}
	s.Add(kinds, reasons)
	return s
}

// missedDetail returns a sentence that explains why this fault did not take effect.
func missedDetail(f faults.Fault, e faults.Entry, reason faults.Reason) string {
	switch {
	case reason == faults.ReasonTriggerNotReached && f.Anchor.After != nil:
		return reason.Sentence() + ": " + describeTrigger(*f.Anchor.After)
	case reason == faults.ReasonUnsupported && e.Note != "":
		return e.Note
	}
	return reason.Sentence()
}

// describeTrigger describes the event that a trigger waits for. It omits counts, so that
// faults with the same kind of trigger are grouped together.
func describeTrigger(after faults.Event) string {
	switch {
	case after.Point != "":
		return "the fault waits for " + describePoint(after.Point)
	case after.Fault > 0:
		return fmt.Sprintf("the fault waits for fault %d to take effect", after.Fault)
	case after.Acks > 0:
		return "the fault waits for more acks"
	}
	return "the fault waits for more send attempts"
}

// Add adds counts, such as those of another run, to the summary.
func (s *FaultSummary) Add(kinds []FaultKind, reasons []FaultReason) {
	if s.Kinds == nil {
		s.Kinds, s.Reasons = []FaultKind{}, []FaultReason{} // empty lists in JSON, not null
	}
	for _, k := range kinds {
		i, known := slices.BinarySearchFunc(s.Kinds, k.Kind, func(have FaultKind, kind string) int { return cmp.Compare(have.Kind, kind) })
		if !known {
			s.Kinds = slices.Insert(s.Kinds, i, FaultKind{Kind: k.Kind})
		}
		s.Kinds[i].Planned += k.Planned
		s.Kinds[i].TookEffect += k.TookEffect
		s.Planned += k.Planned
		s.TookEffect += k.TookEffect
	}
	for _, r := range reasons {
		i := slices.IndexFunc(s.Reasons, func(have FaultReason) bool { return have.Reason == r.Reason })
		if i < 0 {
			i, s.Reasons = len(s.Reasons), append(s.Reasons, FaultReason{Reason: r.Reason, Detail: r.Reason.Sentence()})
		}
		s.Reasons[i].Count += r.Count
	}
	slices.SortFunc(s.Reasons, func(a, b FaultReason) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Reason, b.Reason))
	})
	s.Warning = ""
	if 2*s.TookEffect < s.Planned {
		s.Warning = "only " + s.Total()
	}
}

// Total returns the summary as one clause, such as "2 of 7 planned faults took effect".
func (s FaultSummary) Total() string {
	if s.Planned == 0 {
		return "no faults were planned"
	}
	return fmt.Sprintf("%s of %s took effect", format.Number(s.TookEffect), format.Counted(s.Planned, "planned fault"))
}

// maxMissedLines bounds how many groups of missed faults a terminal shows.
const maxMissedLines = 5

// Text formats the summary for a terminal: the total, the counts by kind, and why faults
// were missed. Each line ends with a newline.
func (s *FaultSummary) Text() string {
	var kinds []string
	for _, k := range s.Kinds {
		kinds = append(kinds, fmt.Sprintf("%s %s/%s", k.Kind, format.Number(k.TookEffect), format.Number(k.Planned)))
	}
	total := s.Total()
	if len(kinds) > 0 {
		total += " (" + strings.Join(kinds, ", ") + ")"
	}
	missed := s.missedLines()
	if more := len(missed) - maxMissedLines; more > 1 {
		missed = append(missed[:maxMissedLines], fmt.Sprintf("… and %d more reasons, which --json lists", more))
	}
	text := paragraph(total)
	for _, line := range missed {
		text += "  " + wrapFrom(format.Printable(line), 2, 4) + "\n"
	}
	return text
}

// missedLines returns one line for each group of faults that were missed for the same
// reason.
func (s *FaultSummary) missedLines() (lines []string) {
	for _, r := range s.Reasons {
		if len(s.Missed) == 0 {
			lines = append(lines, fmt.Sprintf("%s missed (%s): %s", format.Number(r.Count), r.Reason, r.Detail))
		}
		var details []string
		count := map[string]int64{}
		for _, m := range s.Missed {
			if m.Reason != r.Reason {
				continue
			}
			if count[m.Detail]++; count[m.Detail] == 1 {
				details = append(details, m.Detail)
			}
		}
		for _, detail := range details {
			lines = append(lines, fmt.Sprintf("%s missed (%s): %s", format.Number(count[detail]), r.Reason, detail))
		}
	}
	return lines
}

// warning returns s.Warning, or "" if s is nil (a run without a plan).
func (s *FaultSummary) warning() string {
	if s == nil {
		return ""
	}
	return s.Warning
}
