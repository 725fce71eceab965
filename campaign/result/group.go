package result

import (
	"cmp"
	"maps"
	"slices"

	"pestle/checker"
	"pestle/reports"
)

// fingerprint identifies a kind of violation by property and cause. The cause always has
// its current wording, whichever release recorded the run.
type fingerprint struct{ property, code, cause, bug, faultClass string }

func (v Violation) fingerprint() fingerprint {
	if v.Code == "" {
		v = v.Identified()
	}
	return fingerprint{v.Property, v.Code, v.Cause, v.Bug, v.FaultClass}
}

// name returns the fingerprint's 8 hex digits, for file names and tables.
func (f fingerprint) name() string {
	return checker.IdentifyCause(f.property, f.code, f.cause).After(f.faultClass).Fingerprint
}

// Fingerprint returns the 8 hex digits that identify a failure, given the violated property
// and the description of the cause. A description from an earlier release yields that
// release's fingerprint; use checker.IdentifyCause to always get the current one.
func Fingerprint(property, cause string) string {
	if c := checker.IdentifyCause(property, "", cause); c.Text == cause {
		return c.Fingerprint
	}
	return checker.HashCause(property, cause)
}

// fingerprints returns the distinct fingerprints of a run's violations.
func fingerprints(r *Record) []fingerprint {
	var list []fingerprint
	for _, v := range r.Violations {
		if f := v.fingerprint(); !slices.Contains(list, f) {
			list = append(list, f)
		}
	}
	return list
}

// Filed is a distinct failure together with the runs that show it.
type Filed struct {
	Property, Cause string
	Code            string // identifier of the cause
	FaultClass      string // see Violation
	Runs            []*Record
	IsSecondary     bool // see Finding.IsSecondary
}

// File returns the findings of some runs, in the order that the package comment describes.
func File(records []Record) []Filed {
	var all []*Record
	for i := range records {
		all = append(all, &records[i])
	}
	var list []Filed
	for _, g := range groupFailures(all) {
		list = append(list, Filed{Property: g.property, Cause: g.cause, Code: g.code, FaultClass: g.faultClass, Runs: g.runs, IsSecondary: len(g.worst) == 0})
	}
	return list
}

// group holds the failing runs that show one fingerprint.
type group struct {
	fingerprint
	runs  []*Record
	worst []*Record // those of them that show no earlier finding
}

// groupFailures returns a group for each fingerprint of the failing runs, in the order of the findings.
// The runs keep their order.
func groupFailures(records []*Record) []group {
	runs := map[fingerprint][]*Record{}
	for _, r := range records {
		if r.Outcome != reports.Failed {
			continue
		}
		for _, f := range fingerprints(r) {
			runs[f] = append(runs[f], r)
		}
	}
	var groups []group
	explained := map[*Record]bool{}
	for _, f := range ranked(runs) {
		g := group{fingerprint: f, runs: runs[f]}
		for _, r := range g.runs {
			if !explained[r] {
				explained[r] = true
				g.worst = append(g.worst, r)
			}
		}
		groups = append(groups, g)
	}
	return groups
}

// ranked returns the fingerprints in the order of the findings.
func ranked(runs map[fingerprint][]*Record) []fingerprint {
	order := newRanking()
	return slices.SortedFunc(maps.Keys(runs), func(a, b fingerprint) int {
		return order.compare(a, b, int64(len(runs[a])), int64(len(runs[b])))
	})
}

// SortFindings puts findings into the order that the package comment describes.
func SortFindings(list []Finding) {
	order := newRanking()
	slices.SortStableFunc(list, func(a, b Finding) int { return order.compare(a.fingerprint(), b.fingerprint(), a.Rate.K, b.Rate.K) })
}

func (f Finding) fingerprint() fingerprint {
	return fingerprint{f.Property, f.Code, f.Cause, f.Bug, f.FaultClass}
}

// ranking orders findings by what does not depend on their wording.
type ranking struct {
	properties []checker.Entry
	causes     []checker.Cause
}

func newRanking() ranking { return ranking{checker.Catalog(), checker.Causes()} }

func (r ranking) compare(a, b fingerprint, runsOfA, runsOfB int64) int {
	return cmp.Or(
		cmp.Compare(r.tier(a), r.tier(b)),
		cmp.Compare(runsOfB, runsOfA),
		cmp.Compare(r.propertyPlace(a), r.propertyPlace(b)),
		cmp.Compare(a.property, b.property),
		cmp.Compare(r.causePlace(a), r.causePlace(b)),
		cmp.Compare(a.code, b.code),
		cmp.Compare(a.cause, b.cause),
		cmp.Compare(a.faultClass, b.faultClass),
		cmp.Compare(a.bug, b.bug),
	)
}

// tier is 0 for a loss of data, 1 for the other safety properties, and 2 for liveness.
func (r ranking) tier(f fingerprint) int {
	switch place := r.propertyPlace(f); {
	case f.property == checker.NoDataLoss:
		return 0
	case place >= 0 && r.properties[place].Class == checker.Liveness:
		return 2
	}
	return 1
}

func (r ranking) propertyPlace(f fingerprint) int {
	return slices.IndexFunc(r.properties, func(e checker.Entry) bool { return e.Slug == f.property })
}

func (r ranking) causePlace(f fingerprint) int {
	return slices.IndexFunc(r.causes, func(c checker.Cause) bool { return c.Property == f.property && c.Code == f.code })
}

// alsoSeen returns the other findings that the group's runs show, most frequent first.
func (g group) alsoSeen(all []group, reproduce func(*Record) string) []Symptom {
	list := []Symptom{}
	isOurs := map[*Record]bool{}
	for _, r := range g.runs {
		isOurs[r] = true
	}
	for _, other := range all {
		shared := slices.DeleteFunc(slices.Clone(other.runs), func(r *Record) bool { return !isOurs[r] })
		if other.fingerprint == g.fingerprint || len(shared) == 0 {
			continue
		}
		s := Symptom{
			Property: other.property, Cause: other.cause, Code: other.code, Bug: other.bug, FaultClass: other.faultClass,
			Runs: int64(len(shared)), Alone: int64(len(other.runs) - len(shared)),
			Scenario: shared[0].Scenario, Seed: shared[0].Seed, Command: reproduce(shared[0]),
		}
		for _, r := range shared {
			if !slices.Contains(s.Scenarios, r.Scenario) {
				s.Scenarios = append(s.Scenarios, r.Scenario)
			}
		}
		list = append(list, s)
	}
	slices.SortStableFunc(list, func(a, b Symptom) int { return cmp.Compare(b.Runs, a.Runs) })
	return list
}

// shortest returns the run with the fewest events, breaking ties by duration.
func shortest(runs []*Record) *Record {
	return slices.MinFunc(runs, func(a, b *Record) int {
		return cmp.Or(cmp.Compare(a.Events, b.Events), cmp.Compare(a.Elapsed, b.Elapsed))
	})
}

// violation returns the violation in r that has the group's fingerprint. r must contain
// one.
func (g group) violation(r *Record) Violation {
	i := slices.IndexFunc(r.Violations, func(v Violation) bool { return v.fingerprint() == g.fingerprint })
	return r.Violations[i]
}
