package gate

import (
	"slices"

	"pestle/checker"
	"pestle/internal/worlds"
)

// This file decides for which configurations of a system a run is evidence. A cluster that
// survives a power loss says nothing about a single node, nor does one setting about another.

// isEvidenceFor reports whether the runs of p tested the configuration of another scenario.
func (p part) isEvidenceFor(o part) bool {
	isSameKindOfWorld := worlds.IsSimulated(p.World) == worlds.IsSimulated(o.World) // a simulation runs no real program
	return isSameKindOfWorld && p.tested().HasProgramsOf(o.tested()) && p.tested().HasSettingsOf(o.tested())
}

// configuration is one way to set up a system, with the scenarios that are evidence for it.
type configuration struct {
	suffix string // follows the subject of its checks; "" if the system has no other configuration
	parts  []part // the last one has exactly this configuration
}

// configurationsOf returns the distinct configurations of the scenarios in which a run has reached a verdict.
func configurationsOf(of []part) (list []configuration) {
	judged := filter(of, func(p part) bool { return p.Runs.Done > p.Runs.HarnessError })
	for _, same := range groupParts(judged, func(a, b part) bool { return a.isEvidenceFor(b) && b.isEvidenceFor(a) }) {
		narrower := filter(judged, func(p part) bool {
			return p.isEvidenceFor(same[0]) && !slices.ContainsFunc(same, func(o part) bool { return o.Scenario == p.Scenario })
		})
		list = append(list, configuration{suffix: " for " + same[0].label(), parts: append(narrower, same...)})
	}
	if len(list) == 1 {
		list[0].suffix = ""
	}
	return list
}

// partsWithout returns the scenarios to which a hazard applies, but for whose configuration no run has tested it.
// If some of them could meet the hazard, it leaves out those that never can.
func partsWithout(hazard string, of []part) []part {
	lacking := filter(of, func(p part) bool {
		_, applies := findHazard(p.evidence.Hazards, hazard)
		sources := filter(of, func(o part) bool { return o.isEvidenceFor(p) })
		together, _ := findHazard(sumHazards(sources), hazard)
		return applies && !together.Tested
	})
	able := filter(lacking, func(p part) bool {
		own, _ := findHazard(p.evidence.Hazards, hazard)
		return own.Limit == ""
	})
	if len(able) > 0 {
		return able
	}
	return lacking
}

func sumHazards(of []part) (sum []checker.Hazard) {
	for _, s := range of {
		sum = checker.AddHazards(sum, s.evidence.Hazards)
	}
	return sum
}

func findHazard(list []checker.Hazard, name string) (checker.Hazard, bool) {
	i := slices.IndexFunc(list, func(h checker.Hazard) bool { return h.Name == name })
	if i < 0 {
		return checker.Hazard{}, false
	}
	return list[i], true
}
