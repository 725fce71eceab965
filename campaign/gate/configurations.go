package gate

import (
	"slices"
	"strings"

	"pestle/checker"
)

// This file decides for which configurations of a system a tested hazard counts. A cluster that
// survives a power loss says nothing about a single node, nor does one setting about another.

// agreesWith reports whether each setting that both scenarios have has a value in common.
func (p part) agreesWith(o part) bool {
	ours, theirs := p.tested().Settings, o.tested().Settings
	for _, setting := range ours {
		name, _, _ := strings.Cut(setting, "=")
		hasName := func(other string) bool { return strings.HasPrefix(other, name+"=") }
		isShared := func(other string) bool { return hasName(other) && slices.Contains(ours, other) }
		if slices.ContainsFunc(theirs, hasName) && !slices.ContainsFunc(theirs, isShared) {
			return false
		}
	}
	return true
}

// partsWithout returns the scenarios that could meet a hazard, but for whose configuration no run has tested it.
// It leaves out sweeps, which always have a single node.
func partsWithout(hazard string, of []part) []part {
	return filter(of, func(p part) bool {
		own, applies := findHazard(p.evidence.Hazards, hazard)
		if !applies || own.Limit != "" || p.Files != nil {
			return false
		}
		together, _ := findHazard(sumHazards(filter(of, p.agreesWith)), hazard)
		return !together.Tested
	})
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
