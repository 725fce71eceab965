package process

import (
	"slices"

	"pestle/faults"
	"pestle/internal/platform"
	"pestle/run/inject"
	"pestle/scenarios"
)

// Privileged reports whether this process may create namespaces and mount file systems. Root
// may not in a container that lacks the capability CAP_SYS_ADMIN.
func Privileged() bool { return platform.Privileged() }

// PrivilegedFaults returns the kinds of the plan's faults that a Host can inject only if it is
// Privileged, in order of first appearance.
func PrivilegedFaults(plan scenarios.Plan) (kinds []faults.Kind) {
	if len(plan.Target.Running) > 0 {
		return nil // a proxy and the user's commands inject the faults
	}
	for _, f := range plan.Faults {
		if (ofNetwork(f) || inject.NeedsFUSE(f) || f.Kind.Spec().CutsPower) && !slices.Contains(kinds, f.Kind) {
			kinds = append(kinds, f.Kind)
		}
	}
	return kinds
}
