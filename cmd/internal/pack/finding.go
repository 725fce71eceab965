package pack

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign"
	"pestle/campaign/result"
	"pestle/campaign/shrink"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/internal/document"
	"pestle/internal/format"
	"pestle/internal/rate"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/evidence"
	"pestle/reports/page"
	"pestle/scenarios"
)

// finding is a run together with what is to be reported about it.
type finding struct {
	campaign.Saved
	original  campaign.Saved    // the run that the campaign shrank to this one, or else this one
	cause     checker.Cause     // zero if the run violated no property
	violation checker.Violation // the run's first violation with that cause
	campaign  string            // directory of the campaign that the run belongs to; "" if none
	others    []string          // the campaign's other findings, each as fingerprint and property
}

// Sample says how often the finding occurred in some runs.
type Sample struct {
	Scenario     string    `json:"scenario"`
	Versions     []string  `json:"versions"` // of the system under test
	Settings     []string  `json:"settings"` // the --set arguments
	Rate         rate.Rate `json:"rate"`     // runs with the finding, out of those with a verdict
	Passed       int64     `json:"passed"`   // runs without the finding that passed
	OtherFailure int64     `json:"other_failure"`
	Inconclusive int64     `json:"inconclusive"`
}

func (s *Sample) add(outcome reports.Outcome, version string, found bool) {
	if outcome == reports.HarnessError {
		return
	}
	if version != "" && !slices.Contains(s.Versions, version) {
		s.Versions = append(s.Versions, version)
	}
	k := s.Rate.K
	switch {
	case found:
		k++
	case outcome == reports.Passed:
		s.Passed++
	case outcome == reports.Failed:
		s.OtherFailure++
	default:
		s.Inconclusive++
	}
	s.Rate = rate.Of(k, s.Rate.N+1)
}

// versionOf returns the version of the system under test. A simulated run records only that
// the broker was part of the harness, which means nothing to the reader of an archive.
func versionOf(run reports.Run) string {
	switch {
	case worlds.IsSimulated(run.World):
		return strings.TrimSpace(run.Environment.Pestle + " (simulated)")
	case run.Subject != nil: // a broker may report the version of the protocol that it speaks
		return run.Subject.Version
	}
	return run.Environment.Target
}

func isCampaign(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, stored.ResultsName))
	return err == nil
}

func notADirectory(dir string) error {
	return fmt.Errorf("%s is neither a run nor a campaign; name a directory that pestle run or pestle campaign wrote", dir)
}

// openFinding finds the run to pack. fingerprint may be "" for the main finding.
func openFinding(dir, fingerprint string) (f finding, err error) {
	var chosen result.Finding
	switch {
	case isCampaign(dir):
		f.campaign = dir
		if dir, chosen, err = f.chooseRun(fingerprint); err != nil {
			return f, err
		}
		fingerprint = chosen.Fingerprint
	case !stored.IsRunDir(dir):
		return f, notADirectory(dir)
	}
	if f.Saved, err = campaign.OpenSaved(dir); err != nil {
		return f, err
	}
	f.original = f.Saved
	f.preferShrunkRun(chosen)
	if f.Run.Command != f.File.Command { // another build's run is replayed, and the reader has it unpacked
		f.Run.Command = page.ReplayCommand(".")
	}
	if parent := filepath.Join(dir, "..", ".."); f.campaign == "" && isCampaign(parent) {
		f.campaign = parent
	}
	if slug, v, failed := reports.Subject(f.Verdict); failed && fingerprint == "" {
		fingerprint = v.Identify(slug).Fingerprint
	}
	if fingerprint == "" {
		if !f.remarkable() {
			return f, fmt.Errorf("the run in %s has nothing to report: no violation, no serious log entry and no difference between replicas", dir)
		}
		return f, nil
	}
	var known []string
	for _, p := range f.Verdict.Properties {
		for _, v := range p.Violations {
			cause := v.Identify(p.Slug)
			if checker.Covers(fingerprint, cause.Fingerprint) {
				f.cause, f.violation = cause, v
				return f, nil
			}
			if name := cause.Fingerprint + " (" + p.Slug + ")"; !slices.Contains(known, name) {
				known = append(known, name)
			}
		}
	}
	return f, fmt.Errorf("the run in %s has no finding %s; it has: %s", dir, fingerprint, orNone(known))
}

func orNone(list []string) string {
	if len(list) == 0 {
		return "none"
	}
	return strings.Join(list, ", ")
}

// chooseRun returns the directory of a run that shows a finding of the campaign, and that
// finding.
func (f *finding) chooseRun(fingerprint string) (dir string, chosen result.Finding, err error) {
	c, err := stored.Read(f.campaign)
	if err != nil {
		return "", chosen, err
	}
	var found *result.Finding
	for i, one := range c.Findings {
		if found == nil && (fingerprint == "" || checker.Covers(fingerprint, one.Fingerprint)) {
			found = &c.Findings[i]
		} else {
			f.others = append(f.others, one.Fingerprint+" ("+one.Property+")")
		}
	}
	switch {
	case len(c.Findings) == 0:
		return "", chosen, fmt.Errorf("the campaign in %s has no finding; to use it as a baseline, pass it to --baseline", f.campaign)
	case found == nil:
		return "", chosen, fmt.Errorf("the campaign in %s has no finding %s; it has: %s", f.campaign, fingerprint, orNone(f.others))
	}
	for _, example := range []result.Example{found.First, found.Shortest} {
		if f.hasKept(example.Dir) {
			return filepath.Join(f.campaign, example.Dir), *found, nil
		}
	}
	return "", chosen, fmt.Errorf("the campaign in %s has kept no run of the finding %s; make one with: %s", f.campaign, found.Fingerprint, format.Printable(found.First.Command))
}

// hasKept reports whether the campaign has a run at a relative path.
func (f finding) hasKept(dir string) bool {
	return filepath.IsLocal(dir) && stored.IsRunDir(filepath.Join(f.campaign, dir))
}

// preferShrunkRun switches to the run that the campaign shrank, if it has kept that and its original.
// Shrinking may have arrived at another finding, and then nothing changes.
func (f *finding) preferShrunkRun(of result.Finding) {
	if of.Story == nil || !f.hasKept(of.Story.Dir) || !f.hasKept(of.Shortest.Dir) {
		return
	}
	shrunk, shrunkErr := campaign.OpenSaved(filepath.Join(f.campaign, of.Story.Dir))
	original, originalErr := campaign.OpenSaved(filepath.Join(f.campaign, of.Shortest.Dir))
	if shrunkErr != nil || originalErr != nil {
		return
	}
	if shrunk.Run.Shrunk && hasViolation(shrunk, of.Fingerprint) {
		f.Saved, f.original = shrunk, original
	}
}

// replacesOriginal reports whether the run is a smaller one than the scenario gives.
func (f finding) replacesOriginal() bool { return f.Dir != f.original.Dir }

// remarkable reports whether a run without a violation shows something worth reporting.
func (f finding) remarkable() bool { return len(f.alarming()) > 0 || len(f.differences()) > 0 }

func (f finding) alarming() (groups []evidence.Group) {
	if f.Run.BrokerLogs == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(f.Run.BrokerLogs.Groups), func(g evidence.Group) bool { return !g.Severity.Alarming() })
}

func (f finding) differences() []evidence.Difference {
	if f.Run.BrokerState == nil {
		return nil
	}
	return f.Run.BrokerState.Differences
}

func (f finding) violated() bool { return f.cause.Fingerprint != "" }

// shownBy reports whether another run has the same finding. If the finding is not a violation,
// any evidence of the same sort counts.
func (f finding) shownBy(run campaign.Saved) bool {
	if other := (finding{Saved: run}); !f.violated() {
		return len(f.alarming()) > 0 && len(other.alarming()) > 0 || len(f.differences()) > 0 && len(other.differences()) > 0
	}
	return hasViolation(run, f.cause.Fingerprint)
}

func hasViolation(run campaign.Saved, fingerprint string) bool {
	for _, p := range run.Verdict.Properties {
		for _, v := range p.Violations {
			if v.Identify(p.Slug).Fingerprint == fingerprint {
				return true
			}
		}
	}
	return false
}

// shrunkRate returns how often the finding occurred when pestle shrink repeated the run's plan, or nil.
func (f finding) shrunkRate() *Sample {
	report, err := document.Read[shrink.Report](filepath.Join(f.Dir, shrink.ReportName), shrink.ReportSchema)
	// Shrinking counts a loss however it is noticed.
	isSameCause := report.Code == f.cause.Code || report.Property == checker.NoDataLoss
	isOurs := report.Property == f.cause.Property && isSameCause
	if err != nil || !isOurs || report.Rate.N == 0 {
		return nil
	}
	return &Sample{Scenario: f.Run.Scenario, Versions: []string{versionOf(f.Run)}, Settings: []string{}, Rate: report.Rate}
}

// errNotCounted means that a campaign cannot say how often a finding occurred.
var errNotCounted = errors.New("a campaign counts only violations, and this finding is not one; use a single run as the baseline")

// sample counts the finding in a run or campaign. Of a campaign with several scenarios, it
// counts the runs of the finding's scenario.
func (f finding) sample(dir string) (*Sample, error) {
	s := &Sample{Versions: []string{}, Settings: []string{}, Rate: rate.Of(0, 0)}
	if !isCampaign(dir) {
		if !stored.IsRunDir(dir) {
			return nil, notADirectory(dir)
		}
		run, err := campaign.OpenSaved(dir)
		if err != nil {
			return nil, err
		}
		s.Scenario, s.Settings = run.Run.Scenario, append(s.Settings, campaign.LineageOf(run.File).Settings...)
		s.add(run.Outcome, versionOf(run.Run), f.shownBy(run))
		return s, nil
	}
	if !f.violated() {
		return nil, errNotCounted
	}
	c, err := stored.Read(dir)
	if err != nil {
		return nil, err
	}
	_, records, err := stored.Records(dir)
	if err != nil {
		return nil, err
	}
	if s.Scenario, s.Settings = f.Run.Scenario, append(s.Settings, c.Settings...); len(c.Scenarios) == 1 {
		s.Scenario = c.Scenarios[0].Name
	}
	for _, r := range records {
		if r.Scenario == s.Scenario {
			s.add(r.Outcome, r.Version, slices.ContainsFunc(r.Violations, func(v result.Violation) bool {
				return v.Fingerprint() == f.cause.Fingerprint
			}))
		}
	}
	return s, nil
}

// scenario returns the name and text of the scenario from which the original plan was made. A run
// does not store it, so it tries the names that the run and its campaign recorded, and accepts
// one only if it still gives the same plan. named is the user's choice, or "".
func (f finding) scenario(named string, settings []string) (name string, source []byte, err error) {
	made := f.original
	candidates := []string{named}
	if named == "" {
		candidates = []string{campaign.ScenarioIn(made.File.Command), made.Run.Scenario, "targets/" + made.Run.Scenario, made.Run.Scenario + ".yaml"}
		if c, err := stored.Read(f.campaign); f.campaign != "" && err == nil {
			for _, s := range c.Scenarios {
				candidates = append(candidates, s.File)
			}
		}
		candidates = append(candidates, besideAncestors(made.Dir, candidates)...)
	}
	for _, name := range candidates {
		var file string
		var parsed scenarios.Scenario
		var plan scenarios.Plan
		if file, source, err = scenarios.Read(name); err != nil {
			continue
		}
		if parsed, err = scenarios.Parse(file, source, settings); err != nil {
			continue
		}
		if parsed, err = parsed.OnRelease(made.Plan.Target.Version); err != nil {
			continue
		}
		if plan, err = scenarios.Expand(parsed.In(made.Run.World), made.Run.Seed); err != nil {
			continue
		}
		if plan.Sealed().Hash() == made.Plan.Sealed().Hash() {
			return name, source, nil
		}
		err = fmt.Errorf("with seed %d it gives another plan than the run used", made.Run.Seed)
	}
	return "", nil, err
}

// besideAncestors returns the files that the relative names refer to from the directories above
// dir. The run was probably started in one of them.
func besideAncestors(dir string, names []string) (files []string) {
	dir, err := filepath.Abs(dir)
	for err == nil && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		for _, name := range names {
			file := filepath.Join(dir, name)
			if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() && !filepath.IsAbs(name) {
				files = append(files, file)
			}
		}
	}
	return files
}
