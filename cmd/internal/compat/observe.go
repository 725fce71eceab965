package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Observe runs a pestle binary and records its externally visible behaviour. The files that
// the binary writes stay in dir/stored. If it returns an error, it also returns what it
// could record.
func Observe(p Program, dir string) (Facts, error) {
	f := Facts{}
	stored := filepath.Join(dir, "stored")
	if err := os.CopyFS(stored, os.DirFS(filepath.Join(p.Testdata, "inputs"))); err != nil {
		return f, err
	}
	if err := f.addProbe(p, filepath.Join(dir, "scenarios")); err != nil {
		return f, err
	}
	invariants, err := invariantNames(p.Source)
	for _, name := range invariants {
		f["invariant "+name] = present
	}
	return f, errors.Join(err, f.addConcurrently(
		func(f Facts) error {
			return errors.Join(f.addSchema(p.Source), f.addDocumentedFields(p.Source), f.addGoNames(p.Source), f.addPythonAPI(p))
		},
		func(f Facts) error { f.addPlanCodes(p, filepath.Join(dir, "scenarios")); return nil },
		func(f Facts) error { return f.addBuiltIn(p, dir) },
		func(f Facts) error { return errors.Join(f.addSession(p, stored), f.addServe(p, stored)) },
		func(f Facts) error { return f.addBroker(p, filepath.Join(stored, "broker-data")) },
	))
}

// addConcurrently runs each part on its own copy of f, and adds what they record.
func (f Facts) addConcurrently(parts ...func(Facts) error) error {
	copies, errs := make([]Facts, len(parts)), make([]error, len(parts))
	var running sync.WaitGroup
	for i, part := range parts {
		copies[i] = maps.Clone(f)
		running.Go(func() { errs[i] = part(copies[i]) })
	}
	running.Wait()
	for _, c := range copies {
		maps.Copy(f, c)
	}
	return errors.Join(errs...)
}

// releasedScenarios is the folder in which the facts about plans name the release's scenario files.
const releasedScenarios = "scenarios"

// addProbe records the binary's commands, flags and policy keys, and the plans that it
// makes from the scenario files of the latest release.
func (f Facts) addProbe(p Program, dir string) error {
	err := manualOf(p.Testdata).unpack(scenariosPart, filepath.Join(dir, releasedScenarios))
	if err != nil {
		return err
	}
	if err = os.CopyFS(filepath.Join(dir, "inputs"), os.DirFS(filepath.Join(p.Testdata, "inputs"))); err != nil {
		return err
	}
	files := []string{"inputs/kill.yaml", "inputs/minimal.yaml"}
	for _, name := range scenarioFiles(dir) {
		if !strings.HasPrefix(name, "inputs/") {
			files = append(files, name)
		}
	}
	out := p.Run(dir, "compat-probe "+strings.Join(files, " "))
	if err = json.Unmarshal(out.JSON(), &f); err != nil {
		return fmt.Errorf("the probe failed: %v", out)
	}
	return nil
}

// addPlanCodes runs pestle plan, which may validate more than the scenarios package does, on
// each file that the probe could expand.
func (f Facts) addPlanCodes(p Program, dir string) {
	for _, key := range slices.Collect(maps.Keys(f)) {
		if strings.HasPrefix(key, "plan ") && !strings.Contains(f[key], "refused") {
			f["exit pestle "+key] = strconv.Itoa(p.Run(dir, key).Code)
		}
	}
}

// addBuiltIn records the names of the binary's built-in scenarios.
func (f Facts) addBuiltIn(p Program, dir string) error {
	empty := filepath.Join(dir, "empty")
	if err := os.Mkdir(empty, 0o755); err != nil {
		return err
	}
	for _, file := range scenarioFiles(filepath.Join(p.Source, "scenarios")) {
		if name := strings.TrimSuffix(file, ".yaml"); p.Run(empty, "plan "+name).Code == 0 {
			f["built-in "+name] = present
		}
	}
	return nil
}

// scenarioFiles lists the scenario files up to two directories below dir.
func scenarioFiles(dir string) []string {
	var files []string
	for _, pattern := range []string{"*.yaml", "*/*.yaml", "*/*/*.yaml"} {
		found, _ := fs.Glob(os.DirFS(dir), pattern) // it fails only for a malformed pattern
		for _, name := range found {
			if isScenario(name) {
				files = append(files, name)
			}
		}
	}
	return files
}

func isScenario(name string) bool {
	return path.Ext(name) == ".yaml" && !strings.Contains(name, "testdata/")
}
