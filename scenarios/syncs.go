//det:ring0

package scenarios

import (
	"slices"

	"pestle/faults"
)

// This file says whether a run sees the calls sync and syncfs. The kernel does not pass them to a FUSE disk.

// cutsPowerOfFUSE reports whether a broker may lose power while its files are on a FUSE disk.
func (p Plan) cutsPowerOfFUSE() bool {
	needsFUSE := func(f faults.Fault) bool {
		spec := f.Kind.Spec()
		isOutsideFUSE := f.FailsCall() || spec.Ends
		return f.Model != "" || spec.ImpairsDisk() && !isOutsideFUSE
	}
	cutsPower := func(f faults.Fault) bool { return f.Kind.Spec().CutsPower }
	return slices.ContainsFunc(p.Faults, cutsPower) && slices.ContainsFunc(p.Faults, needsFUSE)
}

// TracesSyncs reports whether the brokers are to be traced for those calls, where the world can do that.
// Only a system file's brokers are, because no built-in system relies on them.
func (p Plan) TracesSyncs() bool { return p.Target.Description != nil && p.cutsPowerOfFUSE() }

// MayMissSyncs reports whether a power loss in a world can drop what a broker has saved with those calls.
func (p Plan) MayMissSyncs(world string) bool {
	isTraced := p.TracesSyncs() && filePointsRunIn(world, p.Target) == nil
	return p.cutsPowerOfFUSE() && !Own(p.Target) && !isTraced
}
