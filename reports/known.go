package reports

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/services/check"
	"pestle/systems/known"
)

// KnownBug says that a run's violations with one property and cause match a known bug.
type KnownBug struct {
	Property string    `json:"property"` // name of the violated property
	Code     string    `json:"code"`     // code of the violation's cause
	Bug      known.Bug `json:"bug"`
}

// KnownBugOf returns the ID of the first known bug that the violations with a cause match, or "".
func (r Run) KnownBugOf(property, code string) string {
	for _, k := range r.KnownBugs {
		if k.Property == property && k.Code == code {
			return k.Bug.ID
		}
	}
	return ""
}

// knownView divides a run's violations into known and new ones.
type knownView struct {
	Bugs []known.Bug
	New  string // a sentence about the other violations; "" if there are none, or the system has no known bugs

	Unlisted string // replaces New in a run that has a diagnosis, where it is no warning
}

func (r Run) knownView(verdict checker.Verdict) (view knownView) {
	for _, k := range r.KnownBugs {
		if !slices.Contains(view.Bugs, k.Bug) {
			view.Bugs = append(view.Bugs, k.Bug)
		}
	}
	var others []string
	for _, p := range verdict.Properties {
		if !check.IsProperty(p.Slug) && slices.ContainsFunc(p.Violations, func(v checker.Violation) bool { return r.KnownBugOf(p.Slug, v.Code) == "" }) {
			others = append(others, p.Slug)
		}
	}
	isExplained := len(r.Remedies) > 0 || r.hasLossySetting()
	if others != nil && !isExplained && (view.Bugs != nil || r.Subject != nil && known.Covers(r.Subject.System)) {
		view.New = "Violations of " + strings.Join(others, ", ") + " match no bug that Pestle recognises."
	}
	if view.New != "" && r.Diagnosis != nil { // the report has just explained the failure
		view.New, view.Unlisted = "", "The list of known bugs has no entry for these violations of "+strings.Join(others, ", ")+"."
	}
	return view
}

// addKnownBugs adds the known bugs that the violations match, and a sentence about the other violations.
func (s *summary) addKnownBugs() {
	view := s.run.knownView(s.verdict)
	for _, bug := range view.Bugs {
		s.Block(Wanted, labelled("known bug", bug.ID+": "+bug.Title)+verbatim("", bug.Link())+verbatim("", "to leave out its trigger: "+bug.Switch()))
	}
	s.Prose(Wanted, "unmatched", view.New)
	s.Prose(IfRoom, "unmatched", view.Unlisted)
}
