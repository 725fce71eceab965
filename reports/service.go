package reports

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/gap"
	"pestle/services/check"
	"pestle/services/report"
)

// This file is the boundary between the reports and the test of a service.

type (
	// Application says what a run tested of the user's application.
	Application = report.Application

	// ExactRepeat says what happened when a failure that rests on a deadline was repeated with exact jumps.
	ExactRepeat = report.ExactRepeat
)

// service is all that a report asks of the test of a service. A run without one gets empty answers.
type service interface {
	State() report.State
	Remarks() report.Remarks
	Sentence(check.Violation) string
	Gaps() []gap.Gap
	Terminal(report.Layout) report.Sections
	Page() *report.Page
}

// Service returns what the report of a service may know of the run. It is for Pestle's own packages.
func (r Run) Service(v checker.Verdict) report.Run {
	s := report.Run{Application: r.Application, IsBuiltin: r.BuiltinApplication, Interrupted: r.Partial, Verdict: ServiceVerdict(v)}
	for _, e := range r.Timeline {
		s.Timeline = append(s.Timeline, report.Moment{Text: e.Text, SendUnknown: e.Code == StepSendUnknown, FaultEnded: e.Code == StepFaultEnded})
	}
	return s
}

// ServiceVerdict returns what the report of a service may know of a verdict. It is for Pestle's own packages.
func ServiceVerdict(v checker.Verdict) report.Verdict {
	slug, main, _ := Subject(v)
	known := report.Verdict{
		Table:  check.Table{Classes: v.Classes, Tolerated: v.Tolerated, Undecided: v.Undecided},
		Failed: v.Status == checker.Fail, Main: check.Violation(main), MainProperty: slug,
	}
	for _, p := range v.Properties {
		violated := report.Property{Slug: p.Slug, IsLiveness: p.Class == checker.Liveness, Total: p.Total}
		for _, each := range p.Violations {
			if each.Headline == "" && check.IsProperty(p.Slug) {
				each.Cause = describeCause(p.Slug, each)
			}
			violated.Violations = append(violated.Violations, check.Violation(each))
		}
		if p.Total > 0 || len(p.Violations) > 0 {
			known.Properties = append(known.Properties, violated)
		}
	}
	return known
}

func (r Run) service(v checker.Verdict) service { return r.Service(v) }

// serviceState answers the questions that no verdict changes.
func (r Run) serviceState() report.State { return r.service(checker.Verdict{}).State() }

// Application returns what was tested of the user's application, or nil if the plan has none.
func (t *Tally) Application() *Application { return t.service.Result() }

// serviceSections returns the service's parts of the summary.
func (s *summary) serviceSections() report.Sections {
	inColor := func(status, text string) string { return paint(Outcome(status), text, s.Color) }
	return s.service.Terminal(report.Layout{Paint: inColor, Wrap: wrapFrom, IsBrief: !s.Verbose})
}

// addServiceStep adds the step for a note about an input of the timeline. It reports false if the event is no
// note about a service.
func (t *storyBuilder) addServiceStep(e *history.Event) bool {
	line, isNote := report.LineOf(e)
	code, isShown := map[report.LineKind]StepCode{
		report.Remark: StepNote, report.Logged: StepAppLogged, report.Effect: StepEffect, report.Fault: StepFaultBegan,
	}[line.Kind]
	switch {
	case !isShown:
	case line.Kind != report.Fault:
		t.add(e.T, code, line.Lane, "", "%s", line.Text)
	case line.Trial == t.trial:
		t.steps[t.trialStep].Text = line.Text
	default:
		t.trial, t.trialStep = line.Trial, len(t.steps)
		t.add(e.T, code, line.Lane, "", "%s", line.Text)
	}
	return isNote
}

// addInstanceExits adds steps for the first instances that exited by themselves while the timeline's
// inputs were under way.
func (t *storyBuilder) addInstanceExits(events []history.Event) {
	var exits []*history.Event
	for i := range events {
		e := &events[i]
		if line, _ := report.LineOf(e); line.Kind == report.Exit && t.overlapsMessages(&effectiveFault{from: e.T, to: e.T}) {
			exits = append(exits, e)
		}
	}
	for _, e := range exits[:min(len(exits), few)] {
		line, _ := report.LineOf(e)
		t.add(e.T, StepExited, line.Lane, "", "%s", line.Text)
	}
}

// withoutLaterTrials returns the faults that began before the trial after the one with a name, which may
// be "". The later ones are not to blame, and would hide the one that is.
func withoutLaterTrials(all []effectiveFault, events []history.Event, blamed string) []effectiveFault {
	next, found := report.NextTrial(events, blamed)
	return slices.DeleteFunc(slices.Clone(all), func(f effectiveFault) bool { return found && f.from >= next })
}

// quietWaits returns the waits that a chart shortens.
func (t *Tally) quietWaits() (list []fold) {
	for _, wait := range t.service.QuietWaits() {
		list = append(list, fold{wait.From, wait.To})
	}
	return list
}

// effectCharts draws the effects of the service.
func (t *Tally) effectCharts(s scale) (list []chart) {
	for _, series := range t.service.Series() {
		counts := make([]int64, s.cells)
		for _, at := range series.Times {
			counts[s.cell(at)]++
		}
		list = append(list, s.chart("effects", strings.TrimSuffix("effects/s, "+series.Instance, ", "), counts, nil, ""))
	}
	return list
}
