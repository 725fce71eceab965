package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"pestle/campaign/rate"
	"pestle/checker"
	"pestle/internal/format"
	"pestle/reports"
	"pestle/systems/known"
)

// goneBelow is the probability, in parts per million, that a finding still exists, at or
// below which the finding counts as fixed.
const goneBelow = 50_000

// checkFindings fails the gate for each violation that has no exception. An exception covers
// one fingerprint or one known bug: another violation in the same runs may be another bug.
func (g *evaluator) checkFindings() {
	for _, s := range g.counted {
		for _, v := range s.violations() {
			// The report of a finding stands for the violations that were seen only beside it.
			beside := !slices.ContainsFunc(v.findings, func(f kind) bool { return f == v.kind || f.bug != v.bug || g.allows(s.Name, f) })
			if beside || g.allows(s.Name, v.kind) {
				continue
			}
			r := Result{
				Rule: ruleFinding, Status: reports.Failed, Subject: v.title(s.Name, v.property), Next: v.command, File: s.File, Bug: v.bug,
				Text: fmt.Sprintf("%s, in %d of %s", v.cause, v.runs, format.Counted(s.Runs.Done-s.Runs.HarnessError, "run")),
			}
			if v.bug != "" {
				r.Text += "; known bug " + known.Describe(v.bug).String()
			} else if known.Covers(s.Target) && !slices.Contains(s.Unrecorded, measureRoles) {
				r.Text += "; matches no known bug"
			}
			g.results = append(g.results, r)
		}
		g.checkEarlierSeeds(s)
	}
}

// checkEarlierSeeds reports the violations that an earlier command with other seeds left in the
// campaign's directory. They are of the same subject, so running other seeds must not clear them.
func (g *evaluator) checkEarlierSeeds(s part) {
	reported := map[kind]bool{}
	for _, v := range s.violations() {
		reported[v.kind] = true
	}
	for _, r := range s.in.records {
		if r.Scenario != s.Name || r.Outcome != reports.Failed || s.includes(r) {
			continue
		}
		for _, v := range r.Violations {
			cause := checker.IdentifyCause(v.Property, v.Code, v.Cause)
			k := kind{cause.Fingerprint, v.Bug}
			if reported[k] {
				continue
			}
			reported[k] = true
			allowed := g.allows(s.Name, k)
			g.check(allowed, ruleFinding, reports.Failed, "", k.title(s.Name, v.Property),
				"run the campaign with a --from and --seeds that include this seed; after a fix, use a new directory",
				"%s, in seed %d, which an earlier command ran in %s", cause.Text, r.Seed, s.in.Dir)
			added := &g.results[len(g.results)-1]
			added.File, added.Bug, added.Waived = s.File, v.Bug, allowed
		}
	}
}

// title returns the Result.Subject of a violation.
func (k kind) title(scenario, property string) string {
	return strings.TrimSpace(fmt.Sprintln(scenario, property, k.fingerprint, k.bug))
}

// allows reports whether the policy has an exception for a violation in a scenario. The
// exception may use the fingerprint that any release of Pestle gave the violation.
func (g *evaluator) allows(scenario string, k kind) bool {
	return slices.ContainsFunc(g.Allowed, func(e Exception) bool {
		return e.Scenario == scenario && (e.name() == k.fingerprint || e.name() == k.bug)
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
		clean += max(0, s.evidence.Checked[cause.Property]-s.property(cause.Property).Failed)
	}
	return clean
}

// checkExceptions checks that each exception is still needed, has not expired, and is
// within its allowed rate.
func (g *evaluator) checkExceptions() {
	for _, e := range g.Allowed {
		of := filter(g.counted, func(s part) bool { return s.Name == e.Scenario })
		runs := totalRuns(of)
		seen, clean := rateOf(of, e.name()), cleanRuns(of, e.Finding)
		subject, remove := e.Scenario+" "+cmp.Or(e.Bug, e.Finding), "delete "+e.Lines+" of "+g.File
		where := fmt.Sprintf("seen in %d of %s", seen.K, format.Counted(seen.N, "run"))
		if seen.K == 0 {
			where = "not seen in " + format.Counted(clean, "run")
		}
		switch {
		case runs.Done == runs.HarnessError && stopped(of):
		case runs.Done == runs.HarnessError:
			g.addResult(ruleEvaluated, reports.Failed, e.At, "exception "+subject, "run the scenario, or "+remove, "the exception's scenario was not run")
		case seen.K == 0 && rate.Still(1, e.OneIn, clean) <= goneBelow:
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
				format.Counted(rate.Clean(1, e.OneIn, goneBelow), "clean run"))
		}
	}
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
