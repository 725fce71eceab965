package shrink

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"pestle/checker"
	"pestle/workload"
)

// Fingerprint distinguishes one failure from another. Make one from stored data
// with NewFingerprint, so that equal failures compare equal.
type Fingerprint struct {
	Property string `json:"property"` // slug
	Cause    string `json:"cause"`    // the current sentence of the cause
}

// NewFingerprint returns the fingerprint of a violation that any release may
// have recorded. The code may be empty.
func NewFingerprint(property, code, cause string) Fingerprint {
	return Fingerprint{property, checker.IdentifyCause(property, code, cause).Text}
}

func (f Fingerprint) String() string { return fmt.Sprintf("%s: %s", f.Property, f.Cause) }

// Symptom is the first violation of a fingerprint in a run.
type Symptom struct {
	Fingerprint
	Violation checker.Violation
}

// Symptoms lists the fingerprints that a verdict shows of required properties,
// each with its first violation: a loss of data first, for other things follow
// from it and nothing is worse, then the earliest; of equal times the first in
// the catalog.
func Symptoms(v checker.Verdict) []Symptom {
	var list []Symptom
	for _, p := range v.Properties {
		if !p.Required || p.Status != checker.Fail {
			continue
		}
		for _, violation := range p.Violations {
			list = add(list, Symptom{NewFingerprint(p.Slug, violation.Code, violation.Cause), violation})
		}
	}
	slices.SortStableFunc(list, func(a, b Symptom) int { return cmp.Compare(minor(a), minor(b)) })
	return list
}

// minor is 0 for a loss of data and 1 for anything else.
func minor(s Symptom) int {
	if s.Property == checker.NoDataLoss {
		return 0
	}
	return 1
}

// add puts a symptom where its time belongs, unless its fingerprint is there
// already: the violations of a property are in the order of their proof.
func add(list []Symptom, s Symptom) []Symptom {
	at := len(list)
	for i := range list {
		if list[i].Fingerprint == s.Fingerprint {
			return list
		}
		if list[i].Violation.T > s.Violation.T && i < at {
			at = i
		}
	}
	return slices.Insert(list, at, s)
}

// shows returns the symptom of a fingerprint, if the verdict shows it.
func shows(v checker.Verdict, want Fingerprint) (Symptom, bool) {
	for _, s := range Symptoms(v) {
		if s.Fingerprint == want {
			return s, true
		}
	}
	return Symptom{}, false
}

// idPattern finds message ids in a violation's sentence: the other half of a
// wrong order is named only there.
var idPattern = regexp.MustCompile(`producer-[0-9]+-[0-9]+`)

// messages returns the messages that the violation names, its own first.
func (s Symptom) messages() []workload.ID {
	var ids []workload.ID
	for _, text := range append([]string{s.Violation.ID}, idPattern.FindAllString(s.Violation.Detail, -1)...) {
		if id, err := workload.ParseID(text); err == nil && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}
