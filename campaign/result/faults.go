package result

import (
	"pestle/faults"
	"pestle/reports"
)

// faultSummary adds up the planned and effective faults of all runs that have a verdict.
// Records from older releases have the counts, but not the reasons why faults were missed.
func faultSummary(records []*Record) reports.FaultSummary {
	var sum reports.FaultSummary
	sum.Add(nil, nil)
	for _, r := range records {
		if !r.Judged || r.Outcome == reports.HarnessError {
			continue
		}
		unexplained := int64(0)
		for _, f := range r.Faults {
			unexplained += f.Planned - f.Effective
		}
		var reasons []reports.FaultReason
		for reason, count := range r.MissedFaults {
			reasons = append(reasons, reports.FaultReason{Reason: reason, Count: count})
			unexplained -= count
		}
		if unexplained > 0 {
			reasons = append(reasons, reports.FaultReason{Reason: faults.ReasonUnknown, Count: unexplained})
		}
		sum.Add(faultKinds(r.Faults), reasons)
	}
	return sum
}

func faultKinds(counts []FaultCount) (kinds []reports.FaultKind) {
	for _, f := range counts {
		kinds = append(kinds, reports.FaultKind{Kind: f.Kind, Planned: f.Planned, TookEffect: f.Effective})
	}
	return kinds
}

// SetFaults records how many of the run's planned faults took effect, and why the others
// did not.
func (r *Record) SetFaults(s *reports.FaultSummary) {
	r.Faults, r.MissedFaults = nil, nil
	for _, k := range s.Kinds {
		r.Faults = append(r.Faults, FaultCount{Kind: k.Kind, Planned: k.Planned, Effective: k.TookEffect})
	}
	if len(s.Reasons) > 0 {
		r.MissedFaults = map[faults.Reason]int64{}
	}
	for _, reason := range s.Reasons {
		r.MissedFaults[reason.Reason] = reason.Count
	}
}

// FaultTotals adds up the planned and effective faults of the scenario's runs. It omits the
// reasons why faults were missed.
func (s Scenario) FaultTotals() *reports.FaultSummary {
	var sum reports.FaultSummary
	sum.Add(faultKinds(s.Faults), nil)
	return &sum
}

// FaultWarning returns a sentence for each scenario in which most planned faults did not
// take effect, or "". Scenarios are checked separately so that a large one cannot hide a
// small one.
func (c Campaign) FaultWarning() (warning string) {
	for _, s := range c.Scenarios {
		if w := s.FaultTotals().Warning; w != "" {
			warning += " In " + s.Name + ", " + w + "."
		}
	}
	if warning == "" {
		return ""
	}
	return "Warning:" + warning
}
