package check

import (
	"slices"

	"pestle/internal/appnote"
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

// undecided returns the first suspicion for each fault and promise.
func undecided(anomalies []Anomaly) (list []Undecided) {
	for _, x := range anomalies {
		u := Undecided{Trial: x.Trial, Class: string(x.Class), Promise: string(x.Promise), Promised: x.Promised, Text: x.Seen}
		isAlike := func(o Undecided) bool { return o.Trial == u.Trial && o.Class == u.Class && o.Promise == u.Promise }
		if x.Seen != "" && !slices.ContainsFunc(list, isAlike) {
			list = append(list, u)
		}
	}
	return list
}

// IsMoot reports whether the promise of the suspicion is already violated for its class.
func (u Undecided) IsMoot(classes []ClassResult) bool {
	return slices.ContainsFunc(classes, func(row ClassResult) bool {
		cell := row.NoLoss
		if u.Promise == string(appnote.Recovery) {
			cell = row.Recovery
		}
		return row.Class == u.Class && cell.Status == CellViolated
	})
}
