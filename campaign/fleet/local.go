package fleet

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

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

// Present finds a scenario of the campaign in dir, and reads it again. It returns the file, its hash, as in
// Identity, and what it would test now, with the files that its runs used. All are empty if this machine has no
// such scenario. It changes the working directory of the process until it returns.
func (Local) Present(dir string, s result.Scenario, settings []string) (file, hash string, now *subject.Subject) {
	isBuiltIn := slices.Contains(scenarios.Names(), s.File)
	for _, p := range placesOf(dir, s.File) {
		isThere := isRegular(p.file)
		if isBuiltIn {
			p.file, isThere = s.File, hasFilesOf(settings, p.dir)
		}
		if isThere {
			hash, now = presentIn(p, s, settings)
			return p.file, hash, now
		}
	}
	return "", "", nil
}

// hasFilesOf reports whether the files that overrides add to a scenario are found from a directory.
func hasFilesOf(settings []string, dir string) bool {
	return !slices.ContainsFunc(settings, func(setting string) bool {
		key, path, _ := strings.Cut(setting, "=")
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		return (key == "target.config" || key == "target.file") && !isRegular(path)
	})
}

// isRegular reports whether a path names a file that can be read again, unlike a pipe.
func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// presentIn is Present for one place.
func presentIn(p place, s result.Scenario, settings []string) (hash string, now *subject.Subject) {
	leave := enter(p.dir)
	defer leave()
	file, text, err := scenarios.Read(p.file)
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
