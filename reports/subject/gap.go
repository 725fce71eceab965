package subject

import "slices"

// Gap is something that was not tested, or that a plan is unlikely to test. Plans and verdicts also
// store omissions and the clauses of left_out, which campaign.PlannedGaps and reports.Run.Gaps
// turn into gaps.
type Gap struct {
	Name     string `json:"name"`               // stable identifier, which a gate policy can accept
	Replaced bool   `json:"replaced,omitempty"` // a weaker fault ran in place of the one that the scenario asks for
	Unproven bool   `json:"unproven,omitempty"` // a promise of the application lacks evidence because of it
	Reason   string `json:"reason"`             // full sentences
	Switch   string `json:"switch,omitempty"`   // the ways to test it
}

// StepFaults names the gap of an application that got timed faults in place of faults at its steps.
const StepFaults = "step-faults"

// StandardBudget names the gap of the standard faults that were left to other seeds.
const StandardBudget = "standard-budget"

// String returns the gap's name, its reason and the ways to test it.
func (g Gap) String() string {
	if g.Switch == "" {
		return g.Name + ": " + g.Reason
	}
	return g.Name + ": " + g.Reason + " To test it: " + g.Switch
}

// AddGaps adds the gaps whose names are new. One that leaves a promise unproven replaces one that does not.
func (s *Subject) AddGaps(gaps ...Gap) {
	for _, g := range gaps {
		i := slices.IndexFunc(s.Gaps, func(o Gap) bool { return o.Name == g.Name && o.Replaced == g.Replaced })
		if i < 0 {
			s.Gaps = append(slices.Clip(s.Gaps), g)
		} else if g.Unproven && !s.Gaps[i].Unproven {
			s.Gaps = slices.Clone(s.Gaps)
			s.Gaps[i] = g
		}
	}
}

// Replaced names the gaps in which a weaker fault ran.
func (s Subject) Replaced() (names []string) {
	for _, g := range s.Gaps {
		if g.Replaced {
			names = append(names, g.Name)
		}
	}
	return names
}
