package campaign

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"pestle/reports"
)

// Lineage records how a run's plan was derived from its scenario. A run made by replaying
// or shrinking another run inherits that run's Lineage.
type Lineage struct {
	// Settings are the --set arguments with which the scenario was loaded, as
	// path=value. They are empty if there were none, and nil if they are not known.
	Settings []string
	// Shrunk is true if shrinking changed the plan, so that no seed of the scenario
	// produces it.
	Shrunk bool
}

// maxDerivations limits how far a chain of runs, each replayed or shrunk from the previous
// one, is followed back.
const maxDerivations = 16

// LineageOf returns how the plan of the run in dir was derived from its scenario. v is the
// run's verdict.
//
// Older releases did not record this. For their runs it is recovered from the command in
// the verdict and, for a replay or a shrunk run, from the run that it was made from, as
// long as that directory can be found.
func LineageOf(dir string, v reports.VerdictFile) Lineage {
	var l Lineage
	for range maxDerivations {
		l.Shrunk = l.Shrunk || v.Shrunk
		if v.Settings != nil {
			l.Settings = v.Settings
			return l
		}
		words := shellWords(v.Command)
		if len(words) < 3 || words[1] != "replay" {
			l.Settings = settingsIn(words)
			return l
		}
		source, shrunk := shrunkFrom(dir)
		if l.Shrunk = l.Shrunk || shrunk; !shrunk {
			source = words[2]
		}
		var found bool
		if dir, v, found = findSource(dir, v, source, shrunk); !found {
			break
		}
	}
	return l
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
		source, err := reports.ReadVerdict(candidate)
		if err == nil && source.Scenario == v.Scenario && source.Seed == v.Seed && (shrunk || source.PlanHash == v.PlanHash) {
			return candidate, source, true
		}
	}
	return "", v, false
}

// ScenarioIn returns the scenario that a command printed by Pestle runs, or "" if it is not a
// `pestle run` command.
func ScenarioIn(command string) string {
	if words := shellWords(command); len(words) > 2 && words[1] == "run" {
		return words[2]
	}
	return ""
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

// shellWords splits a command that Pestle printed. Its arguments are quoted with
// single quotes, and with a backslash outside them.
func shellWords(command string) []string {
	var words []string
	var word []byte
	begun, quoted := false, false
	for i := 0; i < len(command); i++ {
		switch c := command[i]; {
		case c == '\'':
			begun, quoted = true, !quoted
		case c == '\\' && !quoted && i+1 < len(command):
			i++
			begun, word = true, append(word, command[i])
		case c != ' ' || quoted:
			begun, word = true, append(word, c)
		case begun:
			words, word, begun = append(words, string(word)), nil, false
		}
	}
	if begun {
		words = append(words, string(word))
	}
	return words
}
