package report

import (
	"cmp"
	_ "embed" // the templates
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/format"
	"pestle/services/check"
)

// This file shows an application's steps with the faults at them, and its last log lines.

// Page is the data of the Templates: an Application together with its verdict.
type Page struct {
	Hints []string // follow the further findings; the caller sets them

	Columns  []string // the promises that head the table
	Classes  []classView
	Findings []string // the distinct findings besides the main one
	Footnote string   // explains the table
	Failing  []string // sentences about the inputs that kept failing
	Steps    []stepView
	Others   []trialView // the trials that were not aimed at a step
	Logs     []Instance
}

type stepView struct {
	Step
	Trials []trialView
	Failed bool
}

type trialView struct {
	Label  string
	After  bool   // the fault came after its step, not before
	Status string // inconclusive if the fault did not take effect, or did harm that the promises allow
	Result string // what follows the label, or "" for a pass
}

// Text returns the label, with the result unless that is a pass.
func (t trialView) Text() string {
	return strings.TrimSpace(t.Label + " " + t.Result)
}

// Templates defines the HTML templates service-classes, service-steps and service-logs, whose data is a *Page.
// They use the functions clip, link and glyph.
//
//go:embed page.html.tmpl
var Templates string

// Page returns nil without a service of the user's.
func (r Run) Page() *Page {
	a, verdict := r.Application, r.Verdict
	if a == nil {
		return nil
	}
	v := &Page{Logs: slices.DeleteFunc(slices.Clone(a.Instances), func(in Instance) bool { return in.Log == nil })}
	for _, s := range a.Steps {
		v.Steps = append(v.Steps, stepView{Step: s})
	}
	v.Classes = viewClasses(verdict)
	v.Columns = columnsOf(verdict)
	v.Footnote = strings.Join(footnotesOf(verdict), " ")
	v.Findings = a.otherFindings(verdict)
	for _, f := range a.FailingInputs {
		v.Failing = append(v.Failing, f.sentence())
	}
	for _, t := range a.Trials {
		shown := viewTrial(t, verdict)
		if t.Step < 1 || t.Step > len(v.Steps) {
			v.Others = append(v.Others, shown)
			continue
		}
		action, _, _ := strings.Cut(t.Name, "/")
		shown.Label = labelOf(action)
		shown.After = action == history.AtStepKillAfter
		s := &v.Steps[t.Step-1]
		s.Failed = s.Failed || shown.Result == failsHere
		if !slices.Contains(s.Trials, shown) {
			s.Trials = append(s.Trials, shown)
		}
	}
	return v
}

// failsHere is the result of a trial whose own input, or whose check, shows a violation.
const failsHere = "FAILS"

// viewTrial returns a trial with its result. Another input that a fault at a step has hit was not at
// that step, so its violation says nothing about the step.
func viewTrial(t Trial, verdict Verdict) trialView {
	inputs := failedTrials(verdict)[t.Name]
	allowed := slices.IndexFunc(verdict.Tolerated, func(x check.Tolerated) bool { return slices.Contains(x.Trials, t.Name) })
	isUndecided := slices.ContainsFunc(verdict.Undecided, func(u check.Undecided) bool { return u.Trial == t.Name })
	elsewhere := t.Step > 0 && t.Input != "" && !slices.Contains(inputs, t.Input) && !slices.Contains(inputs, "")
	switch {
	case !t.TookEffect:
		return trialView{Label: t.What, Status: inconclusive, Result: "(not reached)"}
	case inputs == nil && t.Unfinished:
		return trialView{Label: t.What, Status: inconclusive, Result: "(not finished)"}
	case inputs == nil && isUndecided:
		return trialView{Label: t.What, Status: inconclusive, Result: "(undecided)"}
	case inputs == nil && allowed >= 0 && verdict.Tolerated[allowed].Promise == string(appnote.NoRepeat):
		return trialView{Label: t.What, Status: passed, Result: "(allowed repeat)"}
	case inputs == nil && allowed >= 0:
		harm := map[appnote.Promise]string{appnote.NoLoss: "loss", appnote.Recovery: "stall", appnote.NoDeadLetter: "dead letter", appnote.Invariant: "broken invariant"}
		return trialView{Label: t.What, Status: inconclusive, Result: "(allowed " + harm[appnote.Promise(verdict.Tolerated[allowed].Promise)] + ")"}
	case inputs == nil:
		return trialView{Label: t.What, Status: passed}
	case elsewhere:
		return trialView{Label: t.What, Status: failed, Result: "(fails for another input)"}
	}
	return trialView{Label: t.What, Status: failed, Result: failsHere}
}

// labelOf returns the short name of a fault at a step.
func labelOf(action string) string {
	return cmp.Or(map[string]string{
		history.AtStepKill: "kill before", history.AtStepKillAfter: "kill after", history.AtStepKillProcess: "kill of the child", history.AtStepHoldKill: "hold and kill",
		history.AtStepUnavailable: "503", history.AtStepTooManyRequests: "429", history.AtStepFullDisk: "full disk", history.AtStepKillError: "kill on the error path",
		appnote.QuietKill: "kill on a quiet queue", appnote.BacklogKill: "kill in a backlog", appnote.BacklogError: "error in a backlog",
		appnote.Poison: "repeated failure", appnote.CopyRace: "race with a copy", appnote.KeyRace: "race on a key",
	}[action], strings.ReplaceAll(action, "-", " "))
}

// failedTrials returns, by trial, the inputs of its violations. A failure to recover has the input "".
func failedTrials(verdict Verdict) map[string][]string {
	failed := map[string][]string{}
	for _, p := range verdict.Properties {
		for _, v := range p.Violations {
			if p.Slug == check.ApplicationProgress {
				v.ID = ""
			}
			failed[v.Trial] = append(failed[v.Trial], v.ID)
		}
	}
	return failed
}

// struck returns the number of standard faults that took effect. a may be nil.
func (a *Application) struck() (count int64) {
	if a == nil {
		return 0
	}
	for _, t := range a.Trials {
		if t.TookEffect {
			count++
		}
	}
	return count
}

// trialCount returns the summary's line about the standard faults, or "" if none has begun. a may be nil.
func (a *Application) trialCount(interrupted bool) string {
	if a == nil || len(a.Trials) == 0 {
		return ""
	}
	line := fmt.Sprintf("%s of %s took effect", format.Number(a.struck()), format.Counted(int64(len(a.Trials)), "standard fault"))
	if interrupted && a.left > 0 {
		line += fmt.Sprintf("; the run was interrupted with %s more to come", format.Number(int64(a.left)))
	}
	if a.OverBudget > 0 {
		line += fmt.Sprintf("; the budget left %s more to other seeds", format.Number(int64(a.OverBudget)))
	}
	return line
}

// gap returns a clause that says what the faults at steps left out, or "". a may be nil.
func (a *Application) gap() string {
	if a == nil || !a.learned {
		return ""
	}
	reached := map[int]bool{} // has the steps that a fault was aimed at
	for _, t := range a.Trials {
		reached[t.Step] = reached[t.Step] || t.TookEffect
	}
	maps.DeleteFunc(reached, func(step int, hit bool) bool { return step == 0 || hit })
	switch {
	case a.Untraced != "":
		return "only timed faults were used, because the application could not be traced: " + a.Untraced
	case len(a.Steps) == 0:
		return "only timed faults were used, because no step of the application was found"
	case len(reached) > 0:
		return fmt.Sprintf("no fault reached %d of the application's %d steps", len(reached), len(a.Steps))
	}
	for _, name := range a.programs {
		if !slices.ContainsFunc(a.Steps, func(s Step) bool { return s.Process == name }) {
			return "only timed faults were used on " + cmp.Or(name, "application.command") + ", of which no step was found"
		}
	}
	return ""
}

// mentionedTCPLimit is the time from which the summary warns that only TCP ends a silence.
const mentionedTCPLimit = 6 * minute

// warnings returns sentences about what the run did not test. a may be nil.
func (a *Application) warnings() (list []string) {
	if a == nil {
		return nil
	}
	list = slices.Clone(a.caveats)
	if !a.Standard {
		list = append(list, "Only timed faults were used, which rarely hit the gap between two writes. Use faults: standard for a fault at each step.")
	}
	if a.OverBudget > 0 {
		list = append(list, a.budgetWarning())
	}
	if text := a.unskipped(); text != "" {
		list = append(list, text)
	}
	if a.senderHung {
		list = append(list, "application.send.command stopped answering and was restarted, which is no violation. If it is your production code, give its calls a timeout.")
	}
	if len(a.hangs) > 0 {
		what, _, _ := strings.Cut(a.Trials[a.silence].What, " (ended early")
		list = append(list, "After "+what+", the application waited until Pestle ended the silence in TCP's place. TCP would take "+roughly(a.tcpLimit)+
			". Give the call a timeout, or shorten the socket's keepalive. To make this fail the run: --set standard.recover_within=5m")
	}
	list = append(list, a.describeFailingInputs(true)...)
	if a.missedJoin() {
		list = append(list, "A further instance could not start beside the others, so its arrival was not tested. If the service cannot run twice, set standard.skip: [joins].")
	}
	for _, in := range a.Instances {
		if in.Unchecked {
			list = append(list, in.Name+" does not work while the other instances are stopped, even after a restart, so its recovery was not checked.")
		}
	}
	return list
}

// largerBudget is the switch that gives a run time for all standard faults.
const largerBudget = "--set standard.budget=2h"

// overBudget returns the sentence about the faults that do not fit into the budget.
func (a *Application) overBudget() string {
	return "The budget leaves " + format.Counted(int64(a.OverBudget), "fault") + " to other seeds."
}

func (a *Application) budgetWarning() string {
	return a.overBudget() + " Consecutive seeds take turns. To inject all in one run: " + largerBudget
}

// missedJoin reports whether a spare instance could not start.
func (a *Application) missedJoin() bool {
	return slices.ContainsFunc(a.Trials, func(t Trial) bool {
		return !t.TookEffect && strings.HasPrefix(t.Name, "deploy/") && strings.HasSuffix(t.Name, "/join")
	})
}
