package driver

import (
	"slices"

	"pestle/faults"
	"pestle/internal/gap"
	"pestle/scenarios"
)

// diskSurveyor is a Host that looks for the workload's messages on the disks that lose power.
type diskSurveyor interface {
	// DiskGaps returns a note if some of the brokers had none there.
	DiskGaps(brokers []string) []gap.Gap
}

// powerLossNotes returns the ways in which the run's power losses did less than they seem to.
func (l *runner) powerLossNotes() (notes []gap.Gap) {
	undoer, _ := l.Host.(DirectoryUndoer)
	lostItsModel := func(f faults.Fault) bool {
		return f.Kind.Spec().CutsPower && f.Model != "" && (undoer == nil || !undoer.UndoesDirectories(f))
	}
	if slices.ContainsFunc(l.Plan.Faults, lostItsModel) {
		const reason = "The power losses ran without their model, so they lost only what ext4 loses."
		notes = append(notes, gap.New(gap.Partial, "power-loss-model", reason).WithSwitch("test a broker on a machine with /dev/fuse, as root or in containers"))
	}
	hasOwnMessages := !l.Plan.Demands().IsUsers // an application's inputs have no mark
	if surveyor, ok := l.Host.(diskSurveyor); ok && hasOwnMessages {
		var brokers []string
		for _, p := range scenarios.Cast(l.Plan) {
			if p.Role == faults.Broker {
				brokers = append(brokers, p.Name)
			}
		}
		notes = append(notes, surveyor.DiskGaps(brokers)...)
	}
	return notes
}
