package compat

import (
	"path/filepath"
	"testing"
)

// checkHazards opens the release's campaign that tested every hazard. Its gate must stay green
// when a later release adds a hazard.
func (r *release) checkHazards(t *testing.T) {
	dir := r.unpack(t, storedPart)
	makeRecent(t, filepath.Join(dir, hazardsCampaign))
	r.run(dir, "gate --policy hazards-gate.yaml "+hazardsCampaign, pass)
	if _, ok := r.run(dir, "merge "+hazardsCampaign+" --out merged", pass); ok {
		r.run(dir, "gate --policy hazards-gate.yaml merged", pass)
	}
}
