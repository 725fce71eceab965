package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
)

// checkStoredRun judges a stored run again, and compares the given fields of its verdict too.
func (r *release) checkStoredRun(t *testing.T, dir, run string, fields ...string) {
	stored := must(os.ReadFile(filepath.Join(dir, run, "verdict.json")))(t)
	then := decode[verdict](t, stored)
	out, ok := r.run(dir, "check "+run+" --json", then.ExitCode)
	if !ok {
		return
	}
	r.compareVerdicts(run, then, decode[verdict](t, out.JSON()))
	before, now := decode[map[string]json.RawMessage](t, stored), decode[map[string]json.RawMessage](t, out.JSON())
	for _, field := range fields {
		if now[field] == nil {
			r.broken("stored "+run+" "+field, "is gone")
			continue
		}
		r.compareJSON(t, "stored "+run+" "+field, before[field], now[field])
	}
}

// checkSweep opens the release's sweep, and decides on it.
func (r *release) checkSweep(t *testing.T) {
	type coverage struct {
		Scenarios []struct{ Files json.RawMessage }
	}
	dir := r.unpack(t, storedPart)
	makeRecent(t, filepath.Join(dir, sweepCampaign))
	// Only three trials have run, and the built-in scenario may have changed since.
	const policy = "targets: [{kind: pestle, seeds: 3, accept: [file-points, changed-subject], properties: [no-data-loss, no-data-corruption, comes-back]}]"
	if err := writeFile(filepath.Join(dir, "part-gate.yaml"), []byte(policy)); err != nil {
		t.Fatal(err)
	}
	r.runGreenGate(t, dir, "gate --policy part-gate.yaml "+sweepCampaign)
	then := readJSON[coverage](t, dir, sweepCampaign, "campaign.json")
	if out, ok := r.run(dir, "merge "+sweepCampaign+" --out merged --json", pass); ok {
		now := decode[coverage](t, out.JSON())
		r.compareJSON(t, "stored sweep ", must(json.Marshal(then))(t), must(json.Marshal(now))(t))
	}
}

func (r *release) checkSweepReplay(t *testing.T) {
	r.replay(t, r.unpack(t, storedPart), sweepRun, pass)
}
