package checker

import (
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
)

// This file weighs an anomaly of an application against what it promises for each class of faults.

// promises is what the history says that an application promises.
type promises struct {
	stated map[appnote.Class][]string // Empty in the histories of earlier releases.
	once   bool                       // The application's guarantee forbids repeats.
}

func (p *promises) declare(n appnote.Declared) {
	p.stated = map[appnote.Class][]string{}
	p.once = n.Guarantee != history.EffectsAtLeastOnce
}

func (p *promises) state(n appnote.Promised) { p.stated[n.Class] = strings.Fields(n.Promises) }

// made reports whether the application makes a promise for a class. The class "" stands for an unknown
// fault, or for none. The strictest class applies then, and work must never vanish or stop.
func (p *promises) made(class appnote.Class, promise appnote.Promise) bool {
	if class == "" {
		madeFor := func(each appnote.Class) bool { return p.made(each, promise) }
		return promise.ByDefault(class, p.once) || slices.ContainsFunc(appnote.Classes(), madeFor)
	}
	if list, stated := p.stated[class]; stated {
		return slices.Contains(list, string(promise))
	}
	return promise.ByDefault(class, p.once)
}

// of returns all promises for a class.
func (p *promises) of(class appnote.Class) []string {
	list := []string{}
	for _, promise := range appnote.Promises() {
		if p.made(class, promise) {
			list = append(list, string(promise))
		}
	}
	return list
}

// blame is the fault that an anomaly is held against.
type blame struct {
	trial                    // The zero trial if no fault can have caused the anomaly.
	promise  appnote.Promise // The promise that the anomaly is about.
	promised bool            // The application makes that promise for the fault's class.
	others   []trial         // The faults of other classes that could have caused the anomaly too.
}

// blame chooses among the faults that could have caused an anomaly, the likeliest of which come first.
// A fault for which the promise is made wins, so that a doubt never excuses the application.
func (p *promises) blame(promise appnote.Promise, suspects []trial) blame {
	if len(suspects) == 0 {
		suspects = []trial{{}}
	}
	strict := slices.IndexFunc(suspects, func(t trial) bool { return p.made(t.class, promise) })
	b := blame{trial: suspects[max(strict, 0)], promise: promise, promised: strict >= 0}
	b.others = slices.DeleteFunc(slices.Clone(suspects), func(t trial) bool { return t.class == b.class || t.class == "" })
	return b
}

// anomaly is something that has gone wrong in an application, whether or not it was promised.
type anomaly struct {
	blame
	Violation
	uncertain bool   // The run has not shown whether it is real, and Violation is empty.
	seen      string // If it is uncertain, a clause that says what the run has seen, or "".
}

// weigh records an anomaly as a violation, or excuses it if the application has not promised otherwise.
func (a *application) weigh(j *rawResult, b blame, v Violation) {
	classIsKnown := !a.trials.listed() || len(b.others) == 0
	if classIsKnown && len(a.promises.stated) > 0 { // The findings of stored runs keep their fingerprints.
		v.FaultClass = string(b.class)
	}
	if b.name != "" && len(b.others) > 0 {
		v.Detail += "; the cause may also be " + b.others[0].what
	}
	j.anomalies = append(j.anomalies, anomaly{blame: b, Violation: v})
	j.findings.addUnless(notPromised.when(!b.promised), v)
}

// leaveOpen records that the run has not shown whether a promise has held for the blamed faults.
func (j *rawResult) leaveOpen(b blame) {
	j.anomalies = append(j.anomalies, anomaly{blame: b, uncertain: true})
}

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
	Class   string    `json:"class,omitempty"`  // the class of faults; empty if no fault was near
	Promise string    `json:"promise"`          // one of no-loss, no-repeat, recovery, no-dead-letter and invariant
	Total   int64     `json:"total"`            // number of violations
	Trials  []string  `json:"trials,omitempty"` // names of the standard faults that caused them
	Example Violation `json:"example"`
}

// classResults returns the table of an application's verdict, or nil without an application.
func (a *application) classResults(anomalies []anomaly) (table []ClassResult) {
	if !a.declared {
		return nil
	}
	order := a.timeOrder()
	effectsKnown := a.effects > 0 && a.finalAt > 0 && a.unreadable == ""
	for _, class := range appnote.Classes() {
		faults, recoveries := a.trials.count(class, order)
		cell := func(promise appnote.Promise, conclusive bool) Cell {
			c := Cell{Status: CellHeld, Promised: a.promises.made(class, promise), Faults: faults, LeftOut: a.trials.leftOut(class)}
			if faults == 0 {
				c.Status = CellNotTested
			} else if !conclusive {
				c.Status = CellInconclusive
			}
			return c.with(anomalies, class, promise)
		}
		row := ClassResult{
			Class:    string(class),
			Promises: a.promises.of(class),
			NoLoss:   cell(appnote.NoLoss, effectsKnown),
			NoRepeat: cell(appnote.NoRepeat, effectsKnown && a.backlogOf(class) == 0 && a.repeatsHidden == ""),
			Recovery: cell(appnote.Recovery, recoveries > 0 && !a.wasCutShort(class)),
		}
		queueEmpty := a.backlogOf(class) == 0 && !a.noBacklog
		awaitedRepeats := queueEmpty && a.repeatsHidden == "" || a.promises.made("", appnote.NoRepeat)
		if row.NoRepeat.Violations == 0 && !awaitedRepeats {
			row.NoRepeat = Cell{Status: CellNotTested}
		}
		if row.Recovery.Status == CellHeld {
			row.Recovery.Faults = recoveries
		}
		if a.invariant.isChecked() {
			row.Invariant = new(cell(appnote.Invariant, a.invariant.isShown(a, class)))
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
func (c Cell) with(anomalies []anomaly, class appnote.Class, promise appnote.Promise) Cell {
	for _, x := range anomalies {
		suspected := x.class == class || slices.ContainsFunc(x.others, func(t trial) bool { return t.class == class })
		switch {
		case x.promise != promise || !suspected:
		case x.class == class && !x.uncertain:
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
func tolerated(anomalies []anomaly) (list []Tolerated) {
	for _, x := range anomalies {
		if x.promised || x.uncertain {
			continue
		}
		i := slices.IndexFunc(list, func(t Tolerated) bool { return t.Class == string(x.class) && t.Promise == string(x.promise) })
		if i < 0 {
			i = len(list)
			x.Cause = describe(x.Code)
			list = append(list, Tolerated{Class: string(x.class), Promise: string(x.promise), Example: x.Violation})
		}
		list[i].Total++
		if x.name != "" && !slices.Contains(list[i].Trials, x.name) {
			list[i].Trials = append(list[i].Trials, x.name)
		}
	}
	return list
}
