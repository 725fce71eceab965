package check

import (
	"cmp"
	"slices"

	"pestle/internal/appnote"
	"pestle/internal/finding"
)

// Result is the result of one property, before the plan decides whether it is required.
type Result struct {
	Findings
	Exposure    map[string]int64 // the coverage counters by code
	Checked     int64            // the number of obligations that were met or violated
	Missing     []string         // descriptions of the missing evidence
	Uncheckable string           // the reason why the run cannot check the property, or ""
	Anomalies   []Anomaly
}

// Violation is one proven failure of a property.
type Violation = finding.Violation

// Findings are the violations and the excused obligations of one property.
type Findings struct {
	Violations []finding.Violation
	Excused    []finding.Excuse // the causes of each excused obligation
	Doubt      string           // the reason why the property cannot pass, or ""
}

func (f *Findings) add(v finding.Violation) { f.Violations = append(f.Violations, v) }

// excuse counts one excused obligation, unless the set of causes is empty. It reports whether it did.
func (f *Findings) excuse(by finding.Excuse) bool {
	if by != 0 {
		f.Excused = append(f.Excused, by)
	}
	return by != 0
}

// addUnless adds a violation unless one of the causes excuses it.
func (f *Findings) addUnless(by finding.Excuse, v finding.Violation) {
	if !f.excuse(by) {
		f.add(v)
	}
}

// clone returns a copy that a result can extend without changing f.
func (f *Findings) clone() Findings {
	return Findings{slices.Clip(f.Violations), slices.Clip(f.Excused), f.Doubt}
}

// Anomaly is something that has gone wrong in a service, whether or not it was promised.
type Anomaly struct {
	Violation    finding.Violation
	Trial        string          // the name of the standard fault that it is held against, or ""
	Class        appnote.Class   // the class of that fault
	OtherClasses []appnote.Class // the other classes whose faults could have caused it too
	Promise      appnote.Promise // the promise that it is about
	Promised     bool            // the service makes that promise for Class
	Uncertain    bool            // the run has not shown whether it is real, and Violation is empty
	Seen         string          // if it is uncertain, a clause that says what the run has seen, or ""
}

// anomaly returns an anomaly that is held against the blamed fault.
func (b blame) anomaly() Anomaly {
	x := Anomaly{Trial: b.name, Class: b.class, Promise: b.promise, Promised: b.promised}
	for _, other := range b.others {
		x.OtherClasses = append(x.OtherClasses, other.class)
	}
	return x
}

// leaveOpen records that the run has not shown whether a promise has held for the blamed faults.
func (j *Result) leaveOpen(b blame) { j.suspect(b, "") }

// suspect is leaveOpen for something that the run has seen, and that a clause describes.
func (j *Result) suspect(b blame, seen string) {
	x := b.anomaly()
	x.Uncertain = true
	x.Seen = seen
	j.Anomalies = append(j.Anomalies, x)
}

// suspectLoss is suspect for an input whose effect was missing when its wait ended.
func (j *Result) suspectLoss(b blame, in *input) {
	j.suspect(b, "the effect of input "+in.id+" is late after "+cmp.Or(b.what, "the warm-up"))
}
