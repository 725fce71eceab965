package app

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/services"
	"pestle/services/internal/effects"
)

// CheckPrograms returns an error if a command of the plan's service cannot be started on this
// machine. release is as in Site.
func CheckPrograms(plan services.Plan, release string) error {
	a := plan.Application
	if a == nil || a.Builtin != "" {
		return nil
	}
	if _, err := os.Stat(a.Dir); err != nil {
		return fmt.Errorf("find the application's directory: %w; if the files have moved, correct workload.application.dir in plan.json", err)
	}
	if err := checkNoContainerCommand(a); err != nil {
		return err
	}
	site := Site{Dir: "/", Release: release, Nodes: []Node{{TCP: "127.0.0.1:1"}}}
	commands := map[string][]string{"prepare": a.Prepare, "invariant": a.Invariant, "pending": a.Pending, "dead_letters.command": a.DeadLetterCommand()}
	for _, e := range plan.Effects() {
		commands[strings.TrimPrefix(effects.CommandKey(e), "application.")] = e.List
	}
	if a.OwnInputs() {
		commands["send.command"] = a.Send.Command
	}
	for _, s := range a.Services() {
		at := ""
		if s.Name != "" {
			at = "processes." + s.Name + "."
			commands[at+"prepare"] = s.Prepare
		}
		if len(s.Prepare) == 0 { // otherwise the program may yet be built
			commands[at+"command"] = s.Command
		}
		if s.Ready != nil {
			commands[at+"ready.command"] = s.Ready.Command
		}
	}
	for _, key := range slices.Sorted(maps.Keys(commands)) {
		if len(commands[key]) == 0 {
			continue
		}
		name := scopeOf(plan, site, nil, faults.Process{}).expand(commands[key][0])
		if strings.Contains(name, "/") && len(a.Prepare) > 0 && key != "prepare" { // which may build it
			continue
		}
		if strings.Contains(name, "/") && !filepath.IsAbs(name) {
			name = filepath.Join(a.Dir, name)
		}
		if _, err := exec.LookPath(name); err != nil {
			return fmt.Errorf("find the program of application.%s: %w; name a program on PATH or write ./NAME, and make each argument an item of the list", key, err)
		}
	}
	return nil
}
