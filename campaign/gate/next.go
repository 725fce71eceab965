package gate

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/internal/format"
	"pestle/internal/rundir"
	"pestle/reports"
	"pestle/reports/page"
)

// This file says what to do about a check that did not pass.

// keptRun is a failed run whose directory the gate has.
type keptRun struct {
	diagnosis   string
	fingerprint string      // of the violation that the diagnosis is about
	run         reports.Run // has only the explanations
}

// readKeptRuns reads the runs that the gate may point to.
func (c *Campaign) readKeptRuns(local Machine) {
	const most = 50 // each is read whole
	var dirs []string
	for _, f := range c.Findings {
		dirs = append(dirs, f.First.Dir, f.Shortest.Dir)
	}
	for _, r := range c.uncountedFailures() {
		dirs = append(dirs, r.Dir)
	}
	c.kept = map[string]keptRun{}
	for _, dir := range dirs {
		_, known := c.kept[dir]
		if known || !filepath.IsLocal(dir) || !stored.IsRunDir(filepath.Join(c.Dir, dir)) {
			continue
		}
		c.kept[dir] = keptRun{}
		if len(c.kept) > most {
			continue
		}
		run, verdict, err := local.Explain(filepath.Join(c.Dir, dir))
		if slug, v, failed := reports.Subject(verdict); err == nil && failed {
			diagnosis := reports.Headline(run, verdict)
			if onlyLists := strings.Contains(diagnosis, slug); onlyLists {
				diagnosis = v.Detail
			}
			c.kept[dir] = keptRun{page.Clip(diagnosis), v.Identify(slug).Fingerprint, reports.Run{Explanations: run.Explanations}}
		}
	}
}

// pointTo adds to a violation's result what a run with that violation shows, and how to repeat it.
func (c *Campaign) pointTo(r *Result, k kind, e result.Example) {
	r.Diagnosis, r.Next = e.Detail, e.Command
	run, kept := c.kept[e.Dir]
	if run.fingerprint == k.fingerprint {
		r.Diagnosis = run.diagnosis
	}
	cause, _ := checker.CauseByFingerprint(k.fingerprint)
	r.Explanation = cmp.Or(e.Explanation, run.run.ExplanationOf(cause.Property, cause.Code))
	if r.Explanation != nil {
		r.Diagnosis = cmp.Or(r.Explanation.Headline, r.Diagnosis)
	}
	onlyThePlanRepeats := c.origin.otherBuild && e.Dir != "" // this build may expand the seed to another plan
	if !kept && !onlyThePlanRepeats {
		return
	}
	r.Next = page.ReplayCommand(filepath.Join(c.Dir, e.Dir))
	if c.HasRealProcesses(e.Scenario) {
		r.Next = cmp.Or(r.Explanation.EpisodeCommand(filepath.Join(c.Dir, e.Dir)), r.Next)
	}
	if run.fingerprint != "" {
		r.Report = filepath.Join(c.Dir, e.Dir, rundir.ReportName)
	}
	if f := c.shrunkFindingOf(e.Dir, k); f != nil { // as in the campaign's own summary
		smallest := filepath.Join(c.Dir, f.Story.Dir)
		r.Next, r.Report = page.ReplayCommand(smallest), filepath.Join(smallest, rundir.ReportName)
		r.Diagnosis = cmp.Or(f.Headline(), f.ShrunkStory())
		r.isShrunk = true
	}
}

// shrunkFindingOf returns the finding that a run is an example of, if the gate has its smallest run.
func (c *Campaign) shrunkFindingOf(dir string, k kind) *result.Finding {
	for i, f := range c.Findings {
		isExample := dir == f.First.Dir || dir == f.Shortest.Dir
		if !isExample || f.Fingerprint != k.fingerprint || f.Story == nil {
			continue
		}
		if filepath.IsLocal(f.Story.Dir) && stored.IsRunDir(filepath.Join(c.Dir, f.Story.Dir)) {
			return &c.Findings[i]
		}
	}
	return nil
}

// The words in a printed waiver that the user must replace.
const (
	ownerPlaceholder  = "NAME"
	reasonPlaceholder = "WHY"
)

// waiver returns the entry of the policy's list of exceptions that allows a violation. It has no
// rate, because a few runs cannot measure one.
func (g *evaluator) waiver(scenario string, k kind) string {
	const days = 30
	what := fmt.Sprintf("finding: %q", k.fingerprint)
	if k.bug != "" {
		what = "bug: " + k.bug
	}
	return fmt.Sprintf("- {scenario: %s, %s, until: %s, owner: %s, reason: %s}",
		format.Printable(scenario), format.Printable(what), g.day.AddDate(0, 0, days).Format(time.DateOnly), ownerPlaceholder, reasonPlaceholder)
}

// repeatsOnResume reports whether resuming the campaign runs a seed of the scenario again that had
// this outcome.
func (p part) repeatsOnResume(outcome reports.Outcome) bool {
	for _, r := range p.in.records {
		if p.includes(r) && r.Outcome == outcome && !r.Final() {
			return !p.in.origin.otherBuild
		}
	}
	return false
}
