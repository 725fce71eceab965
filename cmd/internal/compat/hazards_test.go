package compat

import (
	"path/filepath"
	"testing"
)

// checkHazards opens the release's campaign that tested every hazard. A later release
// may ask for further hazards, but must find no other fault with it.
func (r *release) checkHazards(t *testing.T) {
	dir := r.unpack(t, storedPart)
	makeRecent(t, filepath.Join(dir, hazardsCampaign))
	r.runGreenGate(t, dir, "gate --policy hazards-gate.yaml "+hazardsCampaign)
	if _, ok := r.run(dir, "merge "+hazardsCampaign+" --out merged", pass); ok {
		r.runGreenGate(t, dir, "gate --policy hazards-gate.yaml merged")
	}
}
