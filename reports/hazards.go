package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/reports/subject"
)

// Hazards words the hazards of a run, a campaign or a gate's decision. The pages show it with the
// template "hazards".
type Hazards []checker.Hazard

// HazardResults is a list of hazards, with those under which a broker failed.
type HazardResults struct {
	Hazards  Hazards
	Failures HazardFailures
}

// Tested returns the names of the tested hazards as one phrase, or "none".
func (list Hazards) Tested() string { return HazardResults{Hazards: list}.Tested() }

// Tested returns the names of the hazards that were tested, or under which a broker failed, as one
// phrase, or "none".
func (r HazardResults) Tested() string {
	var names []string
	for _, h := range r.Hazards {
		switch word := r.Failures.word(h.Name); {
		case word != "":
			names = append(names, h.Name+" ("+word+")")
		case !h.Tested:
		case h.Name == checker.HazardLongOutage:
			names = append(names, h.Name+" ("+describeUnserved(h)+")")
		default:
			names = append(names, h.Name)
		}
	}
	if names == nil {
		return "none"
	}
	return strings.Join(names, ", ")
}

// Others returns the hazards that Tested does not name.
func (r HazardResults) Others() Hazards {
	return slices.DeleteFunc(slices.Clone(r.Hazards), func(h checker.Hazard) bool { return h.Tested || r.Failures.word(h.Name) != "" })
}

func describeUnserved(h checker.Hazard) string { return "no ack for " + format.Span(h.Unserved) }

// Untested returns the names of the other hazards as one phrase, or "".
func (list Hazards) Untested() string {
	var names []string
	for _, h := range list {
		if !h.Tested {
			names = append(names, h.Name)
		}
	}
	return strings.Join(names, ", ")
}

// Gaps returns a gap for each hazard that was not tested.
func (list Hazards) Gaps() (gaps []subject.Gap) {
	for _, h := range list {
		if h.Tested {
			continue
		}
		entry := checker.FindHazard(h.Name)
		reason := "No run showed this situation: " + entry.Means + ". " + cmp.Or(h.Limit, whyUntested(h))
		gaps = append(gaps, gap.New(gap.Hazard, h.Name, strings.TrimSpace(reason)).WithSwitch(waysToTest(h)))
	}
	return gaps
}

// whyUntested returns a sentence if a run has tried in vain to test a hazard, and otherwise "".
func whyUntested(h checker.Hazard) string {
	if h.Why == "" {
		return ""
	}
	return "The hazard " + h.Name + " was not tested, because " + h.Why + "."
}

// waysToTest returns the advice for a hazard, or "" if its limit rules a test out or a run has tried one.
func waysToTest(h checker.Hazard) string {
	example := checker.FindHazard(h.Name).Example
	if h.Limit != "" || h.Why != "" || example == "" {
		return ""
	}
	return "use faults: hazards, or add " + example
}

// HazardRow is one hazard on a page.
type HazardRow struct {
	checker.HazardEntry
	Tested bool
	Result string // how often it was tested, or that it was not
	Limit  string // see checker.Hazard.Limit

	Failed, Suspected bool // see HazardFailures
}

// Rows returns the rows of a page's table.
func (list Hazards) Rows() (rows []HazardRow) {
	for _, h := range list {
		row := HazardRow{HazardEntry: checker.FindHazard(h.Name), Tested: h.Tested, Result: "not tested", Limit: h.Limit}
		if h.Tested {
			row.Result = "tested " + format.Counted(h.Count, "time")
		}
		if h.Tested && h.Name == checker.HazardLongOutage {
			row.Result += ", " + describeUnserved(h)
		}
		rows = append(rows, row)
	}
	return rows
}

// Rows returns the rows of a page's table.
func (r HazardResults) Rows() []HazardRow {
	rows := r.Hazards.Rows()
	for i := range rows {
		row := &rows[i]
		row.Failed = slices.Contains(r.Failures.Failed, row.Name)
		row.Suspected = slices.Contains(r.Failures.Suspected, row.Name)
		row.Result = cmp.Or(r.Failures.word(row.Name), row.Result)
	}
	return rows
}

// Warnings returns a sentence if a cluster served nobody for longer than the recovery bound, in ns,
// while only a minority of it was down. No property demands service then, unless the system promises it.
// It also returns one for each hazard that a run has tried in vain to test.
func (list Hazards) Warnings(recovery int64) (warnings []string) {
	for _, h := range list {
		if h.Why != "" {
			warnings = append(warnings, whyUntested(h))
		}
	}
	i := slices.IndexFunc(list, func(h checker.Hazard) bool { return h.Unserved > recovery })
	if i < 0 {
		return warnings
	}
	return append(warnings, fmt.Sprintf("No publish was acknowledged for %s while a minority of the brokers was down, so there was no failover within the recovery bound of %s.",
		format.Span(list[i].Unserved), format.Span(recovery)))
}

// hazards returns the summary's line with the tested hazards, and its line with the others. A pass
// also gets the key that reads the replicas, if nothing but that key was missing.
func (s *summary) hazards() string {
	list := Hazards(s.verdict.Hazards)
	if len(list) == 0 || s.run.Outcome(s.verdict) == HarnessError {
		return ""
	}
	results := s.run.hazardResults(s.verdict)
	if s.failedBeforeTheCheckForLoss() {
		const why = "the run failed before it could check for lost messages"
		if len(results.Others()) == len(list) {
			return labelled("hazards", "undecided, because "+why)
		}
		return labelled("tested", results.Tested()+"; the other hazards are undecided, because "+why)
	}
	text := labelled("tested", results.Tested())
	if untested := results.Others().Untested(); untested != "" {
		text += labelled("not tested", untested)
	}
	unasked := func(h checker.Hazard) bool { return h == checker.Hazard{Name: checker.HazardReplicaRead} }
	if s.run.Outcome(s.verdict) == Passed && slices.ContainsFunc(list, unasked) {
		text += labelled("hint", "The run has not tested whether every replica stores the backlog. Use --set phases.read_replicas=on.")
	}
	return text
}

// failedBeforeTheCheckForLoss reports whether a failure has kept every hazard from counting as tested.
func (s *summary) failedBeforeTheCheckForLoss() bool {
	isTested := func(h checker.Hazard) bool { return h.Tested }
	isUnchecked := func(p checker.Property) bool { return p.Slug == checker.NoDataLoss && p.Status == checker.Inconclusive }
	return s.run.Outcome(s.verdict) == Failed && !slices.ContainsFunc(s.verdict.Hazards, isTested) && slices.ContainsFunc(s.verdict.Properties, isUnchecked)
}
