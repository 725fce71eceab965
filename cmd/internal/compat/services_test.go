package compat

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pestle/checker"
	"pestle/history"
)

const (
	// The directories of a service with several effects and an invariant.
	effectsCampaign = "effects"
	effectsRun      = "process-effects-fail"
	// promisesRun is the run of a service that repeats effects, which it may do only after a crash.
	promisesRun = "process-promises"
)

// promiseResults is what a service's verdict says about its promises, without the sentences.
type promiseResults struct {
	Classes   json.RawMessage
	Tolerated []struct {
		Class, Promise string
		Total          int
	}
}

// checkPromises judges the release's run with promises again. Each class of faults must keep its results.
func (r *release) checkPromises(t *testing.T) {
	dir := r.unpack(t, storedPart)
	stored := must(os.ReadFile(filepath.Join(dir, promisesRun, "verdict.json")))(t)
	then := decode[promiseResults](t, stored)
	classes := decode[[]checker.ClassResult](t, then.Classes)
	for _, status := range []checker.CellStatus{checker.CellViolated, checker.CellNotPromised} {
		if !slices.ContainsFunc(classes, func(c checker.ClassResult) bool { return c.NoRepeat.Status == status }) {
			t.Errorf("no class of the recorded run has the result %s; record the release again", status)
		}
	}
	out, ok := r.run(dir, "check "+promisesRun+" --json", fail)
	if !ok {
		return
	}
	r.compareVerdicts(promisesRun, decode[verdict](t, stored), decode[verdict](t, out.JSON()))
	now := decode[promiseResults](t, out.JSON())
	r.compareJSON(t, "stored promises ", must(json.Marshal(then))(t), must(json.Marshal(now))(t))
}

// checkPromisesReplay replays the standard fault that made the service break a promise.
func (r *release) checkPromisesReplay(t *testing.T) {
	r.replayService(t, promisesRun, fail)
}

// checkLearned checks that the scenario which the release learned still describes the same test.
func (r *release) checkLearned(t *testing.T) {
	const key = "stored learned plan "
	now, err := planLearned(r.now, r.recorded, t.TempDir())
	if err != nil {
		r.broken(key+"opens", "%v", err)
		return
	}
	then := readJSON[map[string]json.RawMessage](t, r.unpack(t, storedPart), learnedPlan)
	// The standard faults may gain faults and longer waits.
	delete(then, "standard")
	delete(then, "omissions")
	delete(then, "phases")
	r.compareJSON(t, key, must(json.Marshal(then))(t), now)
}

// checkEffects opens the release's runs of a service with several effects and an invariant, and
// decides on the campaign that passed.
func (r *release) checkEffects(t *testing.T) {
	dir := r.unpack(t, storedPart)
	events := must(os.ReadFile(filepath.Join(dir, effectsRun, "history", "harness.ndjson")))(t)
	if !bytes.Contains(events, []byte(history.NoteAppClosed)) {
		t.Error("the recorded run has no closed trial; record the release again")
	}
	r.checkStoredRun(t, dir, effectsRun, "classes")
	makeRecent(t, filepath.Join(dir, effectsCampaign))
	r.runGreenGate(t, dir, "gate --policy effects-gate.yaml "+effectsCampaign)
}

// checkEffectsReplay replays the standard fault after which the service repeated an effect.
func (r *release) checkEffectsReplay(t *testing.T) {
	r.replayService(t, effectsRun, fail)
}
