package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Cause is one way in which a release reports that a property is violated.
type Cause struct {
	Property, Cause  string
	Code, FaultClass string `json:",omitempty"`
	Fingerprint      string
	// A checker.Config and a history that trigger the cause. Both are absent if no checker
	// test triggers it. That is true of most invariant violations, whose cause is simply
	// the invariant's name.
	Config, Events json.RawMessage `json:",omitempty"`
}

// findCauses lists the causes that a release can report. Those with a history come first.
func findCauses(p Program, scratch string) ([]Cause, error) {
	dir := filepath.Join(scratch, "causes")
	if err := harvestCauses(p, scratch, dir); err != nil {
		return nil, err
	}
	causes, err := readCauses(dir)
	if err != nil {
		return nil, err
	}
	names, err := invariantNames(p.Source)
	if err != nil {
		return nil, err
	}
	var others []Cause
	for _, name := range names {
		others = append(others, Cause{Property: "invariants", Cause: name})
	}
	// No checker test triggers these two causes.
	others = append(others, Cause{Property: "invariants", Cause: "neighbours"}, Cause{Property: "comes-back", Cause: "a broker absent"})
	for _, other := range others {
		if !slices.ContainsFunc(causes, func(c Cause) bool { return c.String() == other.String() }) {
			causes = append(causes, other)
		}
	}
	return causes, nil
}

func (c Cause) String() string { return c.Property + ": " + c.Cause }

var invariantConstant = regexp.MustCompile(`(?m)^\t[A-Z]\w* += "([a-z-]+)"`)

// invariantNames lists the invariants that the simulator of a source tree checks.
func invariantNames(source string) ([]string, error) {
	text, err := os.ReadFile(filepath.Join(source, "sim", "invariant", "invariant.go"))
	var names []string
	for _, m := range invariantConstant.FindAllSubmatch(text, -1) {
		names = append(names, string(m[1]))
	}
	return names, err
}

// harvestCauses runs the tests of a release's checker, and writes a file into dir for
// each cause that they make it report.
func harvestCauses(p Program, scratch, dir string) error {
	original, err := os.ReadFile(filepath.Join(p.Source, "checker", "checker.go"))
	if err != nil {
		return err
	}
	wrappers, err := os.ReadFile(filepath.Join(p.Testdata, "probe", "checker.go"))
	if err != nil {
		return err
	}
	changed := strings.NewReplacer(
		"func (c *Checker) Observe(", "func (c *Checker) compatObserve(",
		"func (c *Checker) Verdict(", "func (c *Checker) compatVerdict(",
		"type Checker struct {", "type Checker struct {\ncompatEvents []history.Event\ncompatUnusable bool",
	).Replace(string(original))
	files := map[string]string{}
	for name, text := range map[string]string{"checker.go": changed, "compat.go": string(wrappers)} {
		files["checker/"+name] = filepath.Join(scratch, name)
		if err = writeFile(files["checker/"+name], []byte(text)); err != nil {
			return err
		}
	}
	if err = os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	// Skip the memory tests: the instrumented checker retains all events, so they would
	// fail.
	return goWithOverlay(p.Source, scratch, files, []string{"COMPAT_CAUSES=" + dir},
		"test", "-vet=off", "-count=1", "-short", "-skip", "SettledMessagesAreFolded|FinishedMessagesAreCompacted|ModelForgetsEndedRounds", "./checker")
}

// readCauses reads the files that harvestCauses wrote.
func readCauses(dir string) ([]Cause, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	causes := make([]Cause, len(entries))
	for i, entry := range entries {
		text, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return nil, err
		}
		if err := json.Unmarshal(text, &causes[i]); err != nil {
			return nil, fmt.Errorf("%s: %w", entry.Name(), err)
		}
	}
	return causes, nil
}

// campaignOf finds out which fingerprint the binary assigns to each violation. It makes the
// binary write a campaign directory, root/name, with one failed run per violation: seed i+1
// has violations[i]. It uses the failing campaign in root/campaigns/red as a template, so
// the scripted commands must have run there.
func campaignOf(p Program, root, name string, violations []any) ([]string, error) {
	template, err := os.ReadFile(filepath.Join(root, "campaigns", "red", "results.ndjson"))
	if err != nil {
		return nil, err
	}
	lines := strings.SplitAfter(string(template), "\n")
	var record map[string]json.RawMessage
	if err = json.Unmarshal([]byte(lines[1]), &record); err != nil {
		return nil, err
	}
	// Give the record a run directory, so that the campaign does not repeat the run to
	// create one. The directory does not exist, so the failure is not shrunk either.
	record["dir"] = json.RawMessage(`"runs/none"`)
	results := bytes.NewBufferString(lines[0])
	for i, v := range violations {
		record["seed"] = strconv.AppendInt(nil, int64(i+1), 10)
		if record["violations"], err = json.Marshal([]any{v}); err != nil {
			return nil, err
		}
		if err = json.NewEncoder(results).Encode(record); err != nil {
			return nil, err
		}
	}
	if err = writeFile(filepath.Join(root, name, "results.ndjson"), results.Bytes()); err != nil {
		return nil, err
	}
	out := p.Run(root, fmt.Sprintf("campaign kill.yaml --world sim --set target.durability=memory --seeds %d --out %s --json", len(violations), name))
	var campaign struct {
		Findings []struct {
			Fingerprint string
			First       struct{ Seed int }
		}
	}
	if err = json.Unmarshal(out.JSON(), &campaign); err != nil {
		return nil, fmt.Errorf("resume a campaign with every cause: %v", out)
	}
	fingerprints := make([]string, len(violations)) // empty for a run whose finding duplicates an earlier run's
	for _, f := range campaign.Findings {
		fingerprints[f.First.Seed-1] = f.Fingerprint
	}
	return fingerprints, nil
}
