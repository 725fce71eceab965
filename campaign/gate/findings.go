package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/faults"
	"pestle/internal/format"
	"pestle/internal/rate"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/systems/known"
)

// goneBelow is the probability, in parts per million, that a finding still exists, at or
// below which the finding counts as fixed.
const goneBelow = 50_000

// unstatedOneIn is how rare a finding is taken to be, as one in this many runs, before it counts as
// fixed although its exception states no rate.
const unstatedOneIn = 100

// checkFindings fails the gate for each violation that has no exception. An exception covers
// one fingerprint or one known bug: another violation in the same runs may be another bug.
func (g *evaluator) checkFindings() {
	for _, s := range g.counted {
		for _, v := range s.violations() {
			if g.allows(s.Name, v.kind) {
				continue
			}
			r := Result{
				Rule: ruleFinding, Status: reports.Failed, Subject: v.title(s.Name, v.property), File: s.File, Bug: v.bug, Property: v.property,
				Text: fmt.Sprintf("%s, in %d of %s", v.cause, v.runs, format.Counted(s.Runs.Done-s.Runs.HarnessError, "run")),
			}
			s.in.pointTo(&r, v.kind, v.example)
			isExplained := r.Explanation != nil && len(r.Explanation.Hints) > 0
			isOwnService := s.FaultsByRole[result.FaultOnRole(string(faults.Kill), string(faults.Application))] > 0
			if v.bug != "" {
				r.Text += "; known bug " + known.Describe(v.bug).String()
			} else if known.Covers(s.Target) && !isOwnService && !isExplained && s.RecordsSubject() {
				r.Text += "; matches no known bug"
			}
			r.Waiver = g.waiver(s.Name, v.kind)
			g.results = append(g.results, r)
		}
		g.checkUncounted(s)
	}
}

// openViolations returns the violations of some scenarios that no exception allows.
func (g *evaluator) openViolations(of []part) (list []violation) {
	for _, s := range of {
		list = append(list, slices.DeleteFunc(s.violations(), func(v violation) bool { return g.allows(s.Name, v.kind) })...)
	}
	return list
}

// uncountedFailures returns the failed runs in the campaign's directory that its totals lack.
func (c *Campaign) uncountedFailures() []result.Record {
	list := slices.Clone(c.unrecorded)
	for _, r := range c.records {
		if r.Outcome == reports.Failed && (r.Seed < c.From || r.Seed-c.From >= c.Seeds) {
			list = append(list, r)
		}
	}
	return list
}

// checkUncounted reports the violations of runs that an earlier command with other seeds left in the
// campaign's directory, or that an earlier release cut off. They are of the same subject, so running
// other seeds must not clear them.
func (g *evaluator) checkUncounted(s part) {
	reported := map[kind]bool{}
	for _, v := range s.violations() {
		reported[v.kind] = true
	}
	for _, r := range s.in.uncountedFailures() {
		for _, v := range r.Violations {
			k := kindOf(v)
			if r.Scenario != s.Name || reported[k] {
				continue
			}
			reported[k] = true
			g.results = append(g.results, g.resultOfUncounted(s, r, v))
		}
	}
}

func (g *evaluator) resultOfUncounted(s part, run result.Record, v result.Violation) Result {
	k, which := kindOf(v), "an earlier command ran"
	if s.includes(run) {
		which = "was cut off"
	}
	r := Result{
		Rule: ruleFinding, Status: reports.Passed, Subject: k.title(s.Name, v.Property), File: s.File, Bug: v.Bug, Property: v.Property, Waived: g.allows(s.Name, k),
		Text: fmt.Sprintf("%s, in seed %d, which %s in %s", v.Identified().Cause, run.Seed, which, s.in.Dir),
	}
	if !r.Waived {
		r.Status = reports.Failed
		r.Waiver = g.waiver(s.Name, k)
		s.in.pointTo(&r, k, result.Example{Scenario: s.Name, Explanation: v.Explanation, Detail: v.Detail, Dir: run.Dir, Command: result.RunCommand(s.File, s.World, run.Seed, s.in.Settings)})
	}
	return r
}

func kindOf(v result.Violation) kind {
	return kind{v.Fingerprint(), v.Bug}
}

// isNamed reports whether a name covers the fingerprint, or is the known bug.
func (k kind) isNamed(name string) bool { return checker.Covers(name, k.fingerprint) || name == k.bug }

// title returns the Result.Subject of a violation.
func (k kind) title(scenario, property string) string {
	return strings.TrimSpace(fmt.Sprintln(scenario, property, k.fingerprint, k.bug))
}

// allows reports whether the policy has an exception for a violation in a scenario. The
// exception may use the fingerprint that any release of Pestle gave the violation.
func (g *evaluator) allows(scenario string, k kind) bool {
	return slices.ContainsFunc(g.Allowed, func(e Exception) bool {
		return e.Scenario == scenario && k.isNamed(e.name())
	})
}

// rateOf returns how often a violation occurred in the conclusive runs. It includes the shards
// and seed ranges without the violation, but not the worlds and settings without it.
func rateOf(parts []part, fingerprint string) rate.Rate {
	affected := filter(parts, func(s part) bool { return runsWith([]part{s}, fingerprint) > 0 })
	runs := totalRuns(filter(parts, func(s part) bool { return slices.ContainsFunc(affected, s.sameAs) })).Conclusive()
	seen := max(0, runsWith(affected, fingerprint))
	return rate.Of(seen, max(seen, runs))
}

// cleanRuns returns the number of conclusive runs in which the property of a fingerprint held.
func cleanRuns(parts []part, fingerprint string) (clean int64) {
	cause, listed := checker.CauseByFingerprint(fingerprint)
	if !listed {
		clean, _ = countRuns(parts)
		return clean
	}
	for _, s := range parts {
		clean += max(0, s.evidence.Checked[cause.Property]-s.Property(cause.Property).Failed)
	}
	return clean
}

// checkExceptions checks that each exception is still needed, has not expired, and is
// within its allowed rate.
func (g *evaluator) checkExceptions() {
	for _, e := range g.Allowed {
		of := filter(g.counted, func(s part) bool { return s.Name == e.Scenario })
		runs := totalRuns(of)
		seen, clean := rateOf(of, e.name()), cleanRuns(filter(of, e.canOccurIn), e.Finding)
		subject, remove := e.Scenario+" "+cmp.Or(e.Bug, e.Finding), "delete "+e.Lines+" of "+g.File
		where := fmt.Sprintf("seen in %d of %s", seen.K, format.Counted(seen.N, "run"))
		if seen.K == 0 {
			where = "not seen in " + format.Counted(clean, "run")
		}
		switch {
		case runs.Done == runs.HarnessError && stopped(of):
		case runs.Done == runs.HarnessError:
			g.addResult(ruleEvaluated, reports.Failed, e.At, "exception "+subject, "run the scenario, or "+remove, "the exception's scenario was not run")
		case seen.K == 0 && rate.Still(1, e.rarest(), clean) <= goneBelow && !slices.ContainsFunc(of, e.coversUncounted):
			g.addResult(ruleUnneeded, reports.Failed, e.At, subject, remove, "%s, so the finding is considered fixed and the exception is no longer needed", where)
		case !e.Until.IsZero() && g.day.After(e.Until):
			g.addResult(ruleExpired, reports.Failed, e.At, subject, "fix the bug, or agree on a new end date with "+e.Owner,
				"%s; the exception expired on %s (%s)", where, e.Until.Format(time.DateOnly), e.Reason)
		case seen.Low > rate.Million/e.OneIn:
			g.addResult(ruleOutgrown, reports.Failed, e.At, subject, "check whether a second bug has the same symptom; if not, lower the exception's one_in value",
				"%s, but the exception allows only one in %s", where, format.Number(e.OneIn))
		case seen.K > 0:
			g.addResult(ruleException, reports.Passed, e.At, subject, "", "%s; allowed by an exception (owner %s): %s; %s", where, e.Owner, e.Reason, e.terms())
			g.results[len(g.results)-1].Waived, g.results[len(g.results)-1].Bug = true, e.Bug
		default:
			g.addResult(ruleException, reports.Passed, e.At, subject, "", "%s; the finding counts as fixed after %s", where,
				format.Counted(rate.Clean(1, e.rarest(), goneBelow), "clean run"))
		}
	}
}

// rarest returns in how many runs the finding may occur only once.
func (e Exception) rarest() int64 {
	if e.rateUnstated {
		return unstatedOneIn
	}
	return e.OneIn
}

// canOccurIn reports whether a scenario has the trigger of the exception's known bug, if any.
func (e Exception) canOccurIn(s part) bool {
	avoids := slices.ContainsFunc(s.in.Settings, func(setting string) bool { return strings.HasPrefix(setting, "avoid=") })
	omits := slices.ContainsFunc(s.tested().Gaps, func(g subject.Gap) bool { return g.Name == e.Bug })
	return e.Bug == "" || !avoids && !omits
}

// coversUncounted reports whether the finding occurred in a run that the scenario's totals lack.
func (e Exception) coversUncounted(s part) bool {
	return slices.ContainsFunc(s.in.uncountedFailures(), func(r result.Record) bool {
		return r.Scenario == s.Name && slices.ContainsFunc(r.Violations, func(v result.Violation) bool { return kindOf(v).isNamed(e.name()) })
	})
}

// name returns the known bug or the current fingerprint that the exception covers.
func (e Exception) name() string { return cmp.Or(e.Bug, checker.CurrentFingerprint(e.Finding)) }

// terms says for how long the exception holds, at which rate, and for what.
func (e Exception) terms() string {
	until, often, what := "it is fixed", "at any rate", e.Finding
	if !e.Until.IsZero() {
		until = e.Until.Format(time.DateOnly)
	}
	if e.OneIn > 1 {
		often = "in one of " + format.Counted(e.OneIn, "run")
	}
	if cause, listed := checker.CauseByFingerprint(e.Finding); listed {
		what = cause.Property + ": " + cause.Text
	} else if e.Bug != "" {
		what = "the known bug " + known.Describe(e.Bug).String()
	}
	return fmt.Sprintf("until %s and %s, it covers %s", until, often, what)
}
