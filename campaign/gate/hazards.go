package gate

import (
	"slices"
	"strings"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/internal/form"
	"pestle/internal/format"
	"pestle/reports"
)

// This file handles the policy key targets[].hazards.

// allHazards is the value of that key which requires every hazard that applies and has no limit.
const allHazards = "all"

// wholeSweep is the value that requires every trial of a sweep. allHazards does not include it.
const wholeSweep = "whole-sweep"

func hazardsKey() form.Key {
	choices := []string{allHazards, wholeSweep}
	for _, entry := range checker.Hazards() {
		choices = append(choices, entry.Name)
	}
	return form.Key{
		Path: "targets[].hazards", Shape: form.Drawn, Choices: choices,
		About: "the hazards that the conclusive runs must have tested: a list of names, or all. all means each hazard that applies and that the campaign's world can produce, unless the vendor disclaims it even for its recommended durable setup. It includes graceful-stop and delayed-messages only if a plan has an episode for them. whole-sweep requires a sweep with a result for every trial that files.skip does not leave out; all does not include it",
	}
}

// hazardsOf adds up the hazards of some scenarios. It returns nil if none has recorded any.
func hazardsOf(of []part) (sum []checker.Hazard) {
	for _, s := range of {
		sum = checker.AddHazards(sum, s.evidence.Hazards)
	}
	return sum
}

// checkHazards requires evidence of the hazards that the policy names.
func (g *evaluator) checkHazards(t Target, of []part) {
	if len(t.Hazards) == 0 {
		return
	}
	if slices.Contains(t.Hazards, wholeSweep) {
		g.checkWholeSweep(t, of)
		t.Hazards = slices.DeleteFunc(slices.Clone(t.Hazards), func(name string) bool { return name == wholeSweep })
		g.checkHazards(t, of)
		return
	}
	item := t.Kind + " hazards"
	hazards := hazardsOf(of)
	if hazards == nil {
		g.addResult(ruleHazard, reports.Inconclusive, t.At, item, of[0].in.afresh(), "no recent conclusive run has recorded its hazards")
		return
	}
	for _, name := range t.Hazards {
		if name != allHazards && !slices.ContainsFunc(hazards, func(h checker.Hazard) bool { return h.Name == name }) {
			g.addResult(ruleEvaluated, reports.Failed, t.At, t.Kind+" hazard "+name, "remove the hazard from the policy, or run a scenario to which it applies", "the hazard did not apply in any run")
		}
	}
	var required, exempt []string
	for _, h := range hazards {
		switch {
		case !t.requires(h) && !h.Tested:
			exempt = append(exempt, h.Name)
		case !t.requires(h):
		case h.Tested:
			required = append(required, h.Name)
		default:
			g.reportUntested(t, h)
		}
	}
	if len(required) > 0 || len(hazards) == 0 {
		g.addResult(ruleHazard, reports.Passed, t.At, item, "", "%s", describeRequired(required, exempt))
	}
}

// checkWholeSweep requires a sweep, and a result for each trial of all sweeps.
func (g *evaluator) checkWholeSweep(t Target, of []part) {
	item := t.Kind + " hazard " + wholeSweep
	tried, trials := countTrials(of)
	if trials == 0 {
		g.addResult(ruleHazard, reports.Inconclusive, t.At, item, "run a scenario with faults: files", "no campaign has the trials of a sweep")
		return
	}
	g.check(tried >= trials, ruleHazard, reports.Inconclusive, t.At, item, "run the sweep without --seeds, --budget and files.only", "%s ran", result.TrialShare(tried, trials))
}

// countTrials adds up the trials of the sweeps among some scenarios; see result.FileSweep.Tried.
func countTrials(of []part) (tried, trials int64) {
	for _, s := range of {
		own, all := s.Files.Tried()
		tried, trials = tried+own, trials+all
	}
	return tried, trials
}

func (t Target) requires(h checker.Hazard) bool {
	return slices.Contains(t.Hazards, h.Name) || h.Limit == "" && slices.Contains(t.Hazards, allHazards)
}

func (g *evaluator) reportUntested(t Target, h checker.Hazard) {
	untested := reports.Hazards{h}.Gaps()[0]
	next := untested.Switch
	if next == "" {
		next = "run a campaign in a world or with settings that allow the test, or remove the hazard from the policy"
	}
	g.addResult(ruleHazard, reports.Inconclusive, t.At, t.Kind+" hazard "+h.Name, next, "%s", untested.Sentence())
}

func describeRequired(required, exempt []string) string {
	if len(required) == 0 {
		return "no hazard applies, because the scenarios test an application"
	}
	text := format.Counted(int64(len(required)), "required hazard") + " tested"
	if len(exempt) > 0 {
		text += "; not required: " + strings.Join(exempt, ", ")
	}
	return text
}

// TargetHazards holds the hazards of all counted runs against one kind of system.
type TargetHazards struct {
	Kind    string          `json:"kind"`    // as in the policy's target
	Hazards reports.Hazards `json:"hazards"` // those that apply

	reports.HazardFailures
}

// Results returns the hazards, with those under which a broker failed.
func (t TargetHazards) Results() reports.HazardResults {
	return reports.HazardResults{Hazards: t.Hazards, Failures: t.HazardFailures}
}

// listHazards returns an entry for each kind of system that hazards apply to.
func (g *evaluator) listHazards() (list []TargetHazards) {
	for _, same := range groupParts(g.counted, func(a, b part) bool { return a.Target == b.Target }) {
		if hazards := hazardsOf(same); len(hazards) > 0 {
			t := TargetHazards{Kind: same[0].Target, Hazards: hazards}
			for _, s := range same {
				t.Add(s.HazardFailures)
			}
			list = append(list, t)
		}
	}
	return list
}

// qualify returns the name of a hazard or a list of names, with its system if the decision has several.
func (d Decision) qualify(kind, names string) string {
	if len(d.Hazards) == 1 {
		return names
	}
	return kind + " " + names
}

// testedHazards returns the tested hazards of all systems as one phrase, or "" if no hazard applies.
func (d Decision) testedHazards() string {
	var phrases []string
	for _, t := range d.Hazards {
		phrases = append(phrases, d.qualify(t.Kind, t.Results().Tested()))
	}
	return strings.Join(phrases, "; ")
}
