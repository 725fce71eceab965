package stored

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"pestle/campaign/result"
)

func TestTargetOfFirstReleaseComesFromThePlan(t *testing.T) {
	dir := t.TempDir()
	writePlan(t, filepath.Join(dir, "runs", "a-2"), `{"schema":1,"target":{"kind":"nsq"}}`)
	records := []result.Record{{Scenario: "a", Dir: "runs/a-1"}, {Scenario: "a", Dir: "runs/a-2"}}
	if got := targetOf(dir, result.Scenario{Name: "a", World: "process"}, records); got != "nsq" {
		t.Errorf("the target is %q, want nsq", got)
	}
}

func writePlan(t *testing.T, dir, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "plan.json"), []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}
