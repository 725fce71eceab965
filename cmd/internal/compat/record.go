package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// recordedRuns are executed only when a release is recorded, because the tests need nothing
// but their directories.
var recordedRuns = []struct {
	arguments string
	code      int
}{
	{"run kill.yaml --world process --out process-pass", pass},
	{"run kill.yaml --world process --set target.durability=memory --out process-fail", fail},
	{"run side.yaml --out sim-side-topics", pass},
	{"explore --replay publish/2-drop-2 --out schedules/lost-frame", pass},
	{"init --app python", pass},
	{"run application.yaml --out process-application-pass", pass},
	{"run application.yaml --set application.env.BUG=no-dedup --out process-application-fail", fail},
	{"pack process-application-fail --out pack.tar.gz", pass},
	{"run app.yaml --set application.env.BUG=ack-first --out process-standard-fail", fail},
	{"campaign application.yaml --seeds 1 --subject release-1 --out labelled/application", pass},
	{"gate --policy labelled.yaml labelled/application --out labelled-decision", pass},
	{"campaign targets/pestle-files --seeds 4 --parallel 1 --out " + sweepCampaign, pass},
	{"campaign hazards --seeds 1 --out " + hazardsCampaign, pass},
	{"gate --policy hazards-gate.yaml " + hazardsCampaign + " --out hazards-decision", pass},
	{"run hazards --seed 1 --out " + hazardsRun, pass}, // a campaign saves no simulated run that passed
	{"run episodes.yaml --world sim --set target.durability=memory --out sim-episodes-fail", fail},
	{"shrink sim-episodes-fail --out sim-shrunk", pass},
	{"run episodes.yaml --world process --out process-episodes-pass", pass},
	// The broker's flag keeps pestle shrink from moving the search into the simulator.
	{"run episodes.yaml --world process --set target.durability=memory --set target.flags=[--max-rdy-count=2400] --out process-episodes-fail", fail},
	{"shrink process-episodes-fail --within 1m --out " + shrunkRun, pass},
	{"run config.yaml --out " + configRun, pass},
	{"run application.yaml --set application.env.DB_PASSWORD=" + recordedSecret + " --out " + secretRun, pass},
}

const (
	configRun      = "process-config" // has an owner's configuration file
	secretRun      = "process-secret" // has recordedSecret in its secrets.json
	recordedSecret = "recorded-4711-password"
)

// shrunkRun is what pestle shrink made of a run of episodes with real processes.
const shrunkRun = "process-shrunk"

// The directories of a campaign that tested every hazard, and of its run.
const (
	hazardsCampaign = "hazards-campaign"
	hazardsRun      = "sim-hazards"
)

// The directories of a sweep, and of one of its trials.
const (
	sweepCampaign = "sweep"
	sweepRun      = sweepCampaign + "/runs/pestle-files-4"
)

// Record builds a release from the given source tree. It saves the release's stored data in
// testdata/releases/name, as far as that differs from the recorded release base, and replaces
// testdata/manual. scratch is an empty directory.
func Record(source, testdata, name, base, scratch string, progress func(step string)) error {
	out, manual := recordingOf(testdata, name), manualOf(testdata)
	stored := filepath.Join(scratch, "stored")
	if err := errors.Join(out.begin(base), manual.begin("")); err != nil {
		return err
	}
	progress("building")
	p, err := Build(source, testdata, scratch)
	if err != nil {
		return err
	}
	for _, step := range []struct {
		about  string
		record func() error
	}{
		{"running its commands and servers", func() error { return recordManual(p, scratch, manual) }},
		{"running real processes", func() error { return recordRuns(p, stored) }},
		{"copying an owner's stream", func() error { return recordTwin(p, scratch, stored) }},
		{"writing and reading a cluster's data and the configuration files", func() error { return recordFiles(p, scratch, stored, out) }},
		{"collecting the causes of violations", func() error { return recordCauses(p, scratch, out) }},
	} {
		progress(step.about)
		if err := step.record(); err != nil {
			return err
		}
	}
	return out.pack(storedPart, stored, worthStoring)
}

// recordManual saves what a release's manual shows. It leaves the files of Observe in scratch.
func recordManual(p Program, scratch string, out recording) error {
	scenarios := filepath.Join(p.Source, "scenarios")
	if err := errors.Join(out.pack(scenariosPart, scenarios, isScenario), out.pack(examplesPart, p.Source, isGoExample)); err != nil {
		return err
	}
	facts, err := Observe(p, scratch)
	if err != nil {
		return err
	}
	shown, err := shownGoNames(p.Source)
	if err != nil {
		return err
	}
	hidden := facts.hiddenCommandsAndFlags()
	maps.DeleteFunc(facts, func(key, value string) bool {
		isRefused := strings.HasPrefix(key, "plan ") && strings.Contains(value, "refused")
		return isRefused || isAbout(key, hidden) || isHiddenGoName(key, shown) || isChangeablePlan(key, scenarios)
	})
	return out.writeFacts(factsPart, facts)
}

// hiddenCommandsAndFlags returns what the help leaves out, such as "pestle run --plant".
func (f Facts) hiddenCommandsAndFlags() (names []string) {
	for key := range f {
		if name, isHidden := strings.CutPrefix(key, "hidden "); isHidden {
			names = append(names, name)
		}
	}
	return names
}

// isAbout reports whether a fact describes one of the given commands or flags.
func isAbout(key string, names []string) bool {
	_, subject, _ := strings.Cut(key+" ", " ")
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(subject, name+" ") })
}

// drawsItsFaults matches a scenario that has episodes, or leaves its faults to Pestle.
var drawsItsFaults = regexp.MustCompile(`(?m)^(faults: [a-z]|episodes:)`)

// isChangeablePlan reports whether a fact is the hash of a plan that later releases may change. That
// includes the plans of hunt.yaml, which only names built-in scenarios.
func isChangeablePlan(key, scenarios string) bool {
	file, isPlan := strings.CutPrefix(key, "plan "+releasedScenarios+"/")
	if !isPlan {
		return false
	}
	text, err := os.ReadFile(filepath.Join(scenarios, file))
	return file == "hunt.yaml" || err == nil && drawsItsFaults.Match(text)
}

// recordRuns executes recordedRuns in stored.
func recordRuns(p Program, stored string) error {
	for _, run := range recordedRuns {
		if strings.HasPrefix(run.arguments, "run ") {
			run.arguments += " --shrink 0"
		}
		if result := p.Run(stored, run.arguments); result.Code != run.code {
			return fmt.Errorf("pestle %s should exit %d: %v", run.arguments, run.code, result)
		}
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
		violations = append(violations, map[string]string{"property": c.Property, "cause": c.Cause, "code": c.Code, "fault_class": c.FaultClass})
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
