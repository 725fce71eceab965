//det:ring0

package scenarios

import (
	"slices"

	"pestle/faults"
)

// This file adapts a scenario to a release that cannot sync its writes. Every power loss
// would lose messages there, and hide whatever else the run finds.

func isPowerLoss(f faultLine) bool { return faults.Kind(f.kind).Spec().CutsPower }

// withKillsForPowerLosses returns the scenario with kills in place of power losses, if its
// settings ask for that on this release.
func (s Scenario) withKillsForPowerLosses() Scenario {
	if _, unsynced := s.Target.CannotSync(); !unsynced {
		return s
	}
	s.faults = slices.Clone(s.faults)
	for i, f := range s.faults {
		if isPowerLoss(f) {
			s.faults[i].kind, s.faults[i].admin.model = string(faults.Kill), ""
		}
	}
	return s
}

// unsyncedNotes warns if some plan has kills in place of power losses.
func (s Scenario) unsyncedNotes() []string {
	for _, t := range s.variants() {
		if r, unsynced := t.CannotSync(); unsynced && slices.ContainsFunc(s.faults, isPowerLoss) {
			if t.Image != "" {
				return []string{"the image holds release " + t.Version + ", so the plans have kills in place of power losses: " + r.Why}
			}
			return []string{s.contradiction("target.version", "is %s, so the plans have kills in place of power losses: %s", t.Version, r.Why).Error()}
		}
	}
	return nil
}
