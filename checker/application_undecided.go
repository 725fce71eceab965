package checker

import (
	"cmp"
	"slices"
)

// This file lists the suspicions that a run has neither confirmed nor cleared.

// Undecided is a fault after which an application may have broken a promise. The run has not shown whether it has.
type Undecided struct {
	Trial    string `json:"trial,omitempty"` // name of the standard fault; empty if there is none
	Class    string `json:"class,omitempty"` // its class of faults
	Promise  string `json:"promise"`         // no-loss or recovery
	Promised bool   `json:"promised"`        // whether the application makes that promise for the class
	Text     string `json:"text"`            // a clause that says what was seen
}

// suspect is leaveOpen for something that the run has seen, and that a clause describes.
func (j *rawResult) suspect(b blame, seen string) {
	j.anomalies = append(j.anomalies, anomaly{blame: b, uncertain: true, seen: seen})
}

// suspectLoss is suspect for an input whose effect was missing when its wait ended.
func (j *rawResult) suspectLoss(b blame, in *input) {
	j.suspect(b, "the effect of input "+in.id+" is late after "+cmp.Or(b.what, "the warm-up"))
}

// undecided returns the first suspicion for each fault and promise.
func undecided(anomalies []anomaly) (list []Undecided) {
	for _, x := range anomalies {
		u := Undecided{Trial: x.name, Class: string(x.class), Promise: string(x.promise), Promised: x.promised, Text: x.seen}
		isAlike := func(o Undecided) bool { return o.Trial == u.Trial && o.Class == u.Class && o.Promise == u.Promise }
		if x.seen != "" && !slices.ContainsFunc(list, isAlike) {
			list = append(list, u)
		}
	}
	return list
}
