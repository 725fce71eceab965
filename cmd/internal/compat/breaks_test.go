package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// breaks lists what the latest release's manual shows and no longer works. key names a difference, or
// several if it ends with *. step is a part of its upgrade step in the changelog. A release empties the list.
var breaks = []struct{ key, step string }{
	{"plan inputs/kill.yaml", formerTries},
	{"plan inputs/minimal.yaml", formerTries},
	{"plan scenarios/hunt-full-disks.yaml", formerTries},
	{"plan scenarios/hunt-lean.yaml", formerTries},
	{"plan scenarios/hunt-overload.yaml", formerTries},
	{"plan scenarios/usual.yaml", formerTries},
	{"policy-key allowed[].one_in default", "`one_in` no longer lists a default"},
}

const formerTries = "Write `tries: 4` for the former default"

func TestStaticEveryBreakHasAnUpgradeStep(t *testing.T) {
	changelog := string(must(os.ReadFile(filepath.Join(source, "CHANGELOG.md")))(t))
	_, steps, _ := strings.Cut(changelog, "### Action needed\n")
	steps, _, _ = strings.Cut(steps, "\n## ")
	for _, b := range breaks {
		if b.step == "" || !strings.Contains(steps, b.step) {
			t.Errorf("%q: the changelog's first \"Action needed\" lacks %q", b.key, b.step)
		}
	}
}
