package campaign

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/rundir"
	"pestle/scenarios"
	"pestle/services"
)

func TestAFailureIsPrintedBeforeItsRepeatAndSurvivesAnInterrupt(t *testing.T) {
	dir := t.TempDir()
	note := history.AppNote(appnote.Clock{CoarseJumps: 600})
	note.Seq, note.T, note.Src = 1, 1, scenarios.Harness
	line, _ := json.Marshal(note)
	path := rundir.History(dir, scenarios.Harness)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, append(line, '\n'), 0o644); err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var printed string
	o := Options{Dir: dir, Line: func(text string) {
		printed += text
		interrupt()
	}}
	stall := checker.Property{
		Slug: checker.ApplicationProgress, Class: checker.Liveness, Status: checker.Fail, Total: 1,
		Violations: []checker.Violation{{Headline: "the worker hangs"}},
	}
	plan := scenarios.Plan{Workload: scenarios.Workload{Application: &scenarios.Application{}}, Standard: &scenarios.Standard{Time: services.TimeSkipped}}
	_, blamed := repeatExactly(ctx, plan, o, checker.Verdict{Status: checker.Fail, Properties: []checker.Property{stall}})
	if !strings.HasPrefix(printed, "note: the run has violated application-progress: the worker hangs.") {
		t.Errorf("printed %q", printed)
	}
	if blamed {
		t.Error("the failure was discarded")
	}
}
