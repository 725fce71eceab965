package fleet

import (
	"os"
	"path/filepath"

	"pestle/campaign"
	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/scenarios"
	"pestle/systems/target"
)

// Local answers the gate's questions about this machine; see gate.Machine.
type Local struct{}

// Environment describes the running build of Pestle.
func (Local) Environment() reports.Environment { return campaign.Environment() }

// Explain returns a finished run with the explanations of its stored verdict.
func (Local) Explain(dir string) (reports.Run, checker.Verdict, error) {
	saved, err := campaign.OpenSaved(dir)
	return saved.Run, saved.Verdict, err
}

// Present reads the file of a campaign's scenario again. It returns the file's hash, as in
// Identity, and what it would test now, with the files that its runs used. Both are empty if this machine has no such scenario.
func (Local) Present(s result.Scenario, settings []string) (hash string, now *subject.Subject) {
	if info, err := os.Stat(s.File); err == nil && !info.Mode().IsRegular() {
		return "", nil // a pipe cannot be read twice
	}
	file, text, err := scenarios.Read(s.File)
	if err != nil {
		return "", nil
	}
	parsed, _ := scenarios.Parse(file, text, settings) // a file that has become invalid has another hash
	source := Source{File: file, Text: string(text), World: s.World, Loaded: parsed.Loaded()}
	if parsed.Target.Image != "" && s.Subject != nil && target.ValidVersion(s.Subject.Version) {
		source.Release = s.Subject.Version // another release has another image, which the subject shows
	}
	if parsed.Name != s.Name {
		return source.hash(), nil
	}
	return source.hash(), source.subject(settings, "", s.Subject)
}

// UnrecordedFailures returns a record of each run in a campaign's directory that `pestle check`
// fails although the campaign has no such result. It writes nothing.
func (Local) UnrecordedFailures(dir string) (failed []result.Record) {
	id, lines, err := stored.AllRecords(dir)
	if err != nil {
		return nil
	}
	for _, at := range stored.OpenRuns(dir, *id, lines) {
		kept := runDir(at.Scenario, at.Seed)
		checked, err := campaign.Check(filepath.Join(dir, kept))
		if err != nil || checked.Outcome != reports.Failed {
			continue
		}
		r := recordOfCutOff(checked)
		r.Scenario = at.Scenario
		r.Seed = at.Seed
		r.Dir = kept
		failed = append(failed, r)
	}
	return failed
}
