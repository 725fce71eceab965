package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/appnote"
	"pestle/internal/format"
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
func columnsOf(verdict checker.Verdict) []string {
	columns := []string{"no loss", "no repeat", "recovery"}
	if hasInvariant(verdict) {
		columns = append(columns, "invariant")
	}
	return columns
}

// footnotesOf returns the sentences that explain the table.
func footnotesOf(verdict checker.Verdict) []string {
	all := []string{explainUntestedRepeats(verdict), explainMaskedInvariant(verdict)}
	return slices.DeleteFunc(all, func(text string) bool { return text == "" })
}

func viewClasses(verdict checker.Verdict) (rows []classView) {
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

func viewCell(c checker.Cell) cellView {
	faults := fmt.Sprintf(" (%d)", c.Faults)
	tried := fmt.Sprintf(" (%d tried)", c.Faults)
	if c.LeftOut > 0 {
		faults = fmt.Sprintf(" (%d of %s)", c.Faults, format.Counted(int64(c.Faults+c.LeftOut), "fault"))
		tried = fmt.Sprintf(" (%d of %d tried)", c.Faults, c.Faults+c.LeftOut)
	}
	switch c.Status {
	case checker.CellHeld:
		return cellView{"held" + faults, string(Passed)}
	case checker.CellViolated:
		return cellView{"VIOLATED" + tried, string(Failed)}
	case checker.CellNotPromised:
		return cellView{"violated, not promised" + faults, string(Inconclusive)}
	case checker.CellInconclusive:
		return cellView{"inconclusive" + faults, string(Inconclusive)}
	}
	if c.LeftOut > 0 {
		return cellView{notTested + faults, string(checker.NotApplicable)}
	}
	return cellView{notTested, string(checker.NotApplicable)}
}

// classTable returns the table for a terminal, or "" if the run has no application of the user's.
func (s *summary) classTable() (text string) {
	rows := viewClasses(s.verdict)
	if s.run.Application == nil || rows == nil {
		return ""
	}
	var untested []string
	if s.has(cutCoverage) {
		rows, untested = splitUntested(rows)
	}
	heading := classView{Class: "class (faults)"}
	for _, column := range columnsOf(s.verdict) {
		heading.Cells = append(heading.Cells, cellView{Text: column})
	}
	rows = slices.Insert(rows, 0, heading)
	widths := make([]int, len(rows[0].Cells))
	for _, row := range rows {
		for i, c := range row.Cells {
			row.Cells[i].Text = strings.Replace(c.Text, " faults)", ")", 1) // the heading has the noun, and a line is short
			widths[i] = max(widths[i], len(row.Cells[i].Text))
		}
	}
	for _, row := range rows {
		line := fmt.Sprintf("  %-*s", len(rows[0].Class), format.Printable(row.Class))
		for i, c := range row.Cells {
			line += "  " + s.paint(c.Tone, c.Text) + strings.Repeat(" ", widths[i]-len(c.Text))
		}
		text += strings.TrimRight(line, " ") + "\n"
	}
	if untested != nil {
		text += "  " + notTested + ": " + format.Printable(strings.Join(untested, ", ")) + "\n"
	}
	if s.has(cutAll) {
		return text
	}
	for _, footnote := range footnotesOf(s.verdict) {
		text += "  " + footnote + "\n"
	}
	return text
}

// explainUntestedRepeats returns a sentence if some class has faults and no result for repeats, or "".
func explainUntestedRepeats(verdict checker.Verdict) string {
	isUntested := func(c checker.ClassResult) bool {
		return c.NoLoss.Faults > 0 && c.NoRepeat.Status == checker.CellNotTested
	}
	if !slices.ContainsFunc(verdict.Classes, isUntested) {
		return ""
	}
	return `"No repeat" is not promised, so the run did not rule out a late or hidden repeat.`
}

const notTested = "not tested"

// splitUntested returns the rows that have a result, and the classes of the others.
func splitUntested(rows []classView) (tested []classView, untested []string) {
	for _, row := range rows {
		if slices.ContainsFunc(row.Cells, func(c cellView) bool { return c.Text != notTested }) {
			tested = append(tested, row)
		} else {
			untested = append(untested, row.Class)
		}
	}
	return tested, untested
}

// distinctViolations returns the first violation of each cause and class of faults.
func distinctViolations(p checker.Property) (list []checker.Violation) {
	for _, v := range p.Violations {
		alike := func(o checker.Violation) bool { return o.Code == v.Code && o.FaultClass == v.FaultClass }
		if !slices.ContainsFunc(list, alike) {
			list = append(list, v)
		}
	}
	return list
}

// otherFindings returns a sentence for each distinct finding of an application besides the main one.
func (a *Application) otherFindings(verdict checker.Verdict) (list []string) {
	_, main, _ := Subject(verdict)
	for _, p := range verdict.Properties {
		if !aboutApplication(p.Slug) {
			continue
		}
		for _, v := range distinctViolations(p) {
			if v.Code != main.Code || v.FaultClass != main.FaultClass {
				v.Headline = cmp.Or(v.Headline, describeCause(p.Slug, v))
				list = append(list, a.sentence(v))
			}
		}
	}
	return list
}

// otherFindings returns the lines that follow the outcome, aligned with its sentence.
func (s *summary) otherFindings() (text string) {
	const label = "also  "
	if s.run.Application == nil {
		return ""
	}
	for _, sentence := range s.firstOf(s.run.Application.otherFindings(s.verdict), "finding") {
		text += s.paint(string(Failed), label) + Wrap(format.Printable(sentence), len(label)) + "\n"
	}
	return text
}

// promisesSetting returns the flag that adds a promise to those of a class, or removes it.
func promisesSetting(verdict checker.Verdict, class string, promise appnote.Promise) string {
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

// promiseAdvice returns the lines that say how to declare that the service does not promise what it has
// violated. That is a usual choice only for a loss after a crash or a failed call.
func promiseAdvice(verdict checker.Verdict) (text string) {
	for _, class := range []appnote.Class{appnote.Crash, appnote.FailedCall} {
		isLoss := func(v checker.Violation) bool { return v.FaultClass == string(class) && v.Code != setAsideCode }
		loses := func(p checker.Property) bool {
			return p.Slug == checker.NoLostEffects && slices.ContainsFunc(p.Violations, isLoss)
		}
		if slices.ContainsFunc(verdict.Properties, loses) {
			text += verbatim("promise", fmt.Sprintf("If %s may lose work: %s", class.Noun(), promisesSetting(verdict, string(class), appnote.NoLoss)))
		}
	}
	return text
}

// setAsideCode is the cause of an input in a dead-letter queue or a list of failed jobs.
const setAsideCode = "input-set-aside"

// ToleratedWarnings returns sentences about the violations that were not promised. Repeats are usual, so
// only the headline and the table have them. a may be nil.
func (a *Application) ToleratedWarnings(verdict checker.Verdict) (list []string) {
	if a == nil {
		return nil
	}
	for _, t := range verdict.Tolerated {
		promise, v := appnote.Promise(t.Promise), checker.Violation(t.Example)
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
