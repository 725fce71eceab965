package shrink

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"pestle/checker"
	"pestle/workload"
)

// Fingerprint distinguishes one failure from another. Use NewFingerprint for stored data,
// so that equal failures compare equal.
type Fingerprint struct {
	Property string `json:"property"` // slug of the violated property
	Cause    string `json:"cause"`    // the cause, in this release's wording
}

// NewFingerprint returns the fingerprint of a stored violation. It updates the cause to the
// current wording, in case an older release recorded it. The code may be empty.
func NewFingerprint(property, code, cause string) Fingerprint {
	return Fingerprint{property, checker.IdentifyCause(property, code, cause).Text}
}

func (f Fingerprint) String() string { return fmt.Sprintf("%s: %s", f.Property, f.Cause) }

// Symptom is a run's first violation with a given property and cause.
type Symptom struct {
	Fingerprint
	Violation checker.Violation
}

// Symptoms returns the first violation for each cause of each required property. Data loss
// comes first, because it is the worst failure and causes others. The rest are ordered by
// time, with ties in the order of checker.Catalog.
func Symptoms(v checker.Verdict) []Symptom {
	var list []Symptom
	for _, p := range v.Properties {
		if !p.Required || p.Status != checker.Fail {
			continue
		}
		for _, violation := range p.Violations {
			list = insertSymptom(list, Symptom{NewFingerprint(p.Slug, violation.Code, violation.Cause), violation})
		}
	}
	slices.SortStableFunc(list, func(a, b Symptom) int { return cmp.Compare(priority(a), priority(b)) })
	return list
}

// priority returns a sort key: 0 for data loss and 1 for any other failure.
func priority(s Symptom) int {
	if s.Property == checker.NoDataLoss {
		return 0
	}
	return 1
}

// insertSymptom inserts s in time order, unless the list already has its fingerprint. A
// property's violations arrive in the order of their detection, so the first one is kept.
func insertSymptom(list []Symptom, s Symptom) []Symptom {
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

// findSymptom returns the verdict's symptom with the given fingerprint, if there is one.
func findSymptom(v checker.Verdict, want Fingerprint) (Symptom, bool) {
	for _, s := range Symptoms(v) {
		if s.Fingerprint == want {
			return s, true
		}
	}
	return Symptom{}, false
}

// idPattern matches message IDs in a violation's description. For an ordering violation,
// only the description names the second message.
var idPattern = regexp.MustCompile(`producer-[0-9]+-[0-9]+`)

// messages returns the IDs of the messages that the violation names, starting with
// Violation.ID.
func (s Symptom) messages() []workload.ID {
	var ids []workload.ID
	for _, text := range append([]string{s.Violation.ID}, idPattern.FindAllString(s.Violation.Detail, -1)...) {
		if id, err := workload.ParseID(text); err == nil && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}
