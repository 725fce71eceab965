package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/internal/format"
	"pestle/services/check"
)

// This file writes a service's sections of the summary for a terminal.

// Layout says how a summary is formatted.
type Layout struct {
	Paint func(status, text string) string             // gives a text the colour of a status
	Wrap  func(text string, column, indent int) string // wraps a text that starts at a column

	IsBrief bool // show only the steps around a failure, and only the first log
}

// Sections are a service's parts of a summary. Each text is "" or ends with a newline.
type Sections struct {
	Table, FailingInputs, Steps, Logs string
	Untested                          []string // the classes of faults that have no result in the table
}

// Terminal returns the sections, which are empty without a service of the user's.
func (r Run) Terminal(layout Layout) Sections {
	if r.Application == nil {
		return Sections{}
	}
	s := terminal{layout, r, r.Page()}
	return Sections{s.classTable(), s.failingInputs(), s.steps(), s.logs(), untestedClasses(viewClasses(r.Verdict))}
}

type terminal struct {
	Layout
	run  Run
	page *Page
}

// classTable returns the table for a terminal.
func (s terminal) classTable() (text string) {
	rows := viewClasses(s.run.Verdict)
	if rows == nil {
		return ""
	}
	heading := classView{Class: "class (faults)"}
	for _, column := range columnsOf(s.run.Verdict) {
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
			line += "  " + s.Paint(c.Tone, c.Text) + strings.Repeat(" ", widths[i]-len(c.Text))
		}
		text += strings.TrimRight(line, " ") + "\n"
	}
	for _, footnote := range footnotesOf(s.run.Verdict) {
		text += "  " + footnote + "\n"
	}
	return text
}

func untestedClasses(rows []classView) (classes []string) {
	for _, row := range rows {
		if !slices.ContainsFunc(row.Cells, func(c cellView) bool { return c.Text != notTested }) {
			classes = append(classes, row.Class)
		}
	}
	return classes
}

// failingInputs returns the lines about the inputs that kept failing. The warnings have the others.
func (s terminal) failingInputs() (text string) {
	for _, sentence := range s.run.Application.describeFailingInputs(false) {
		text += "  " + s.Wrap(format.Printable(sentence), 2, 2) + "\n"
	}
	return text
}

// steps returns the steps of an input, and the faults at each.
func (s terminal) steps() string {
	v := s.page
	if len(v.Steps) == 0 {
		return ""
	}
	text := "Steps of one input, and the faults at each:\n"
	steps := v.Steps
	if s.IsBrief {
		steps = aroundFailure(v.Steps, s.mainStep())
	}
	if len(steps) == 0 {
		return ""
	}
	if len(steps) < len(v.Steps) {
		text = fmt.Sprintf("Steps of one input (%d of %d), and the faults at each:\n", len(steps), len(v.Steps))
	}
	for _, step := range steps {
		tried := s.faultsAt(step)
		line := strings.TrimPrefix(step.Process+": ", ": ") + step.Name
		if step.Sample != "" {
			line += fmt.Sprintf(" (%.40s)", step.Sample)
		}
		mark := " "
		if step.Failed {
			mark = s.Paint(failed, ">")
		}
		const indent = 6
		text += fmt.Sprintf("%s %2d  %s\n", mark, step.Number, s.Wrap(format.Printable(line+": "+cmp.Or(strings.Join(tried, ", "), "none")), indent, indent))
	}
	return text
}

// mainStep returns the number of the step whose fault has caused the main violation, or 0.
func (s terminal) mainStep() int {
	main := s.run.Verdict.Main
	trials := s.run.Application.Trials
	if i := slices.IndexFunc(trials, func(t Trial) bool { return t.Name == main.Trial }); i >= 0 {
		return trials[i].Step
	}
	return 0
}

// aroundFailure returns the step with a number, or else the first one at which a fault failed, with its
// neighbours. It returns nil if no fault failed at a step.
func aroundFailure(steps []stepView, number int) []stepView {
	at := slices.IndexFunc(steps, func(s stepView) bool { return s.Failed && s.Number == number })
	if at < 0 {
		at = slices.IndexFunc(steps, func(s stepView) bool { return s.Failed })
	}
	if at < 0 {
		return nil
	}
	return steps[max(0, at-1):min(len(steps), at+2)]
}

// faultsAt describes the faults at a step. A brief summary only counts those that passed.
func (s terminal) faultsAt(step stepView) (list []string) {
	const fitsALine = 3
	passes := 0
	for _, t := range step.Trials {
		if t.Status == passed && s.IsBrief && len(step.Trials) > fitsALine {
			passes++
		} else {
			list = append(list, t.Text())
		}
	}
	if passes > 0 {
		list = append(list, fmt.Sprintf("%d passed", passes))
	}
	return list
}

// logs quotes the last log lines of an application that has violated a property.
func (s terminal) logs() (text string) {
	const mostLines = 3
	mostLogs := 4
	if s.IsBrief {
		mostLogs = 1
	}
	v := s.page
	slug := s.run.Verdict.MainProperty
	if !check.IsProperty(slug) {
		return ""
	}
	for _, in := range v.Logs[:min(len(v.Logs), mostLogs)] {
		text += "Last log lines of " + format.Printable(in.Name) + ":\n"
		for _, line := range in.Log[max(0, len(in.Log)-mostLines):] {
			text += "  " + s.Wrap(format.Printable(line), 2, 4) + "\n"
		}
	}
	return text
}
