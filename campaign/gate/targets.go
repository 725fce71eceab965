package gate

import (
	"fmt"
	"slices"
	"strings"

	"pestle/campaign/result"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/internal/rate"
	"pestle/reports"
)

// checkTargets checks that the conclusive runs against each system meet the policy's
// requirements.
func (g *evaluator) checkTargets() {
	for _, t := range g.Targets {
		of := filter(g.counted, func(s part) bool { return s.Target == t.Kind })
		runs := totalRuns(of)
		if runs.Conclusive()+runs.Inconclusive == 0 {
			if !stopped(of) {
				g.addResult(ruleEvaluated, reports.Failed, t.At, t.Kind, "run a campaign against this system, or remove the target from the policy", "no run against this system reached a verdict")
			}
			continue
		}
		g.checkInconclusive(t, of)
		g.checkApplicable(t, of)
		for _, c := range configurationsOf(of) {
			g.checkMinimums(t, c)
		}
		g.checkHazards(t, of)
		g.checkSweeps(t, of)
		g.checkRates(t, of)
		for _, l := range t.Limits {
			g.checkLimit(t, l, of)
		}
	}
	for _, s := range g.counted {
		if !slices.ContainsFunc(g.Targets, func(t Target) bool { return t.Kind == s.Target }) {
			g.addResult(ruleEvaluated, reports.Failed, "", s.Name, "add a target for this system to the policy, or leave the campaign out",
				"the scenario tests %q, but the policy has no target of that kind", s.Target)
		}
		g.checkHarness(s)
	}
}

// checkMinimums checks that one configuration of a system has enough runs, messages and faults.
func (g *evaluator) checkMinimums(t Target, c configuration) {
	first := len(g.results)
	counted, others := countRuns(c.parts)
	g.check(counted >= t.Seeds, ruleSeeds, reports.Inconclusive, t.At, t.Kind, moreSeeds(c.parts, t.Seeds-counted),
		"%s (minimum %s)%s", format.Counted(counted, "conclusive run"), format.Number(t.Seeds), others)
	for _, slug := range t.Properties {
		g.checkProperty(t, slug, c.parts, max(1, min(counted, t.Seeds)))
	}
	g.checkExposure(t, c.parts)
	for i := first; i < len(g.results); i++ {
		g.results[i].Subject += c.suffix
	}
}

// checkApplicable reports the required properties that apply to no run.
func (g *evaluator) checkApplicable(t Target, of []part) {
	for _, slug := range t.Properties {
		if !slices.ContainsFunc(of, func(s part) bool { return s.Property(slug).Applicable() }) {
			g.addResult(ruleEvaluated, reports.Failed, t.At, t.Kind+" "+slug, "remove the property from the policy, or run a scenario to which it applies", "the property was not applicable in any run")
		}
	}
}

// checkHarness reports the runs of a scenario that ended in a harness error.
func (g *evaluator) checkHarness(s part) {
	if s.Runs.HarnessError == 0 {
		return
	}
	why, next := firstReason(s, s.in.HarnessErrors)
	if s.repeatsOnResume(reports.HarnessError) {
		next = "fix the cause, then resume the campaign, which repeats these runs: " + s.in.Command
	}
	g.addResult(ruleHarness, reports.HarnessError, "", s.Name, next, "the harness failed in %d of %s%s", s.Runs.HarnessError, format.Counted(s.Runs.Done, "run"), why)
}

// firstReason returns the most frequent reason that was first seen in a scenario, after a
// colon, and the command that shows it. Without one, it returns the campaign's command.
func firstReason(s part, reasons []result.Reason) (why, next string) {
	for _, r := range reasons {
		if r.Scenario == s.Name {
			return ": " + r.Example, r.Command
		}
	}
	return "", s.in.Command
}

// checkInconclusive limits the share of inconclusive runs. Each scenario is checked on its
// own, so that a large one cannot hide a small one, and its shards are checked together.
func (g *evaluator) checkInconclusive(t Target, of []part) {
	limit := t.MaxInconclusive * (rate.Million / permille)
	for _, same := range groupParts(of, part.sameAs) {
		s, runs := same[0], totalRuns(same)
		judged := runs.Conclusive()
		for _, o := range same { // old runs say nothing about the share of the recent ones
			judged, runs.Inconclusive = judged-o.old, runs.Inconclusive-o.oldInconclusive
		}
		if judged += runs.Inconclusive; runs.Inconclusive <= 0 {
			continue
		}
		example := filter(same, func(o part) bool { return o.Runs.Inconclusive > 0 })[0]
		why, next := firstReason(example, example.in.Inconclusive)
		if example.repeatsOnResume(reports.Inconclusive) {
			next = "the machine lacked CPU time; when it has more, resume the campaign, which repeats these runs: " + example.in.Command
		}
		counted := runs.Inconclusive
		if busy := countBusy(same); busy > 0 && slices.Contains(t.Accept, gap.BusyMachine) {
			counted -= busy
			why = "; not counted: " + format.Counted(busy, "run") + " on a busy machine" + why
		}
		g.check(counted*permille <= t.MaxInconclusive*judged, ruleInconclusive, reports.Inconclusive, t.At, s.label(), next,
			"inconclusive in %s of %s (limit %s)%s", format.Number(counted), format.Counted(judged, "run"), format.Share(limit), why)
	}
}

func countBusy(parts []part) (runs int64) {
	for _, s := range parts {
		runs += s.busy
	}
	return runs
}

// checkProperty requires a minimum number of conclusive runs that checked a property.
// It fails if the property has a violation that no exception allows.
func (g *evaluator) checkProperty(t Target, slug string, of []part, wanted int64) {
	subject := t.Kind + " " + slug
	var checked, failed, applicable int64
	why := ""
	for _, s := range of {
		p := s.Property(slug)
		checked += s.evidence.Checked[slug]
		failed += p.Failed
		applicable += p.Passed + p.Failed + p.Inconclusive
		for _, r := range s.in.Inconclusive {
			if why == "" && strings.HasPrefix(r.Reason, slug+": ") {
				why = "; " + strings.TrimPrefix(r.Example, slug+": ")
			}
		}
	}
	if applicable == 0 { // it is a property of another configuration, or checkApplicable reports it
		return
	}
	text := fmt.Sprintf("checked in %s (minimum %s)", format.Counted(checked, "run"), format.Number(wanted))
	if slices.ContainsFunc(g.openViolations(of), func(v violation) bool { return v.property == slug }) {
		g.addResult(ruleProperty, reports.Failed, t.At, subject, "", "violated in %s; see the findings", format.Counted(failed, "run"))
		return
	}
	if failed > 0 {
		text += fmt.Sprintf("; violated in %s, which the policy allows", format.Counted(failed, "run"))
	}
	if _, others := countRuns(of); checked < wanted && applicable > checked && others == "" {
		text += fmt.Sprintf("; inconclusive in %s%s", format.Counted(applicable-checked, "run"), why)
	}
	next := "run more seeds, or a scenario that exercises the property"
	if len(g.openViolations(of)) > 0 {
		next = "fix the findings, because a failed run can end before it checks this property"
	}
	g.check(checked >= wanted, ruleProperty, reports.Inconclusive, t.At, subject, next, "%s", text)
}

func (g *evaluator) checkExposure(t Target, of []part) {
	acks, effective := int64(0), map[string]int64{}
	for _, s := range of {
		acks += s.evidence.Acks
		for name, times := range s.evidence.FaultsByRole {
			effective[name] += times
		}
		for _, f := range s.evidence.Faults {
			effective[f.Kind] += f.Effective
		}
	}
	where := ""
	if totalRuns(of).Inconclusive > 0 {
		where = " in conclusive runs"
	}
	if t.Acks > 0 && (acks >= t.Acks || !g.unrecorded(ruleExposure, result.MeasureAcks, t, of)) {
		g.check(acks >= t.Acks, ruleExposure, reports.Inconclusive, t.At, t.Kind+" acks", moreSeeds(of, (t.Acks-acks)*totalRuns(of).Conclusive()/max(acks, 1)+1),
			"%s acknowledged%s (minimum %s)", format.Counted(acks, "message"), where, format.Number(t.Acks))
	}
	for _, f := range t.Faults {
		name := f.Kind
		if f.Role != "" {
			if name = result.FaultOnRole(f.Kind, f.Role); effective[name] < f.Times && g.unrecorded(ruleExposure, result.MeasureRoles, t, of) {
				continue
			}
		}
		g.check(effective[name] >= f.Times, ruleExposure, reports.Inconclusive, t.At, t.Kind+" "+name, howToInject(f.Kind, of),
			"took effect %s%s (minimum %s)", format.Counted(effective[name], "time"), where, format.Number(f.Times))
	}
}

// howToInject returns the advice for a kind of fault that took effect too rarely.
func howToInject(kind string, of []part) string {
	for _, s := range of {
		for _, gap := range s.tested().Gaps {
			if gap.Name == kind && gap.Switch != "" {
				return gap.Switch
			}
		}
	}
	return "run more seeds, or a scenario with this fault"
}
