package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pestle/internal/testsize"
)

// cannotRoll is the one release whose brokers cannot share a cluster with this build's.
const cannotRoll = "0.1.0"

// TestRollingUpgrade upgrades a cluster of the latest release among kills, rolls it back, and
// upgrades it for good. At full size, it does so for each release. Unlike the other tests, it
// needs the releases' programs, which it builds from the git history.
func TestRollingUpgrade(t *testing.T) {
	now := needSuite(t)
	all := must(listReleases(source))(t)
	brokers := map[string]string{}
	for _, r := range testsize.Choose(all[len(all)-1:], all) {
		if r.Number == cannotRoll {
			continue
		}
		if brokers[r.Number] = ""; exec.Command("git", "cat-file", "-e", r.Commit+"^{commit}").Run() == nil {
			brokers[r.Number] = must(buildBroker(source, r.Commit))(t)
		}
	}
	t.Parallel()
	for number, old := range brokers {
		t.Run(number, func(t *testing.T) { upgradeFrom(t, old, now) })
	}
}

// upgradeFrom starts with the broker in the binary old, which is "" if its source is missing.
func upgradeFrom(t *testing.T, old string, now Program) {
	if old == "" {
		t.Skip("the git history does not have this release; in a shallow clone, run git fetch --unshallow")
	}
	dir := t.TempDir()
	out := now.Run(dir, "run "+filepath.Join(testdata, "upgrade.yaml")+" --seed 1 --shrink 0 --out run --set target.program="+old)
	if out.Code != 0 {
		t.Fatalf("exit code %d\n%s%s", out.Code, out.Stdout, out.Stderr)
	}
	journal := string(must(os.ReadFile(filepath.Join(dir, "run", "faults.ndjson")))(t))
	for step, want := range map[string]int{" upgraded": 6, " rolled back": 3, "feature level raised": 1} {
		if got := strings.Count(journal, step); got != want {
			t.Errorf("faults.ndjson has %q %d times, want %d:\n%s", step, got, want, journal)
		}
	}
}
