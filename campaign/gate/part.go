package gate

import (
	"slices"
	"strings"

	"pestle/campaign/result"
	"pestle/checker"
)

// part is one scenario of a campaign. Rules count its evidence, which leaves out the
// inconclusive, old and repeated runs.
type part struct {
	in *Campaign
	*result.Scenario
	evidence result.Evidence

	old, repeated  int64 // conclusive runs that are no evidence
	failedRecently bool  // one of the other runs failed

	oldInconclusive int64 // inconclusive runs that are older than the policy allows
	busy            int64 // the other inconclusive runs, if a busy machine was their reason
}

// sameAs reports whether two campaigns ran the same scenario in the same way.
func (p part) sameAs(o part) bool {
	return p.Name == o.Name && p.World == o.World && slices.Equal(p.in.Settings, o.in.Settings)
}

// label names the scenario with everything that sameAs compares.
func (p part) label() string {
	label := p.Name + " in " + p.World
	if len(p.in.Settings) > 0 {
		label += " with " + strings.Join(p.in.Settings, " --set ")
	}
	return label
}

// kind identifies violations by their fingerprint, and by the known bug that they match, if any.
type kind struct{ fingerprint, bug string }

// violation is a property and cause that some runs of a scenario showed.
type violation struct {
	kind
	property, cause string
	runs            int64
	example         result.Example
}

// violations returns the campaign's findings that occurred in the scenario.
func (p part) violations() (list []violation) {
	for _, f := range p.in.Findings {
		if i := slices.IndexFunc(f.PerWhere, func(w result.Where) bool { return w.Scenario == p.Name }); i >= 0 {
			k := kind{checker.CurrentFingerprint(f.Fingerprint), f.Bug}
			list = append(list, violation{kind: k, property: f.Property, cause: f.Cause, runs: f.PerWhere[i].Rate.K, example: p.exampleOf(f)})
		}
	}
	return list
}

// exampleOf returns a run that shows the finding, preferably in this scenario.
func (p part) exampleOf(f result.Finding) result.Example {
	if f.First.Scenario != p.Name && f.Shortest.Scenario == p.Name {
		return f.Shortest
	}
	return f.First
}

// runsWith returns the number of runs that showed a violation, given by its fingerprint or by
// the ID of a known bug.
func runsWith(parts []part, name string) (runs int64) {
	for _, s := range parts {
		runs += s.KnownBugs[name]
		var sum, most int64
		for _, v := range s.violations() {
			if checker.Covers(name, v.fingerprint) {
				sum += v.runs
				most = max(most, v.runs)
			}
		}
		runs += max(most, min(sum, s.Runs.Failed)) // one run may show the violation in several classes
	}
	return runs
}

func filter(parts []part, keep func(part) bool) []part {
	return slices.DeleteFunc(slices.Clone(parts), func(s part) bool { return !keep(s) })
}

// groupParts divides parts into groups of equivalent ones, in their order.
func groupParts(parts []part, same func(a, b part) bool) (groups [][]part) {
	for _, s := range parts {
		if i := slices.IndexFunc(groups, func(group []part) bool { return same(group[0], s) }); i >= 0 {
			groups[i] = append(groups[i], s)
		} else {
			groups = append(groups, []part{s})
		}
	}
	return groups
}

func totalRuns(parts []part) (sum result.Outcomes) {
	for _, s := range parts {
		sum.Done += s.Runs.Done
		sum.Inconclusive += s.Runs.Inconclusive
		sum.HarnessError += s.Runs.HarnessError
	}
	return sum
}

// stopped reports whether one of the campaigns had an error, has not finished or was cut off without a result.
// checkStopped, checkFinished and checkFresh report that, so other rules need not report the runs that are missing because of it.
func stopped(parts []part) bool {
	return slices.ContainsFunc(parts, func(s part) bool { return s.in.isStopped() || s.in.endedBeforeItsFirstResult() })
}
