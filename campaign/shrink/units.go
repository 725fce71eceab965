package shrink

import (
	"cmp"
	"slices"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios"
)

// unit lists the numbers of faults that a search with real processes keeps or removes together. They are
// an episode, or a fault with the faults that prepared it: its trigger, and those that were still active.
type unit []int

// unitsOf returns the units of the faults that took effect in a run, in the order of their times.
func unitsOf(p scenarios.Plan, t Trial) (units []unit) {
	entries := slices.DeleteFunc(slices.Clone(t.Faults), func(e faults.Entry) bool { return e.Effective == faults.Never || e.Ref > len(p.Faults) })
	slices.SortStableFunc(entries, func(a, b faults.Entry) int { return cmp.Compare(a.Effective, b.Effective) })
	busyUntil := int64(-1) // the end of the last unit, unless that is an episode
	for _, e := range entries {
		f := p.Faults[e.Ref-1]
		joined := -1
		switch after := f.Anchor.After; {
		case f.Episode != 0:
			if unitWith(units, f.Ref) < 0 {
				units, busyUntil = append(units, episodeUnit(p, f.Episode)), -1
			}
			continue
		case after != nil && after.Fault != 0:
			joined = unitWith(units, after.Fault)
		case e.Effective <= busyUntil:
			joined = len(units) - 1
		}
		if joined < 0 {
			joined, units = len(units), append(units, nil)
		}
		units[joined] = append(units[joined], f.Ref)
		if joined == len(units)-1 {
			busyUntil = max(busyUntil, e.Effective, e.Ended)
		}
	}
	return units
}

func episodeUnit(p scenarios.Plan, episode int) (u unit) {
	for _, f := range p.Faults {
		if f.Episode == episode {
			u = append(u, f.Ref)
		}
	}
	return u
}

// unitWith returns the index of the unit that has a fault, or -1.
func unitWith(units []unit, ref int) int {
	return slices.IndexFunc(units, func(u unit) bool { return slices.Contains(u, ref) })
}

// suspectedUnits returns the indexes of the units that may have done the harm, the most suspicious first.
// If the history points to none, they are the last ones before the violation.
func (b best) suspectedUnits(units []unit) (indexes []int) {
	for _, suspect := range b.suspects() {
		if at := unitWith(units, suspect.Fault); at >= 0 && !slices.Contains(indexes, at) {
			indexes = append(indexes, at)
		}
	}
	if len(indexes) > 0 {
		return indexes[:min(len(indexes), mostSuspects)]
	}
	for at := len(units) - 1; at >= 0 && len(indexes) < mostSuspects; at-- {
		began, _ := b.trial.effective(units[at][0])
		if began <= b.symptom.Violation.T-b.trial.ChaosBegan {
			indexes = append(indexes, at)
		}
	}
	return indexes
}

// withOnly returns the plan with only the faults of some units, and without idle time. A fault that
// waited for a number of messages starts at a fixed time instead.
func (b best) withOnly(units ...unit) scenarios.Plan {
	p := clonePlan(requiring(b.plan, b.symptom))
	for i := range p.Faults {
		if f := &p.Faults[i]; waitsForEvent(*f) && f.Anchor.After.Point == "" {
			anchorToTime(f, b.trial)
		}
	}
	return withoutIdleTime(keepFaults(p, b.trial, func(f faults.Fault) bool { return unitWith(units, f.Ref) >= 0 }))
}

// simplest returns the plan with only the first suspect, in its plainest form.
func (b best) simplest() scenarios.Plan {
	units := unitsOf(b.plan, b.trial)
	var kept []unit
	if suspects := b.suspectedUnits(units); len(suspects) > 0 {
		kept = append(kept, units[suspects[0]])
	}
	p := withPlainClients(withLeanWorkload(b.withOnly(kept...), b.symptom))
	if len(p.Episodes) == 0 {
		return p
	}
	p = withEdited(p, 0, episodeEdits()...)
	if b.symptom.Property == checker.NoDataLoss {
		p = withEdited(p, 0, publishUntilPowerLoss)
	}
	return p
}

// sameHarmElsewhere returns the run with other violations in place of its symptom. Each is the same failure,
// and has another fault as its only suspect. One of these faults may do the harm more reliably.
func (b best) sameHarmElsewhere() (others []best) {
	known := b.suspects()
	for _, property := range b.trial.Verdict.Properties {
		for _, v := range property.Violations {
			other := b
			other.symptom = Symptom{NewFingerprint(property.Slug, v.Code, v.Cause), v}
			if other.symptom.Fingerprint != b.symptom.Fingerprint && !areLosses(other.symptom.Fingerprint, b.symptom.Fingerprint) {
				continue
			}
			if suspects := other.suspects(); len(suspects) == 1 && !slices.Contains(known, suspects[0]) {
				known, others = append(known, suspects[0]), append(others, other)
			}
		}
	}
	return others[:min(len(others), mostSuspects)]
}

func areLosses(a, b Fingerprint) bool {
	return a.Property == checker.NoDataLoss && b.Property == checker.NoDataLoss
}
