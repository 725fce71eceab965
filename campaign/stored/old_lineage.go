package stored

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"pestle/internal/format"
	"pestle/reports"
)

// maxDerivations limits how far a chain of runs, each replayed or shrunk from the previous
// one, is followed back.
const maxDerivations = 16

// recoverLineage gives a verdict its settings, and says whether the run was replayed or shrunk. Earlier releases
// did not record that. It follows from the command in the verdict and, for a replay or a shrunk
// run, from the run that it was made from, as long as that directory can be found.
func recoverLineage(dir string, run *reports.VerdictFile) {
	run.Replayed = run.Replayed || strings.HasPrefix(run.Command, "pestle replay ")
	v := *run
	for range maxDerivations {
		run.Shrunk = run.Shrunk || v.Shrunk
		if v.Settings != nil {
			run.Settings = v.Settings
			return
		}
		words := format.Words(v.Command)
		if len(words) < 3 || words[1] != "replay" {
			run.Settings = settingsIn(words)
			return
		}
		source, shrunk := shrunkFrom(dir)
		if run.Shrunk = run.Shrunk || shrunk; !shrunk {
			source = words[2]
		}
		var found bool
		if dir, v, found = findSource(dir, v, source, shrunk); !found {
			return
		}
	}
}

// shrunkFrom returns the run directory that the run in dir was shrunk from, if any. Other
// failures found during shrinking are stored in others/, two levels below shrink.json.
func shrunkFrom(dir string) (source string, shrunk bool) {
	if parent := filepath.Dir(filepath.Clean(dir)); filepath.Base(parent) == "others" {
		dir = filepath.Dir(parent)
	}
	var report struct {
		Run string `json:"run"`
	}
	data, err := os.ReadFile(filepath.Join(dir, "shrink.json"))
	if err != nil || json.Unmarshal(data, &report) != nil {
		return "", false
	}
	return report.Run, true
}

// findSource locates the run from which the run in dir was replayed or shrunk. The recorded
// path is relative to an unknown working directory, and the runs may have been moved
// together. It therefore tries each suffix of the path under each parent of dir.
func findSource(dir string, v reports.VerdictFile, path string, shrunk bool) (string, reports.VerdictFile, bool) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", v, false
	}
	candidates := []string{path}
	for rest, more := filepath.ToSlash(path), true; more; _, rest, more = strings.Cut(rest, "/") {
		for parent := dir; parent != filepath.Dir(parent); {
			parent = filepath.Dir(parent)
			candidates = append(candidates, filepath.Join(parent, rest))
		}
	}
	for _, candidate := range candidates {
		if absolute, err := filepath.Abs(candidate); err != nil || absolute == dir {
			continue
		}
		source, err := decodeVerdict(candidate)
		if err == nil && source.Scenario == v.Scenario && source.Seed == v.Seed && (shrunk || source.PlanHash == v.PlanHash) {
			return candidate, source, true
		}
	}
	return "", v, false
}

// settingsIn returns the --set arguments of a command; it is never nil.
func settingsIn(words []string) []string {
	settings := []string{}
	for i := 1; i < len(words); i++ {
		if words[i-1] == "--set" {
			settings = append(settings, words[i])
		}
	}
	return settings
}
