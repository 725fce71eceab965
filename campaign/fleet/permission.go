package fleet

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/scenarios"
)

// permissionNote returns a sentence if a plan cannot test some hazards only because compose.allow
// lacks power-loss. Otherwise it returns "".
func (s Source) permissionNote(settings []string, plan scenarios.Plan) string {
	if !s.inContainers() {
		return ""
	}
	setting := "compose.allow=" + scenarios.AllowPowerLoss
	if plan.Compose != nil && len(plan.Compose.Allow) > 0 { // the flag replaces the whole list
		setting = "compose.allow=[" + strings.Join(append(slices.Clone(plan.Compose.Allow), scenarios.AllowPowerLoss), ",") + "]"
	}
	scenario, err := s.parse(append(slices.Clone(settings), setting))
	if err != nil {
		return ""
	}
	permitted, err := scenarios.Expand(scenario, plan.Seed)
	if err != nil {
		return ""
	}
	without, with := plan.HazardScope(s.World), permitted.HazardScope(s.World)
	var leftOut []string
	for _, h := range checker.Hazards() {
		ofCluster := h.Name == checker.HazardClusterPowerLoss
		if without.Limits[h.Name] != "" && with.Limits[h.Name] != without.Limits[h.Name] && (!ofCluster || without.Nodes > 1) {
			leftOut = append(leftOut, h.Name)
		}
	}
	if leftOut == nil {
		return ""
	}
	return "these hazards are left out, because they need a permission: " + strings.Join(leftOut, ", ") +
		". To let a privileged container give the brokers a disk that fails, add --set " + format.Quoted(setting)
}
