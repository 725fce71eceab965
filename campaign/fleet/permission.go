package fleet

import (
	"strings"

	"pestle/checker"
	"pestle/hazards"
	"pestle/scenarios"
)

// permissionNote returns a sentence if a plan cannot test some hazards only because compose.allow
// lacks power-loss. Otherwise it returns "".
func (s Source) permissionNote(plan scenarios.Plan) string {
	scope := plan.HazardScope(s.World)
	var leftOut []string
	arguments := ""
	for _, h := range hazards.All() {
		if lack := scope.Lacks[h.Name]; lack.Needs == checker.NeedsPermission && scope.Applies(h, scope.Nodes) {
			leftOut, arguments = append(leftOut, h.Name), lack.Switch
		}
	}
	if leftOut == nil {
		return ""
	}
	return "these hazards are left out, because they need a permission: " + strings.Join(leftOut, ", ") +
		". To let a privileged container give the brokers a disk that fails, add " + arguments
}
