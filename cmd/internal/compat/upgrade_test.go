package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestRollingUpgrade upgrades a cluster of the latest release among kills, rolls it back, and
// upgrades it for good. It builds the release's broker from the git history.
func TestRollingUpgrade(t *testing.T) {
	now := needSuite(t)
	all := must(listReleases(source))(t)
	commit := all[len(all)-1].Commit
	if exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run() != nil {
		t.Skip("the git history does not have this release; in a shallow clone, run git fetch --unshallow")
	}
	old := must(buildBroker(source, commit))(t)
	t.Parallel()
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
