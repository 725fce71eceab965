package compat

import (
	"path/filepath"
	"testing"
)

// checkHazards opens the release's campaign that tested every hazard. Its gate must stay green
// when a later release adds a hazard, and its run must replay.
func (r *release) checkHazards(t *testing.T) {
	dir := r.unpack(t, storedPart)
	r.checkStoredRun(t, dir, hazardsRun)
	makeRecent(t, filepath.Join(dir, hazardsCampaign))
	r.run(dir, "gate --policy hazards-gate.yaml "+hazardsCampaign, pass)
	if _, ok := r.run(dir, "merge "+hazardsCampaign+" --out merged", pass); ok {
		r.run(dir, "gate --policy hazards-gate.yaml merged", pass)
	}
	r.replay(t, dir, hazardsRun, pass, inconclusive) // another build schedules events differently
}
