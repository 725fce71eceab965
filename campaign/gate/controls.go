package gate

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/internal/worlds"
	"pestle/reports"
)

// matches reports whether a campaign's scenario has the name and overrides of this control.
func (k Control) matches(s part) bool {
	return k.Scenario == s.Name && (slices.Equal(s.in.Settings, k.Settings()) || strings.Join(s.in.Settings, "\n") == k.Set)
}

func (k Control) subject() string {
	if k.Set == "" {
		return "control " + k.Scenario
	}
	return "control " + k.Scenario + " with " + k.Set
}

func (g *evaluator) checkControls() {
	for _, k := range g.Controls {
		of := filter(g.controlRuns, k.matches)
		switch runs := totalRuns(of); {
		case runs.Conclusive() > 0:
			g.checkControl(k, of)
		case runs.Inconclusive > 0:
			why, next := firstReason(of[0], of[0].in.Inconclusive)
			g.addResult(ruleControl, reports.Inconclusive, k.At, k.subject(), next, "no run of the control was conclusive%s", why)
		case runs.HarnessError > 0:
			why, next := firstReason(of[0], of[0].in.HarnessErrors)
			g.addResult(ruleEvaluated, reports.Failed, k.At, k.subject(), next, "the harness failed in every run of the control%s", why)
		case !stopped(of):
			g.addResult(ruleEvaluated, reports.Failed, k.At, k.subject(), g.controlCommand(k), "the control (an unsafe configuration that must fail) was not run")
		}
	}
}

// checkControl checks that a control failed for the right reason: with the violation that the
// policy names, and because of its unsafe configuration.
func (g *evaluator) checkControl(k Control, of []part) {
	var expected, other []violation
	caught := int64(0)
	for _, s := range of {
		caught += s.Property(k.Property).Failed
		for _, v := range s.violations() {
			if v.property == k.Property && (k.Finding == "" || checker.Covers(k.Finding, v.fingerprint)) {
				expected = append(expected, v)
			} else {
				other = append(other, v)
			}
		}
	}
	wanted, command := k.Property, of[len(of)-1].in.Command
	if k.Finding != "" {
		wanted, caught = k.Property+" "+k.Finding, runsWith(of, checker.CurrentFingerprint(k.Finding))
	}
	text := fmt.Sprintf("%s was violated in %d of %s", wanted, caught, format.Counted(totalRuns(of).Conclusive(), "run"))
	// A violation that the scenario has anyway says nothing about the unsafe configuration.
	ordinary := filter(g.counted, func(s part) bool { return s.Name == k.Scenario })
	caused := slices.IndexFunc(expected, func(v violation) bool {
		usual := rateOf(ordinary, v.fingerprint)
		return usual.K == 0 || rateOf(of, v.fingerprint).Low > usual.High
	})
	switch {
	case caused >= 0 && !slices.ContainsFunc(of, func(s part) bool { return s.Runs.Failed > 0 && s.old == 0 || s.failedRecently }):
		g.addResult(ruleControl, reports.Inconclusive, k.At, k.subject(), of[len(of)-1].in.afresh(), "%s, but only in runs older than max_age_days", text)
	case caused >= 0 && k.ranOtherFile(of, ordinary):
		g.addResult(ruleControl, reports.Inconclusive, k.At, k.subject(), of[len(of)-1].in.afresh(), "%s, but with another version of the scenario's file than its campaign", text)
	case caused >= 0 && !slices.ContainsFunc(of, hasRealFailure) && slices.ContainsFunc(g.vouchedBy(k, of), isReal):
		g.addResult(ruleControl, reports.Inconclusive, k.At, k.subject(), "run the control in the world of the campaign with real processes",
			"%s, but only in the simulator, which proves nothing about real processes", text)
	case caused >= 0:
		g.addResult(ruleControl, reports.Passed, k.At, k.subject(), "", "%s: %s (%s)", text, expected[caused].cause, expected[caused].fingerprint)
		g.warnOfOtherWorlds(k, of)
	case len(expected) > 0:
		usual := rateOf(ordinary, expected[0].fingerprint)
		g.addResult(ruleControl, reports.Inconclusive, k.At, k.subject(), "fix "+expected[0].fingerprint+" first; or run more seeds of the control without --until-finding, or choose a control that fails in another way",
			"%s, but not clearly more often than without the unsafe configuration: there, %s occurred in %d of %s", text, expected[0].fingerprint, usual.K, format.Counted(usual.N, "run"))
	case len(other) > 0:
		g.addResult(ruleControl, reports.Failed, k.At, k.subject(),
			"if the unsafe configuration causes that failure, name it in the control instead; "+
				"otherwise add a fault that makes it violate "+wanted+" to the scenario, and run the scenario and its control again",
			"%s; the control failed for another reason, %s: %s (%s)", text, other[0].property, other[0].cause, other[0].fingerprint)
	default:
		g.addResult(ruleControl, reports.Failed, k.At, k.subject(),
			"this control uses an unsafe configuration and should have failed; do not trust the other results until you know why it did not: "+command, "%s", text)
	}
}

func isReal(s part) bool         { return !worlds.IsSimulated(s.World) }
func hasRealFailure(s part) bool { return isReal(s) && s.Runs.Failed > 0 }

// vouchedBy returns the scenarios whose tests a control shows to work: those of its name, or else all of its system.
func (g *evaluator) vouchedBy(k Control, of []part) []part {
	if named := filter(g.counted, func(s part) bool { return s.Name == k.Scenario }); len(named) > 0 {
		return named
	}
	return filter(g.counted, func(s part) bool { return s.Target == of[0].Target })
}

// warnOfOtherWorlds warns of each campaign that a control vouches for, although the control has not
// failed in that campaign's world. The worlds differ in what their faults can lose.
func (g *evaluator) warnOfOtherWorlds(k Control, of []part) {
	for _, s := range g.vouchedBy(k, of) {
		if !slices.ContainsFunc(of, func(c part) bool { return c.World == s.World && c.Runs.Failed > 0 }) {
			g.warn(s.in, "Warning: the %s did not fail in the world %s, so it may prove nothing about %s.", k.subject(), s.World, s.in.Dir)
		}
	}
}

// ranOtherFile reports whether an ordinary campaign has a version of the scenario's file that no failing control
// has run. Two versions that give the same plans are one.
func (k Control) ranOtherFile(of, ordinary []part) bool {
	if strings.Contains(k.Set, "target.file=") { // the hash of a scenario includes its system file
		return false
	}
	return slices.ContainsFunc(ordinary, func(o part) bool {
		failedAlike := func(c part) bool {
			ours, theirs := c.in.drift[c.Name], o.in.drift[o.Name]
			isHarmlessEdit := (ours.edited || theirs.edited) && !ours.replanned && !theirs.replanned
			return c.Runs.Failed > 0 && (isHarmlessEdit || !differ(c.in.origin.texts[c.Name], o.in.origin.texts[o.Name]))
		}
		return !slices.ContainsFunc(of, failedAlike)
	})
}

// controlCommand returns the command that runs a control. The policy has only the
// scenario's name, so its file and --world flag come from a campaign that ran it, if any.
// The output goes next to the other campaigns, so the same glob matches it.
func (g *evaluator) controlCommand(k Control) string {
	file, world, folder, seeds := k.Scenario, "", ".", "50"
	for _, s := range slices.Concat(g.controlRuns, g.counted) {
		folder = filepath.Dir(filepath.Clean(s.in.Dir))
		if s.Name == k.Scenario && s.File != "" {
			file, world = s.File, " --world "+format.Quoted(s.World)
			if !worlds.IsSimulated(s.World) { // each run takes about a minute
				seeds = "10"
			}
		}
	}
	command := "pestle campaign " + format.QuotedPath(file) + " --seeds " + seeds + world
	for _, setting := range k.Settings() {
		command += " --set " + format.Quoted(setting)
	}
	name := "control"
	if len(g.Controls) > 1 {
		name += fmt.Sprint("-", slices.Index(g.Controls, k)+1)
	}
	return command + " --until-finding --out " + format.Quoted(filepath.Join(folder, name))
}
