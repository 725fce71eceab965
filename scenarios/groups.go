//det:ring0

package scenarios

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/form"
)

// This file handles fault groups: named sequences of fault lines, of which each seed runs a
// few after the ungrouped faults.

// groups lists the names of the scenario's fault groups, in file order.
func (s Scenario) groups() (names []string) {
	if s.hasHazardFaults() {
		return episodeGroups()
	}
	for _, f := range s.faults {
		if f.group != "" && !slices.Contains(names, f.group) {
			names = append(names, f.group)
		}
	}
	return names
}

// usableGroups lists the groups that have a line which a plan can include.
func (s Scenario) usableGroups() []string {
	if s.hasHazardFaults() {
		return s.episodeSpace(s.most, without(s.groups(), s.avoidedGroups...)).usableGroups()
	}
	return slices.DeleteFunc(without(s.groups(), s.avoidedGroups...), func(name string) bool {
		return !slices.ContainsFunc(s.faults, func(f faultLine) bool {
			return f.group == name && f.after == nil && f.chance > 0 && s.externalObstacle(f) == nil && !s.omitsLine(f)
		})
	})
}

// drawGroups returns the groups that a seed runs, in file order.
//
// Seeds form rounds, beginning with seed 1. Each round shuffles the groups and deals them
// to its seeds, so every round covers all groups, in other combinations than the last.
func (s Scenario) drawGroups(seed uint64) []string {
	all := s.usableGroups()
	drawn := s.file.List("groups", nil)
	if !s.hasKey("groups") {
		each := uint64(s.file.Number("few.groups"))
		if !s.hasKey("few.groups") || each >= uint64(len(all)) {
			each = uint64(len(all))
		}
		if each == 0 {
			return nil
		}
		seeds := (uint64(len(all)) + each - 1) / each
		round, turn := (seed-1)/seeds, (seed-1)%seeds
		rank := func(name string) uint64 { return stream(round, []string{"group", name}, "rank").Uint64() }
		deck := slices.Clone(all)
		slices.SortStableFunc(deck, func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })
		for i := range each {
			drawn = append(drawn, deck[(turn*each+i)%uint64(len(deck))])
		}
	}
	return without(all, without(all, drawn...)...)
}

// checksProgress reports whether the scenario requires a property that is checked in quiet
// windows.
func (s Scenario) checksProgress() bool {
	if s.SweepsFiles() {
		return false
	}
	return slices.Contains(s.properties, checker.ProducerProgress) || slices.Contains(s.properties, checker.ConsumerProgress) ||
		slices.Contains(s.properties, checker.ApplicationProgress) && !s.isStandard()
}

// placeGroups appends the plan's groups to its chaos phase. A group's faults follow one
// another, and then comes a quiet window if the scenario checks progress.
func (s Scenario) placeGroups(all []*occurrence, p *Plan) {
	if s.hasHazardFaults() { // its groups only select episodes
		return
	}
	ph := &p.Phases
	if len(p.Groups) == 0 && len(ph.Quiet) == 0 { // the scenario relies on the windows of its groups
		s.addQuietWindow(ph)
	}
	for _, name := range p.Groups {
		ph.Chaos += faults.Settle
		for _, o := range withTime(all) {
			if o.fault.Group == name {
				o.scheduleAt(ph.Chaos, nil)
				ph.Chaos += totalLength(o.holds())
			}
		}
		s.addQuietWindow(ph)
	}
}

// addQuietWindow extends the chaos phase by a quiet window, if the scenario checks progress.
func (s Scenario) addQuietWindow(ph *Phases) {
	if s.checksProgress() {
		window := Quiet{From: ph.Chaos, To: ph.Chaos + s.file.Number("phases.quiet.for") + ph.Silence}
		ph.Quiet, ph.Chaos = append(slices.Clone(ph.Quiet), window), window.To
	}
}

// checkGroups validates the keys that select groups.
func (s Scenario) checkGroups() error {
	all := s.groups()
	for _, key := range []string{"groups", "few.groups"} {
		if s.hasKey(key) && len(all) == 0 {
			return s.contradiction(key, "is set, but no entry of faults belongs to a group; give some entries the key group")
		}
	}
	for _, name := range s.file.List("groups", nil) {
		if !slices.Contains(all, name) {
			return s.contradiction("groups", "include %s%s allowed: %s", strconv.Quote(name), form.OrSemicolon(form.DidYouMean(name, all)), strings.Join(all, ", "))
		}
	}
	return nil
}

// checkGroupLine rejects the keys that would take a fault out of its group's sequence.
func (s Scenario) checkGroupLine(f faultLine) error {
	cause, triggered := s.causeLine(f)
	switch {
	case f.group == "":
	case f.last:
		return s.contradiction(f.path+".when", "does not apply to a fault of a group, whose faults run in the order of the file")
	case f.after != nil && f.after.fault == "" && !f.atFilePoint():
		return s.contradiction(f.path+".after", "must name another fault, because the faults of a group run in the order of the file; remove after or group")
	case triggered && cause.group != f.group:
		return s.contradiction(f.path+".group", "is %s, but this fault waits for %s, which is not in that group; put both in the same group", f.group, cause.name)
	}
	return nil
}

// validateGroups checks the group names of a plan.
func (p Plan) validateGroups() error {
	names := slices.Clone(p.Groups)
	for _, f := range p.Faults {
		if f.Group != "" {
			names = append(names, f.Group)
		}
	}
	for _, name := range names {
		if !form.ValidSlug(name) {
			return fmt.Errorf("group name %q must be 1 to %d characters from a-z, 0-9 and -", name, maxName)
		}
	}
	return nil
}
