package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/internal/appnote"
	"pestle/internal/format"
	"pestle/services/check"
)

// This file shows what an application has survived of each class of faults, and its distinct findings.

// classView is one row of the table.
type classView struct {
	Class string
	Cells []cellView // one for each of columnsOf
}

type cellView struct {
	Text string
	Tone string // the status whose colour the cell has
}

// columnsOf returns the headings of the table's columns.
func columnsOf(verdict Verdict) []string {
	columns := []string{"no loss", "no repeat", "recovery"}
	if hasInvariant(verdict) {
		columns = append(columns, "invariant")
	}
	return columns
}

// footnotesOf returns the sentences that explain the table.
func footnotesOf(verdict Verdict) []string {
	all := []string{explainUntestedRepeats(verdict), explainMaskedInvariant(verdict)}
	return slices.DeleteFunc(all, func(text string) bool { return text == "" })
}

func viewClasses(verdict Verdict) (rows []classView) {
	for _, c := range verdict.Classes {
		loss := viewCell(c.NoLoss)
		if c.SetAside > 0 {
			loss.Text += ", " + format.Number(c.SetAside) + " set aside"
		}
		cells := []cellView{loss, viewCell(c.NoRepeat), viewCell(c.Recovery)}
		if c.Invariant != nil {
			cells = append(cells, viewCell(*c.Invariant))
		}
		rows = append(rows, classView{Class: c.Class, Cells: cells})
	}
	return rows
}

func viewCell(c check.Cell) cellView {
	faults := fmt.Sprintf(" (%d)", c.Faults)
	tried := fmt.Sprintf(" (%d tried)", c.Faults)
	if c.LeftOut > 0 {
		faults = fmt.Sprintf(" (%d of %s)", c.Faults, format.Counted(int64(c.Faults+c.LeftOut), "fault"))
		tried = fmt.Sprintf(" (%d of %d tried)", c.Faults, c.Faults+c.LeftOut)
	}
	switch c.Status {
	case check.CellHeld:
		return cellView{"held" + faults, passed}
	case check.CellViolated:
		return cellView{"VIOLATED" + tried, failed}
	case check.CellNotPromised:
		return cellView{"violated, not promised" + faults, inconclusive}
	case check.CellInconclusive:
		return cellView{"inconclusive" + faults, inconclusive}
	}
	if c.LeftOut > 0 {
		return cellView{notTested + faults, notApplicable}
	}
	return cellView{notTested, notApplicable}
}

// explainUntestedRepeats returns a sentence if some class has faults and no result for repeats, or "".
func explainUntestedRepeats(verdict Verdict) string {
	isUntested := func(c check.ClassResult) bool {
		return c.NoLoss.Faults > 0 && c.NoRepeat.Status == check.CellNotTested
	}
	if !slices.ContainsFunc(verdict.Classes, isUntested) {
		return ""
	}
	return `"No repeat" is not promised, so the run did not rule out a late or hidden repeat.`
}

const notTested = "not tested"

// IsAlike reports whether two violations of a property are one finding: they have the same cause and class of faults.
func IsAlike(a, b check.Violation) bool { return a.Code == b.Code && a.FaultClass == b.FaultClass }

// otherFindings returns a sentence for each distinct finding of an application besides the main one.
func (a *Application) otherFindings(verdict Verdict) (list []string) {
	main := verdict.Main
	for _, p := range verdict.Properties {
		if !check.IsProperty(p.Slug) {
			continue
		}
		for i, v := range p.Violations {
			isFirst := !slices.ContainsFunc(p.Violations[:i], func(o check.Violation) bool { return IsAlike(v, o) })
			if isFirst && !IsAlike(v, main) {
				v.Headline = cmp.Or(v.Headline, v.Cause, v.Detail)
				list = append(list, a.sentence(v))
			}
		}
	}
	return list
}

// promisesSetting returns the flag that adds a promise to those of a class, or removes it.
func promisesSetting(verdict Verdict, class string, promise appnote.Promise) string {
	var list []string
	for _, c := range verdict.Classes {
		if c.Class == class {
			list = slices.Clone(c.Promises)
		}
	}
	if i := slices.Index(list, string(promise)); i >= 0 {
		list = slices.Delete(list, i, i+1)
	} else {
		list = append(list, string(promise))
	}
	return fmt.Sprintf("--set 'application.promises.%s=[%s]'", class, strings.Join(withInvariantStated(verdict, list), ","))
}

// promiseAdvice returns the sentences that say how to declare that the service does not promise what it has
// violated. That is a usual choice only for a loss after a crash or a failed call.
func promiseAdvice(verdict Verdict) (list []string) {
	for _, class := range []appnote.Class{appnote.Crash, appnote.FailedCall} {
		isLoss := func(v check.Violation) bool { return v.FaultClass == string(class) && v.Code != check.CauseSetAside }
		loses := func(p Property) bool {
			return p.Slug == check.NoLostEffects && slices.ContainsFunc(p.Violations, isLoss)
		}
		if slices.ContainsFunc(verdict.Properties, loses) {
			list = append(list, fmt.Sprintf("If %s may lose work: %s", class.Noun(), promisesSetting(verdict, string(class), appnote.NoLoss)))
		}
	}
	return list
}

// toleratedWarnings returns sentences about the violations that were not promised. Repeats are usual, so
// only the headline and the table have them. a may be nil.
func (a *Application) toleratedWarnings(verdict Verdict) (list []string) {
	if a == nil {
		return nil
	}
	for _, t := range verdict.Tolerated {
		promise, v := appnote.Promise(t.Promise), t.Example
		if promise == appnote.NoRepeat {
			continue
		}
		v.Headline = cmp.Or(v.Headline, v.Cause)
		text := strings.TrimSuffix(a.sentence(v), ".") + ": " + strings.TrimRight(v.Detail, ".") + "."
		if t.Total > 1 {
			text += " There are " + format.Number(t.Total) + " such cases."
		}
		class := cmp.Or(t.Class, string(appnote.FailedCall)) // without a fault, any class's promise counts
		list = append(list, text+" To make this fail the run: "+promisesSetting(verdict, class, promise))
	}
	return list
}
