package main

import (
	"fmt"
	"slices"
	"strings"
)

// cell is one broker in one way of testing.
type cell struct {
	row row
	way way
}

func (c cell) String() string { return c.row.name + "/" + c.way.name }

func (c cell) usesTiny() bool { return c.row.tiny != nil && !c.way.runsOnlyPestle }

// needsPlantedBuild reports whether the cell's broker is a defective one of Pestle's.
func (c cell) needsPlantedBuild() bool { return !c.usesTiny() && !c.row.isSound() }

// whyImpossible returns the reason why the defect cannot exist in the cell, or "".
func (c cell) whyImpossible() string {
	if c.row.nodes > 1 {
		return c.way.noCluster
	}
	return ""
}

// lacksBroker reports whether the way runs only Pestle's broker, and nobody has planted the row's defect in that.
func (c cell) lacksBroker() bool { return c.row.own == nil && c.way.runsOnlyPestle }

// outcome is the content of a cell.
type outcome string

// The outcomes that are right.
const (
	green outcome = "green" // a sound broker passes the gate
	red   outcome = "red"   // a violation fails the gate
	named outcome = "named" // the runs pass, and the gate names the defect's hazard as not tested
	known outcome = "known" // missed, and listed in knownCells
)

// The outcomes that fail the table.
const (
	missed       outcome = "MISSED"
	falseAlarm   outcome = "FALSE ALARM"
	inconclusive outcome = "INCONCLUSIVE"
	otherCause   outcome = "OTHER CAUSE" // red, but not for the row's defect
	outdated     outcome = "NO LONGER KNOWN"
)

func (o outcome) isRight() bool { return o == green || o == red || o == named || o == known }

// judge returns the cell's outcome, and a phrase that explains it.
func (c cell) judge(o observation) (outcome, string) {
	result, why := c.row.judge(o)
	reason, isKnown := knownCells[c.String()]
	switch {
	case isKnown && result == missed:
		return known, reason
	case isKnown && result.isRight():
		return outdated, fmt.Sprintf("the cell is %s; delete it from knownCells", result)
	}
	return result, why
}

func (r row) judge(o observation) (outcome, string) {
	violated := strings.Join(o.Violated, ", ")
	tested, listed := o.Tested[r.hazard]
	switch {
	case violated != "" && r.isSound():
		return falseAlarm, violated
	case violated != "" && r.shows != "" && !slices.Contains(o.Violated, r.shows):
		return otherCause, violated + " instead of " + r.shows
	case violated != "" && o.GateCode == exitFail:
		return red, violated
	case violated != "":
		return missed, fmt.Sprintf("the gate exits with %d despite a violation of %s", o.GateCode, violated)
	case o.RunsCode != exitPass: // such runs test no hazard, so any defect would count as named
		return inconclusive, fmt.Sprint("the runs end with the exit code ", o.RunsCode)
	case r.isSound() && o.GateCode != exitPass:
		return inconclusive, fmt.Sprint("the gate exits with ", o.GateCode)
	case r.isSound():
		return green, ""
	case slices.Contains(o.Gaps, r.gap):
		return named, r.gap
	case !listed:
		return missed, "the defect passes, and the gate does not mention " + r.hazard
	case tested:
		return missed, "the defect passes, and the gate claims " + r.hazard
	}
	return named, r.hazard
}
