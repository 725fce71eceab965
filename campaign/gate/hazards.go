package gate

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/faults"
	"pestle/hazards"
	"pestle/internal/form"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/systems/known"
)

// This file handles the policy key targets[].hazards.

// allHazards is the value of that key which requires every hazard that applies and has no limit.
const allHazards = "all"

func hazardsKey() form.Key {
	choices := []string{allHazards, wholeSweep}
	for _, entry := range hazards.All() {
		choices = append(choices, entry.Name)
	}
	return form.Key{
		Path: "targets[].hazards", Shape: form.Drawn, Choices: choices, Default: allHazards,
		About: "the hazards that the conclusive runs must have tested: a list of names, or all. all leaves out only those that the world can never produce, and those that the vendor disclaims even for its recommended durable setup. whole-sweep also requires that the campaigns include a sweep",
	}
}

// hazardsOf adds up the hazards of some scenarios. It returns nil if none has recorded any. A hazard is
// tested only if it is so for each configuration. Like a violation, a failure counts even in a run that is no evidence.
func hazardsOf(of []part) reports.Hazards {
	sum := sumHazards(of)
	for i, h := range sum {
		if lacking := partsWithout(h.Name, of); h.Tested && len(lacking) > 0 {
			sum[i], _ = findHazard(sumHazards(lacking), h.Name)
		}
	}
	var failures reports.HazardFailures
	for _, s := range of {
		failures.Add(s.HazardFailures)
	}
	return failures.Decide(sum)
}

// checkHazards requires evidence of the hazards that the policy names.
func (g *evaluator) checkHazards(t Target, of []part) {
	if len(t.Hazards) == 0 {
		t.Hazards = []string{allHazards}
	}
	if slices.Contains(t.Hazards, wholeSweep) {
		g.checkWholeSweep(t, of)
		t.Hazards = slices.DeleteFunc(slices.Clone(t.Hazards), func(name string) bool { return name == wholeSweep })
	}
	if len(t.Hazards) == 0 {
		return
	}
	item := t.Kind + " hazards"
	hazards := hazardsOf(of)
	if hazards == nil && slices.Contains(t.Hazards, allHazards) {
		next := of[0].in.afresh()
		if totalRuns(of).Conclusive() == 0 { // the campaign is not too old, it has no evidence yet
			next = moreSeeds(of, 1)
		}
		g.addResult(ruleHazard, reports.Inconclusive, t.At, item, next, "no recent conclusive run has recorded its hazards")
		return
	}
	if hazards == nil {
		for _, name := range t.Hazards {
			hazards = append(hazards, checker.Hazard{Name: name})
		}
	}
	for _, name := range t.Hazards {
		if name != allHazards && !slices.ContainsFunc(hazards, func(h checker.Hazard) bool { return h.Name == name }) {
			g.addResult(ruleEvaluated, reports.Failed, t.At, t.Kind+" hazard "+name, "remove the hazard from the policy, or run a scenario to which it applies", "the hazard did not apply in any run")
		}
	}
	isViolated := len(g.openViolations(of)) > 0
	var tested, exempt []string
	var untested, unreached reports.Hazards
	for _, h := range hazards {
		switch {
		case isViolated && h.Status == checker.HazardFailed:
			g.addResult(ruleHazard, reports.Failed, t.At, t.Kind+" hazard "+h.Name, "", "failed; see the findings")
		case isViolated && h.Status == checker.HazardSuspected:
			g.addResult(ruleHazard, reports.Inconclusive, t.At, t.Kind+" hazard "+h.Name, "", "suspected; see the findings")
		case h.Tested && h.Status != checker.HazardTested && h.Status != "":
			g.addResult(ruleHazard, reports.Passed, t.At, t.Kind+" hazard "+h.Name, "", "%s; the policy allows the findings", h.Status)
		case !t.requires(h) && !h.Tested:
			exempt = append(exempt, h.Name)
		case !t.requires(h):
		case h.Tested:
			tested = append(tested, h.Name)
		case isViolated && !t.accepts(h) && hazards.Unreached().Has(h.Name):
			unreached = append(unreached, h)
		default:
			untested = append(untested, h)
		}
	}
	if len(unreached) > 0 {
		g.addResult(ruleHazard, reports.Inconclusive, t.At, t.Kind+" hazards not reached", "", "%s. %s", unreached.Names(), hazards.WhyUnreached())
	}
	g.reportUntested(t, untested, of)
	if len(tested) > 0 || len(hazards) == 0 {
		g.addResult(ruleHazard, reports.Passed, t.At, item, "", "%s", describeRequired(tested, exempt))
	}
}

func (t Target) requires(h checker.Hazard) bool {
	return slices.Contains(t.Hazards, h.Name) || h.Limit == "" && slices.Contains(t.Hazards, allHazards)
}

// gapName returns the name by which a policy accepts all hazards that lack the same as this one.
func gapName(h checker.Hazard) string {
	if h.Needs == checker.NeedsPermission || h.Needs == checker.NeedsRoot {
		return string(faults.PowerLoss)
	}
	return h.Name
}

func (t Target) accepts(h checker.Hazard) bool {
	return slices.Contains(t.Accept, h.Name) || slices.Contains(t.Accept, gapName(h))
}

// reportUntested reports the required hazards that no run has tested.
func (g *evaluator) reportUntested(t Target, untested reports.Hazards, of []part) {
	var names []string
	for _, h := range untested {
		if !t.accepts(h) && !slices.Contains(names, gapName(h)) {
			names = append(names, gapName(h))
		}
	}
	for _, h := range untested {
		r := Result{Rule: ruleHazard, Status: reports.Inconclusive, At: t.At, Subject: t.Kind + " hazard " + h.Name, Text: describeUntested(h, of)}
		if t.accepts(h) {
			r.Status, r.Waived, r.Text = reports.Passed, true, r.Text+" The policy accepts this."
		} else {
			r.Next, r.Accept = stepToTest(h, of), "accept: ["+strings.Join(names, ", ")+"]"
		}
		g.results = append(g.results, r)
	}
}

func describeUntested(h checker.Hazard, of []part) string {
	anywhere, _ := findHazard(sumHazards(of), h.Name)
	if lacking := partsWithout(h.Name, of); anywhere.Tested && len(lacking) > 0 {
		return "not tested for " + lacking[0].label() + ". The runs that tested it had another program, release, configuration or world."
	}
	if h.Status == checker.HazardSuspected {
		return "suspected in an allowed finding, which is no test. " + reports.HazardGap(h).Sentence()
	}
	return "not tested. " + reports.HazardGap(h).Sentence()
}

// stepToTest returns the command that would test a hazard, or advice if there is none.
func stepToTest(h checker.Hazard, of []part) string {
	if lacking := partsWithout(h.Name, of); len(lacking) > 0 {
		of = lacking
	}
	of = filter(of, func(s part) bool {
		return slices.ContainsFunc(s.Hazards, func(o checker.Hazard) bool { return o.Name == h.Name && o.Needs == h.Needs && o.Switch == h.Switch })
	})
	switch {
	case h.Limit != "" || len(of) == 0:
		return "run a campaign in a world or with settings that allow the test"
	case !slices.ContainsFunc(of, func(s part) bool { return s.Files == nil }): // the workload and phases of a sweep may not suit episodes
		return "run a campaign of a scenario that has faults: hazards and the same target as " + format.QuotedPath(of[0].File)
	case h.Needs == checker.NeedsFUSE:
		return reports.HazardGap(h).Switch
	case h.Needs == checker.NeedsSeeds:
		return of[len(of)-1].stepToMeetHazards(of)
	case h.Needs == checker.NeedsRoot:
		return "sudo " + of[0].variantCommand(h.Switch, "root")
	case h.Needs == checker.NeedsCommands:
		return "add " + h.Keys + " to the scenario, then run: " + of[0].variantCommand(withoutClaims(h.Switch), string(h.Needs))
	}
	return of[0].variantCommand(withoutClaims(cmp.Or(h.Switch, withEpisodes)), string(cmp.Or(h.Needs, checker.NeedsEpisodes)))
}

const withEpisodes = "--set faults=hazards"

// withoutClaims makes arguments that replace a scenario's faults also remove its claims, which count on those.
func withoutClaims(arguments string) string {
	if strings.Contains(arguments, withEpisodes) {
		return arguments + " --set 'claims=[]'"
	}
	return arguments
}

// stepToMeetHazards returns the step for a scenario with "faults: hazards" that has missed one.
func (p part) stepToMeetHazards(same []part) string {
	step := moreSeeds(same, max(result.DefaultSeeds, p.Runs.Done))
	for _, g := range p.tested().Gaps {
		if g.Cause == gap.Omitted && strings.HasPrefix(g.Switch, "--set ") || slices.Contains(known.IDs(), g.Name) {
			return step + "; if more seeds do not help, the omission " + g.Name + " has its faults"
		}
	}
	return step
}

// variantCommand returns the command that runs the scenario with further arguments, in a directory beside that
// of its campaign.
func (p part) variantCommand(arguments, suffix string) string {
	words := []string{"pestle campaign", format.QuotedPath(p.File), "--world", format.Quoted(p.World), "--seeds", strconv.Itoa(result.DefaultSeeds)}
	for _, setting := range scenarios.SealSettings(p.in.Settings) {
		key, _, _ := strings.Cut(setting, "=")
		if !strings.Contains(arguments, " "+key+"=") && !strings.Contains(arguments, " '"+key+"=") {
			words = append(words, "--set", format.Quoted(setting))
		}
	}
	if label := p.tested().Label; label != "" {
		words = append(words, "--subject", format.Quoted(label))
	}
	words = append(words, paceFlags.FindAllString(p.in.Command, -1)...)
	words = append(words, arguments, "--out", format.QuotedPath(filepath.Clean(p.in.Dir)+"-"+suffix))
	return strings.Join(slices.DeleteFunc(words, func(word string) bool { return word == "" }), " ")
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

// listHazards returns an entry for each kind of system that hazards apply to.
func (g *evaluator) listHazards() (list []TargetHazards) {
	for _, same := range groupParts(g.counted, func(a, b part) bool { return a.Target == b.Target }) {
		if hazards := hazardsOf(same); len(hazards) > 0 {
			list = append(list, TargetHazards{Kind: same[0].Target, Hazards: hazards, HazardFailures: hazards.Failures()})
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
		phrases = append(phrases, d.qualify(t.Kind, t.Hazards.Tested()))
	}
	return strings.Join(phrases, "; ")
}
