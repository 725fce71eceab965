package report

import (
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/format"
	"pestle/services/check"
)

// This file says what qualifies an application's result, for the headline, the campaign and the gate.

// reservations returns a sentence that counts what went wrong without failing the run, or "". a may be nil.
func (a *Application) reservations(verdict Verdict) string {
	if a == nil {
		return ""
	}
	var seen []string
	if violations := countTolerated(verdict.Tolerated); violations != "" {
		seen = append(seen, violations)
	}
	if len(a.hangs) > 0 {
		seen = append(seen, format.Counted(int64(len(a.hangs)), "call")+" that would hang until TCP gives up")
	}
	if loops := a.countLoops(); loops != "" {
		seen = append(seen, loops)
	}
	if seen == nil {
		return ""
	}
	return "The run saw " + strings.Join(seen, ", and ") + "."
}

// countTolerated returns a noun phrase with the number of violations of each kind, or "".
func countTolerated(list []check.Tolerated) string {
	nouns := map[appnote.Promise]string{appnote.NoLoss: "lost input", appnote.NoRepeat: "repeat", appnote.Recovery: "stall", appnote.NoDeadLetter: "dead letter", appnote.Invariant: "broken invariant"}
	totals := map[appnote.Promise]int64{}
	for _, t := range list {
		totals[appnote.Promise(t.Promise)] += t.Total
	}
	var kinds []string
	for _, promise := range appnote.Promises() {
		if totals[promise] > 0 {
			kinds = append(kinds, format.Counted(totals[promise], nouns[promise]))
		}
	}
	if kinds == nil {
		return ""
	}
	return strings.Join(kinds, " and ") + " that no promise rules out"
}

// CampaignWarnings returns what a campaign keeps of a run's warnings. They begin with the counts of
// its headline, and lack the one about the budget, which other seeds may make up for.
func (r Run) CampaignWarnings(warnings []string) []string {
	a := r.Application
	if a == nil {
		return warnings
	}
	all := append([]string{a.reservations(r.Verdict)}, warnings...)
	return slices.DeleteFunc(all, func(text string) bool { return text == "" || text == a.budgetWarning() })
}

// Warnings returns sentences about what went wrong without failing the run, and about what the run did not test.
func (r Run) Warnings() []string {
	a := r.Application
	if a == nil {
		return nil
	}
	list := slices.Concat(a.toleratedWarnings(r.Verdict), a.warnings())
	usesBroker := slices.ContainsFunc(a.Steps, func(s Step) bool { return strings.Contains(s.Name, "the broker") })
	if a.mayLackBroker && len(a.Steps) > 0 && !usesBroker {
		list = append(list, "No step of the application uses the broker that Pestle started; target: none would leave it out.")
	}
	return list
}

// ExitWarning returns the warning about an event in which an instance has exited by itself, or "". A crash loop
// in the verdict says more, and leaves it out.
func (r Run) ExitWarning(e *history.Event) string {
	if e.Ev != history.Note || e.What != history.NoteAppExited || r.Verdict.namesCrashLoop() {
		return ""
	}
	return e.Target + " exited by itself and was restarted. An exit alone is no violation. The first one: " + e.Text
}

func (v Verdict) namesCrashLoop() bool {
	violated := func(p Property) bool { return slices.ContainsFunc(p.Violations, check.IsCrashLoop) }
	tolerated := func(t check.Tolerated) bool {
		return t.Class == string(appnote.BadInput) && check.IsCrashLoop(t.Example)
	}
	return slices.ContainsFunc(v.Properties, violated) || slices.ContainsFunc(v.Tolerated, tolerated)
}
