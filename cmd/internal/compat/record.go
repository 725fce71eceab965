package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// recordedRuns are executed only when a release is recorded, because the tests need nothing
// but their directories. A release skips those that need something that it lacks.
var recordedRuns = []struct {
	arguments string
	code      int
	needs     string // a fact
}{
	{"run kill.yaml --world process --out process-pass", 0, hasRuns},
	{"run kill.yaml --world process --set target.durability=memory --out process-fail", 1, hasRuns},
	{"run side.yaml --out sim-side-topics", 0, "scenario-key .features.redrive"},
	{"init --app python", 0, hasApplications},
	{"run application.yaml --out process-application-pass", 0, hasApplications},
	{"run application.yaml --set application.env.BUG=no-dedup --out process-application-fail", 1, hasApplications},
	{"pack process-application-fail --out pack.tar.gz", 0, hasApplications},
	{"systems install vm redis", 0, hasVM},
	{"run lossy.yaml --world vm --out vm-fail --noise " + recordedNoise, 1, hasVM},
	{"explore --replay publish/2-drop-2 --out schedules/lost-frame", 0, hasSchedules},
	{"run app.yaml --out process-standard-pass", 0, hasStandard},
	{"run app.yaml --set application.env.BUG=ack-first --out process-standard-fail", 1, hasStandard},
	{"campaign application.yaml --seeds 1 --subject release-1 --out labelled/application", 0, hasSubjects},
	{"gate --policy labelled.yaml labelled/application --out labelled-decision", 0, hasSubjects},
	{"init --app python", 0, hasPromises},
	{"run app.yaml --set application.env.BUG=no-dedup --set application.promises.crash=[no-loss,recovery] --out " + promisesRun, 1, hasPromises},
	{"campaign targets/pestle-files --seeds 4 --parallel 1 --out " + sweepCampaign, 0, hasSweeps},
	{"init --app python", 0, hasInvariants},
	{"campaign effects.yaml --seeds 1 --out " + effectsCampaign, 0, hasInvariants},
	{"run effects.yaml --set application.env.BUG=no-dedup --out " + effectsRun, 1, hasInvariants},
	{"campaign hazards --seeds 1 --out " + hazardsCampaign, 0, hasHazards},
	{"gate --policy hazards-gate.yaml " + hazardsCampaign + " --out hazards-decision", 0, hasHazards},
	{"run hazards --seed 1 --out " + hazardsRun, 0, hasHazards}, // a campaign saves no simulated run that passed
}

// The directories of a campaign that tested every hazard, and of its run.
const (
	hazardsCampaign = "hazards-campaign"
	hazardsRun      = "sim-hazards"
)

// The directories of a sweep, and of a service with several effects and an invariant.
const (
	sweepCampaign   = "sweep"
	sweepRun        = sweepCampaign + "/runs/pestle-files-4"
	effectsCampaign = "effects"
	effectsRun      = "process-effects-fail"
)

// promisesRun is the run of a service that repeats effects, which it may do only after a crash.
const promisesRun = "process-promises"

// recordedNoise is the noise of the recorded vm run.
const recordedNoise = "7"

// exploredBug is the planted bug of the recorded schedule that fails.
const exploredBug = "vote-sent-before-it-is-durable"

// Record builds a release from the given source tree, and saves in testdata/releases/name
// what the compatibility tests need: its observed behaviour and the files that it wrote.
// It stores only what differs from the recorded release base, which may be "".
// scratch is an empty directory.
func Record(source, testdata, name, base, scratch string, progress func(step string)) error {
	out := recordingOf(testdata, name)
	if err := out.begin(base); err != nil {
		return err
	}
	if err := out.pack(scenariosPart, filepath.Join(source, "scenarios"), isScenario); err != nil {
		return err
	}
	progress("building")
	p, err := Build(source, testdata, scratch)
	if err != nil {
		return err
	}
	progress("running its commands and servers")
	facts, err := Observe(p, scratch)
	if err != nil {
		return err
	}
	// Drop the scenario files that the release rejects: later releases may accept them.
	maps.DeleteFunc(facts, func(key, value string) bool {
		return strings.HasPrefix(key, "plan ") && strings.Contains(value, "refused") || key == "exit pestle plan running.yaml" && value != "0"
	})
	maps.DeleteFunc(facts, func(key, _ string) bool { return isChangeablePlan(key, source, name) })
	toStore, err := out.selectStored(facts)
	if err != nil {
		return err
	}
	progress("exporting the Go API")
	if err = errors.Join(recordAPI(source, scratch, out), out.writeFacts(factsPart, facts)); err != nil {
		return err
	}
	return recordData(p, toStore, scratch, out, progress)
}

// isChangeablePlan reports whether a fact is the hash of a plan that later releases may change.
// Two kinds of plan may change: that of hunt.yaml, which only names the built-in hunt scenarios, and
// that of a scenario with "faults: hazards". A later release may draw other faults for both.
// The argument source is the source tree of the release that is being recorded.
func isChangeablePlan(key, source, release string) bool {
	if strings.HasPrefix(key, "plan ") && path.Base(key) == "hunt.yaml" {
		return true
	}
	file, isOfRelease := strings.CutPrefix(key, "plan "+release+"/")
	if !isOfRelease {
		return false
	}
	text, err := os.ReadFile(filepath.Join(source, "scenarios", file))
	return err == nil && strings.Contains(string(text), "\nfaults: hazards")
}

// recordData saves the stored data that belongs to the given facts.
func recordData(p Program, facts Facts, scratch string, out recording, progress func(step string)) error {
	stored := filepath.Join(scratch, "stored")
	if facts[hasRuns] == "" { // an earlier recording has the files that Observe wrote
		stored = filepath.Join(scratch, "added")
		if err := os.CopyFS(stored, os.DirFS(filepath.Join(p.Testdata, "inputs"))); err != nil {
			return err
		}
	}
	for _, step := range []struct {
		about  string
		needed bool
		record func() error
	}{
		{"running real processes", true, func() error { return recordRuns(p, facts, stored) }},
		{"running a Compose project", facts[hasCompose] != "", func() error { return recordComposeRun(p, stored) }},
		{"learning a Compose project", facts[hasLearning] != "", func() error { return recordLearning(p, scratch, stored, out) }},
		{"writing and reading a cluster's data and the configuration files", len(facts.readers()) > 0, func() error { return recordFiles(p, facts, scratch, stored, out) }},
		{"collecting the causes of violations", facts[hasRuns] != "", func() error { return recordCauses(p, scratch, out) }},
	} {
		if !step.needed {
			continue
		}
		progress(step.about)
		if err := step.record(); err != nil {
			return err
		}
	}
	return out.pack(storedPart, stored, worthStoring)
}

// recordAPI saves the types of the importable packages of a source tree.
func recordAPI(source, scratch string, out recording) error {
	list, err := loadAPI(source)
	if err != nil {
		return err
	}
	dir := filepath.Join(scratch, "api")
	if err = writeAPI(list, dir); err != nil {
		return err
	}
	return out.pack(apiPart, dir, everything)
}

// recordRuns executes recordedRuns in stored, and saves a failing schedule there.
func recordRuns(p Program, facts Facts, stored string) error {
	for _, run := range recordedRuns {
		if facts[run.needs] == "" {
			continue
		}
		if strings.HasPrefix(run.arguments, "run ") && facts["flag pestle run --shrink type"] != "" {
			run.arguments += " --shrink 0"
		}
		if result := p.Run(stored, run.arguments); result.Code != run.code {
			return fmt.Errorf("pestle %s should exit %d: %v", run.arguments, run.code, result)
		}
	}
	if facts[hasSchedules] == "" {
		return nil
	}
	if result := p.Run(p.Source, "selftest --explore 1 --only "+exploredBug+" --out "+filepath.Join(stored, "schedules")); result.Code != 0 {
		return fmt.Errorf("find a schedule for the planted bug %s: %v", exploredBug, result)
	}
	return nil
}

// recordComposeRun tests the Compose project of the working tree's CI, and saves the run in stored.
func recordComposeRun(p Program, stored string) error {
	script := filepath.Join(p.Testdata, "../../../../.ci/check-project")
	out := execute(stored, "env", "RECORDING="+filepath.Join(stored, "compose-pass"), script, p.Path, "recording")
	if out.Code != 0 {
		return fmt.Errorf("run a Compose project, which needs what the header of .ci/check-project lists: %v", out)
	}
	return nil
}

// worthStoring reports whether to keep a file. It excludes large files that no command
// reads back.
func worthStoring(name string) bool {
	switch {
	case name == "campaigns/red/report.html": // pestle serve needs this report
		return true
	case strings.HasPrefix(name, "labelled/application/runs/"): // the gate reads only the campaign's own files
		return false
	case strings.HasPrefix(name, "again/"), strings.Contains(name, "/others/"), strings.HasPrefix(name, "process-") && strings.Contains(name, "/data/"):
		return false
	}
	return path.Ext(name) != ".html" && path.Ext(name) != ".jsonl"
}

// recordCauses saves each kind of violation that the release can report, with the
// fingerprint that the release gives it.
func recordCauses(p Program, scratch string, out recording) error {
	causes, err := findCauses(p, scratch)
	if err != nil {
		return err
	}
	var violations []any
	for _, c := range causes {
		violations = append(violations, map[string]string{"property": c.Property, "cause": c.Cause})
	}
	fingerprints, err := campaignOf(p, filepath.Join(scratch, "stored"), "every-cause/release", violations)
	if err != nil {
		return err
	}
	dir := filepath.Join(scratch, "fingerprints")
	for i, c := range causes {
		if c.Fingerprint = fingerprints[i]; c.Fingerprint == "" {
			if c.Events == nil {
				continue // an earlier history shows the same cause in other words
			}
			return fmt.Errorf("the release made no finding of %s", c)
		}
		text, err := json.Marshal(c)
		if err != nil {
			return err
		}
		if err := writeFile(filepath.Join(dir, c.Fingerprint+".json"), text); err != nil {
			return err
		}
	}
	return out.pack(causesPart, dir, everything)
}
