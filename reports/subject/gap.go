package subject

import (
	"slices"

	"pestle/internal/gap"
)

// Gap is something that was not tested, or that a plan is unlikely to test. Its severity says
// whether it is only named, blocks the gate, or keeps a run from passing.
type Gap = gap.Gap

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
