package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/internal/testsize"
)

func TestSweepCatchesOnlyABrokerThatAcknowledgesBeforeItWrites(t *testing.T) {
	testsize.Large(t)
	for durability, want := range map[string]string{
		"fsync":  "only 8 of ",
		"memory": "Pestle loses acknowledged messages",
	} {
		dir := filepath.Join(t.TempDir(), "sweep")
		output, _ := exec.Command("pestle", "campaign", "targets/pestle-files", "--seeds", "9", "--parallel", "2", "--out", dir, // the result has the exit code
			"--set", "target.durability="+durability, "--set", "files.only=kill write * publish-1").CombinedOutput()
		c, err := result.Read(dir)
		if err != nil {
			t.Fatalf("%v:\n%s", err, output)
		}
		if passed := c.ExitCode == 0; passed != (durability == "fsync") {
			t.Errorf("with %s, the sweep has the exit code %d:\n%s", durability, c.ExitCode, output)
		}
		if !strings.Contains(string(output), want) {
			t.Errorf("with %s, the summary lacks %q:\n%s", durability, want, output)
		}
	}
}
