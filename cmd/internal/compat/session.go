package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// session is a script of typical commands, run in order. Their exit codes and the fields of
// their --json output are recorded.
// Change a line only when you record a release.
var session = []string{
	"version",
	"no-such-command",
	"run",
	"run kill.yaml --no-such-flag",
	"run no-such-scenario",
	"run kill.yaml --set no.such=key",
	"run kill.yaml --plant no-such-bug",
	"run kill.yaml --world sim --plant ack-before-fsync --out planted",
	"plan kill.yaml --json",
	"plan minimal.yaml --json",
	"plan running.yaml",
	"run kill.yaml --world sim --out sim-pass --json",
	"run kill.yaml --world sim --set target.durability=memory --shrink=0 --out sim-fail --json",
	"run kill.yaml --world sim --set target.nodes=3 --out cluster-pass --json",
	"run kill.yaml --world sim --set target.nodes=3 --set target.durability=memory --set faults.1.target=brokers --shrink=0 --out cluster-fail --json",
	"run calm.yaml --out sim-inconclusive --json",
	"check sim-pass --json",
	"check sim-fail --json",
	"check sim-inconclusive",
	"check no-such-run",
	"check malformed.ndjson",
	"replay sim-pass --out again/pass --json",
	"replay sim-fail --out again/fail --json",
	"shrink sim-fail --out again/small --json",
	"campaign kill.yaml --world sim --seeds 2 --out campaigns/green --json",
	"campaign kill.yaml --world sim --seeds 2 --set target.durability=memory --out campaigns/red --json",
	"campaign kill.yaml --world sim --seeds 2 --shard=1/2 --out shards/one",
	"campaign kill.yaml --world sim --seeds 2 --shard=2/2 --out shards/two",
	"merge shards/one shards/two --out again/whole --json",
	"gate --policy gate.yaml campaigns/green campaigns/red --out decision --json",
	"gate --policy strict.yaml campaigns/red --json",
	"gate --policy no-such-policy campaigns/green",
	"history campaigns --json",
	"history --compare campaigns/green campaigns/red --json",
	"init pestle",
	"systems list",
	"scenarios --json",
	"explore --replay publish --out schedules/default --json",
	"explore publish --bound 0 --parallel 1 --json",
	"explore no-such-scene",
}

// outputs are the directories, written by the scripted commands, whose file names and JSON
// fields are recorded.
var outputs = []string{"sim-pass", "sim-fail", "again/small", "campaigns/green", "campaigns/red", "again/whole", "decision", "schedules/default"}

func (f Facts) addSession(p Program, dir string) error {
	var errs []error
	for _, line := range session {
		name, _, _ := strings.Cut(line, " ")
		out := p.Run(dir, line)
		f["exit pestle "+line] = strconv.Itoa(out.Code)
		if strings.HasSuffix(line, "--json") {
			if err := f.addFields("pestle "+name, out.JSON()); err != nil {
				errs = append(errs, fmt.Errorf("pestle %s: %w: %v", line, err, out))
			}
		}
	}
	for _, name := range outputs {
		errs = append(errs, f.addFiles(dir, name))
	}
	return errors.Join(errs...)
}

// addFiles records the file names in an output directory, and the fields of its JSON files.
func (f Facts) addFiles(root, dir string) error {
	var errs []error
	for _, pattern := range []string{"*.*", "history/*", "state/*", "logs/*"} {
		paths, _ := filepath.Glob(filepath.Join(root, dir, pattern)) // it fails only for a malformed pattern
		for _, path := range paths {
			name := strings.TrimPrefix(path, filepath.Join(root, dir)+"/")
			if !strings.HasSuffix(dir, "small") || !strings.Contains(name, "/") { // skip the per-process files of a shrunk run: which ones exist depends on the shrinker's search
				f["file "+dir+"/"+name] = present
			}
			errs = append(errs, f.addFile(path, name))
		}
	}
	return errors.Join(errs...)
}

var numbers = regexp.MustCompile(`\b[0-9a-f]*[0-9][0-9a-f]*\b`)

func (f Facts) addFile(path, name string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	switch filepath.Ext(name) {
	case ".json", ".sarif":
		return f.addFields(name, text)
	case ".state":
		for line := range strings.Lines(string(text)) {
			f["state-line "+numbers.ReplaceAllString(strings.TrimSpace(line), "N")] = present
		}
	case ".ndjson", ".jsonl":
		for line := range strings.Lines(string(text)) {
			var event struct{ Ev string }
			if json.Unmarshal([]byte(line), &event) == nil && strings.HasPrefix(name, "history/") {
				err = f.addFields("history-line("+event.Ev+")", []byte(line))
			} else {
				err = f.addFields(name, []byte(line))
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
