package check

import (
	"slices"

	"pestle/internal/appnote"
	"pestle/internal/finding"
)

// This file builds the table of an application's verdict: what became of each promise under each class of faults.

// CellStatus says what became of one promise under one class of faults.
type CellStatus string

// Values of a CellStatus.
const (
	CellHeld         CellStatus = "held"
	CellViolated     CellStatus = "violated"
	CellNotPromised  CellStatus = "violated-not-promised"
	CellNotTested    CellStatus = "not-tested"
	CellInconclusive CellStatus = "inconclusive"
)

// Cell is the result of one promise under one class of faults.
type Cell struct {
	Status     CellStatus `json:"status"`               // one of held, violated, violated-not-promised, not-tested and inconclusive
	Promised   bool       `json:"promised"`             // whether a violation fails the run
	Faults     int        `json:"faults"`               // number of faults behind the status
	LeftOut    int        `json:"left_out,omitempty"`   // number of further faults, which the budget has left to other seeds
	Violations int64      `json:"violations,omitempty"` // number of violations, promised or not
	Gap        string     `json:"gap,omitempty"`        // why a promise lacks evidence: long-waits, repeats-hidden or unproven-promise
}

// ClassResult says what an application has survived of one class of faults.
type ClassResult struct {
	Class    string   `json:"class"`    // one of deployment, crash, outage, failed-call, silent-peer and bad-input
	Promises []string `json:"promises"` // all that the application promises for the class
	NoLoss   Cell     `json:"no_loss"`
	NoRepeat Cell     `json:"no_repeat"`
	Recovery Cell     `json:"recovery"`
	SetAside int64    `json:"set_aside,omitempty"` // number of inputs that ended in a dead-letter queue or a list of failed jobs

	Invariant *Cell `json:"invariant,omitempty"` // the result for application.invariant, if the run has checked one
}

// Tolerated sums up the violations of one promise that an application does not make for a class.
type Tolerated struct {
	Class   string            `json:"class,omitempty"`  // the class of faults; empty if no fault was near
	Promise string            `json:"promise"`          // one of no-loss, no-repeat, recovery, no-dead-letter and invariant
	Total   int64             `json:"total"`            // number of violations
	Trials  []string          `json:"trials,omitempty"` // names of the standard faults that caused them
	Example finding.Violation `json:"example"`
}

// Table is a service's part of a verdict. It has the fields of checker.Verdict, which documents them.
type Table struct {
	Classes   []ClassResult
	Tolerated []Tolerated
	Undecided []Undecided
}

// Table returns the table after the anomalies of all properties. It is empty without a service.
func (c *Checks) Table(anomalies []Anomaly) Table {
	return Table{classResults(c.classes(), anomalies), tolerated(anomalies), undecided(anomalies)}
}

// classResults returns the table of an application's verdict, or nil without an application.
func classResults(classes []classEvidence, anomalies []Anomaly) (table []ClassResult) {
	for _, e := range classes {
		cell := func(promise appnote.Promise, conclusive bool) Cell {
			c := Cell{Status: CellHeld, Promised: slices.Contains(e.Promises, string(promise)), Faults: e.Faults, LeftOut: e.LeftOut}
			if e.Faults == 0 {
				c.Status = CellNotTested
			} else if !conclusive {
				c.Status = CellInconclusive
			}
			return c.with(anomalies, e.Class, promise)
		}
		row := ClassResult{
			Class:    string(e.Class),
			Promises: e.Promises,
			NoLoss:   cell(appnote.NoLoss, e.EffectsKnown),
			NoRepeat: cell(appnote.NoRepeat, e.RepeatsKnown),
			Recovery: cell(appnote.Recovery, e.Recoveries > 0 && !e.CutShort),
		}
		if row.NoRepeat.Violations == 0 && !e.RepeatsAwaited {
			row.NoRepeat = Cell{Status: CellNotTested}
		}
		if row.Recovery.Status == CellHeld {
			row.Recovery.Faults = e.Recoveries
		}
		if e.InvariantChecked {
			row.Invariant = new(cell(appnote.Invariant, e.InvariantShown))
		}
		setAside := cell(appnote.NoDeadLetter, true)
		row.SetAside = setAside.Violations
		if setAside.Status == CellViolated {
			row.NoLoss.Status = CellViolated
			row.NoLoss.Violations += setAside.Violations
		}
		table = append(table, row)
	}
	return table
}

// with returns the cell after the anomalies that concern it.
func (c Cell) with(anomalies []Anomaly, class appnote.Class, promise appnote.Promise) Cell {
	for _, x := range anomalies {
		suspected := x.Class == class || slices.Contains(x.OtherClasses, class)
		switch {
		case x.Promise != promise || !suspected:
		case x.Class == class && !x.Uncertain:
			c.Violations++
		case c.Status == CellHeld:
			c.Status = CellInconclusive
		}
	}
	if c.Violations > 0 && c.Promised {
		c.Status = CellViolated
	} else if c.Violations > 0 {
		c.Status = CellNotPromised
	}
	return c
}

// tolerated sums up the anomalies that were not promised, by class and promise.
func tolerated(anomalies []Anomaly) (list []Tolerated) {
	for _, x := range anomalies {
		if x.Promised || x.Uncertain {
			continue
		}
		i := slices.IndexFunc(list, func(t Tolerated) bool { return t.Class == string(x.Class) && t.Promise == string(x.Promise) })
		if i < 0 {
			i = len(list)
			example := x.Violation
			example.Cause = describe(example.Code)
			list = append(list, Tolerated{Class: string(x.Class), Promise: string(x.Promise), Example: example})
		}
		list[i].Total++
		if x.Trial != "" && !slices.Contains(list[i].Trials, x.Trial) {
			list[i].Trials = append(list[i].Trials, x.Trial)
		}
	}
	return list
}
