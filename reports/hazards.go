package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/hazards"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/internal/worlds"
	"pestle/reports/page"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// Hazards holds the hazards of a run, a campaign or a gate's decision, each with the status that
// HazardFailures.Decide gave it. The pages show it with the template "hazards".
type Hazards []checker.Hazard

// with returns the hazards that have a status.
func (list Hazards) with(status checker.HazardStatus) Hazards {
	return slices.DeleteFunc(slices.Clone(list), func(h checker.Hazard) bool { return h.Status != status })
}

// Untested returns the hazards that Tested does not name.
func (list Hazards) Untested() Hazards { return list.with(checker.HazardUntested) }

// Unreached returns the hazards that the scenario aims at, but that no run has tested, if some hazard is blamed
// for a violation. A failed run can end early, so more seeds may not reach them either.
func (list Hazards) Unreached() Hazards {
	if failures := list.Failures(); len(failures.Failed)+len(failures.Suspected) == 0 {
		return nil
	}
	return slices.DeleteFunc(list.Untested(), func(h checker.Hazard) bool { return h.Needs != checker.NeedsSeeds || h.Limit != "" })
}

// AddOtherFaults adds the kinds of fault that a broker's scenario leaves out to the names of what was not tested.
// No scenario has every kind, but only "faults: hazards" records that as a gap.
func (list Hazards) AddOtherFaults(names []string) []string {
	if len(list) == 0 || slices.Contains(names, scenarios.OtherFaults) {
		return names
	}
	return append(names, scenarios.OtherFaults)
}

// Has reports whether the list has the hazard with a name.
func (list Hazards) Has(name string) bool { return slices.Contains(list.names(), name) }

// WhyUnreached returns the reason for the hazards of Unreached, or "" if there are none.
func (list Hazards) WhyUnreached() string {
	if len(list.Unreached()) == 0 {
		return ""
	}
	return "A failed run can end before it reaches every hazard. Fix the failure before you run more seeds."
}

// Failures returns the names of the failed and of the suspected hazards.
func (list Hazards) Failures() (failures HazardFailures) {
	failures.Add(HazardFailures{Failed: list.with(checker.HazardFailed).names(), Suspected: list.with(checker.HazardSuspected).names()})
	return failures
}

func (list Hazards) names() (names []string) {
	for _, h := range list {
		names = append(names, h.Name)
	}
	return names
}

// Names returns the names of the hazards as one phrase, or "".
func (list Hazards) Names() string { return strings.Join(list.names(), ", ") }

// Tested returns the names of the tested, suspected and failed hazards as one phrase, or "none".
func (list Hazards) Tested() string {
	var names []string
	for _, h := range list {
		switch {
		case h.Status == checker.HazardUntested:
		case h.Status != checker.HazardTested:
			names = append(names, h.Name+" ("+string(h.Status)+")")
		default:
			names = append(names, h.Name)
		}
	}
	return cmp.Or(strings.Join(names, ", "), "none")
}

// HazardGap returns the gap of a hazard that was not tested.
func HazardGap(h checker.Hazard) subject.Gap {
	reason := "No run showed this situation: " + hazards.Find(h.Name).Means + ". " + cmp.Or(Obstacle(h), whyUntested(h))
	return gap.New(gap.Hazard, h.Name, strings.TrimSpace(reason)).WithSwitch(waysToTest(h))
}

// Obstacle returns a sentence if something other than its faults keeps a scenario from testing a hazard, and
// otherwise "".
func Obstacle(h checker.Hazard) string {
	switch h.Needs {
	case checker.NeedsPermission:
		return "Its faults need power-loss in compose.allow."
	case checker.NeedsCommands:
		return "Its faults need commands that the scenario lacks: " + h.Keys + "."
	case checker.NeedsRoot:
		return "Its faults need root."
	case checker.NeedsFUSE:
		return "Its faults need /dev/fuse in the container engine."
	}
	return h.Limit
}

// whyUntested returns a sentence if a run has tried in vain to test a hazard, and otherwise "".
func whyUntested(h checker.Hazard) string {
	if h.Why == "" {
		return ""
	}
	return "The hazard " + h.Name + " was not tested, because " + h.Why + "."
}

// waysToTest returns the advice for an untested hazard, or "" if its limit rules a test out.
func waysToTest(h checker.Hazard) string {
	switch {
	case h.Limit != "":
		return ""
	case h.Needs == checker.NeedsSeeds:
		return "run more seeds"
	case h.Needs == checker.NeedsFUSE:
		return "use an engine that has FUSE"
	case h.Needs == checker.NeedsCommands:
		return strings.TrimSuffix("add those commands, and run with "+h.Switch, ", and run with ")
	case h.Needs == checker.NeedsRoot:
		return strings.TrimSuffix("run as root with "+h.Switch, " with ")
	case h.Needs == checker.NeedsPermission:
		return "run with " + h.Switch
	}
	return "run with " + cmp.Or(h.Switch, "--set faults=hazards") + ", or add " + hazards.Find(h.Name).Example
}

// HazardRow is one hazard on a page.
type HazardRow struct {
	hazards.Hazard
	Status  checker.HazardStatus
	Outcome Outcome // for its color and glyph; "" if it was not tested
	Result  string  // its status, and how often it was tested
	Advice  string  // why it was not tested, and how to test it
}

// Rows returns the rows of a page's table.
func (list Hazards) Rows() (rows []HazardRow) {
	unreached := list.Unreached()
	for _, h := range list {
		row := HazardRow{Hazard: hazards.Find(h.Name), Status: h.Status, Result: string(h.Status)}
		switch h.Status {
		case checker.HazardFailed:
			row.Outcome = Failed
		case checker.HazardSuspected:
			row.Outcome = Inconclusive
		case checker.HazardTested:
			row.Outcome, row.Result = Passed, "tested "+format.Counted(h.Count, "time")
		default:
			row.Result, row.Advice = "not tested", Obstacle(h)
			if ways := waysToTest(h); ways != "" && !unreached.Has(h.Name) {
				row.Advice = strings.TrimSpace(row.Advice + " To test it, " + ways + ".")
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// Glyph returns the sign of the row's outcome.
func (r HazardRow) Glyph() string { return page.Glyph(string(r.Outcome)) }

// Warnings returns a sentence if a cluster served nobody for longer than the recovery bound, in ns,
// while only a minority of it was down. The deadline for that is longer, if there is one.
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
	return append(warnings, fmt.Sprintf("No publish was acknowledged for %s while a minority of the brokers was down, which is longer than the recovery bound of %s.",
		format.Span(list[i].Unserved), format.Span(recovery)))
}

// DescribeTested counts the hazards that were tested, and the faults that took effect. faults may be nil.
func DescribeTested(list Hazards, faults *FaultSummary) string {
	var parts []string
	switch all, untested := len(list), len(list.Untested()); {
	case all > 1 && untested == 0:
		parts = append(parts, fmt.Sprintf("all %d hazards that apply", all))
	case all > 0:
		parts = append(parts, fmt.Sprintf("%d of %s", all-untested, format.Counted(int64(all), "hazard")))
	}
	if faults != nil {
		parts = append(parts, format.Counted(faults.TookEffect, "fault"))
	}
	return strings.Join(parts, ", with ")
}

const endedBeforeTheCheck = "the run failed before it could check for lost messages"

// hazards returns the verbose summary's line with the tested hazards, and its line with the others.
func (s *summary) hazards() string {
	list := s.run.hazards(s.verdict)
	if len(list) == 0 || s.outcome == HarnessError {
		return ""
	}
	if s.failedBeforeTheCheckForLoss() {
		if len(list.Untested()) == len(list) {
			return labelled("hazards", "undecided, because "+endedBeforeTheCheck)
		}
		return labelled("tested", list.Tested()+"; the other hazards are undecided, because "+endedBeforeTheCheck)
	}
	text := labelled("tested", list.Tested())
	if untested := list.Untested().Names(); untested != "" {
		text += labelled("not tested", untested)
	}
	return text
}

// hintsOfUnaskedHazards returns the hints of the hazards that a passing run only did not ask for.
func (s *summary) hintsOfUnaskedHazards() (hints []string) {
	seesEverything := worlds.IsSimulated(s.run.World) // such as the state of every replica
	if s.outcome != Passed || seesEverything {
		return nil
	}
	for _, h := range s.run.hazards(s.verdict) {
		hint, isUnasked := hazards.Find(h.Name).Hint, h.Needs == checker.NeedsEpisodes && h.Why == ""
		if hint != "" && isUnasked {
			hints = append(hints, hint)
		}
	}
	return hints
}

// failedBeforeTheCheckForLoss reports whether a failure has kept every hazard from counting as tested.
func (s *summary) failedBeforeTheCheckForLoss() bool {
	isTested := func(h checker.Hazard) bool { return h.Tested }
	isUnchecked := func(p checker.Property) bool { return p.Slug == checker.NoDataLoss && p.Status == checker.Inconclusive }
	return s.outcome == Failed && !slices.ContainsFunc(s.verdict.Hazards, isTested) && slices.ContainsFunc(s.verdict.Properties, isUnchecked)
}
