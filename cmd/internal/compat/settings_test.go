package compat

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"pestle/campaign/stored"
	"pestle/internal/rundir"
)

func (r *release) checkTwin(t *testing.T) { r.checkOwnersSettings(t, twinRun, "twin") }

func (r *release) checkConfig(t *testing.T) { r.checkOwnersSettings(t, configRun, "config") }

// checkOwnersSettings reads a run with its owner's settings. The plan must keep the field of its
// target that has them, and the verdict the settings that were in force.
func (r *release) checkOwnersSettings(t *testing.T, run, field string) {
	type plan struct{ Target map[string]json.RawMessage }
	dir := r.unpack(t, storedPart)
	r.checkStoredRun(t, dir, run, "setup")
	then := readJSON[plan](t, dir, run, rundir.PlanName).Target[field]
	if then == nil {
		t.Fatalf("the recorded plan lacks target.%s; record the release again", field)
	}
	read := must(stored.ReadPlan(filepath.Join(dir, run)))(t)
	now := decode[plan](t, must(json.Marshal(read))(t)).Target[field]
	r.compareJSON(t, "stored "+field+" ", then, now)
}

// checkSecretReplay replays the run whose plan has only a reference to its secret. The replay must
// find the value, and keep it out of its own plan.
func (r *release) checkSecretReplay(t *testing.T) {
	dir := r.replayService(t, secretRun, pass, inconclusive) // a busy machine may make it inconclusive
	for name, wanted := range map[string]bool{rundir.SecretsName: true, rundir.PlanName: false} {
		text := must(os.ReadFile(filepath.Join(dir, "replayed", name)))(t)
		if bytes.Contains(text, []byte(recordedSecret)) != wanted {
			r.broken("stored secret "+name, "the replay's file should have the value: %t", wanted)
		}
	}
}
