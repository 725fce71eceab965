package hazards

import (
	"cmp"
	"slices"

	"pestle/faults"
)

func directoryLoss() Hazard {
	return Hazard{
		Name:    "directory-loss",
		Means:   "all brokers lose power over a backlog, in a way that can undo changes of directories",
		Finds:   "a missing sync of a directory",
		Example: overBacklog("kind: power-loss, target: brokers, model: total, for: 500ms"),

		Needs: Needs{
			Limit: func(s Setup) string {
				return cmp.Or(s.Disclaims(FragileKill), s.Disclaims(FragileDirectory), s.noPowerLoss(), s.NoBlackout)
			},
			Faults: oneOf(faults.PowerLoss),
			FUSE:   true,
		},
		Disclaimer: FragileDirectory,
		// The episode of power-loss undoes every change of a directory. This one undoes some, and tears writes.
		Episodes: func(s Space) []Episode {
			if !slices.Contains(s.PowerLossModels, faults.ModelPOSIX) {
				return nil
			}
			return []Episode{{
				Rank: 22, Seeds: EverySeed, Queues: oneOf(faults.Publishing), MainFaults: oneOf(faults.PowerLoss), Victims: allBrokers(),
				Recipe: Recipe{Model: faults.ModelPOSIX},
			}}
		},
		Blame: Blame{
			Fault:     func(f Struck) bool { return f.UndoesDirectories && f.hitsAll() },
			Uncertain: true, // the power loss itself may be the cause
		},
		Observe: func(run Run) Observer {
			return observeAll(run, anyAge, func(f *Fault) bool { return f.Spec.CutsPower && f.UndoesDirectories })
		},
	}
}
