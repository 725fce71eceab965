package main

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"pestle/internal/testsize"
)

// A release binary must not contain the broker's fault-injection code, which only builds
// with the chaos tag include.
func TestReleaseHasNoChaos(t *testing.T) {
	testsize.Slow(t)
	t.Parallel()
	for tags, has := range map[string]bool{"": false, "chaos": true} {
		list, err := exec.Command("go", "list", "-tags="+tags, "-deps", "-f", `{{.ImportPath}} {{join .Imports " "}}`, ".").Output()
		if err != nil {
			t.Fatalf("go list -deps: %v", err)
		}
		importers := map[string][]string{}
		for line := range strings.Lines(string(list)) {
			fields := strings.Fields(line)
			for _, p := range fields[1:] {
				importers[p] = append(importers[p], fields[0])
			}
		}
		for _, p := range []string{"pestle/faults/disk", "pestle/faults/clock", "pestle/faults/control/port"} {
			// Ignore two kinds of importer: the broker's fault injection port, which is
			// itself built only with the chaos tag, and the harness packages that inject
			// disk faults into other processes.
			by := slices.DeleteFunc(importers[p], func(p string) bool {
				return slices.Contains([]string{"pestle/faults/control/port", "pestle/faults/disk/mount", "pestle/run/process"}, p)
			})
			if (len(by) > 0) != has {
				t.Errorf("in a build with tags %q %s is imported by %q; only broker_chaos.go may: the harness has pestle/faults/control", tags, p, by)
			}
		}
	}
}
