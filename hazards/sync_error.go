package hazards

import (
	"cmp"

	"pestle/faults"
)

func syncError() Hazard {
	return Hazard{
		Name:    "sync-error",
		Means:   "a sync of a file with messages fails, and a backlog lasts until that broker has lost power",
		Finds:   "a failed sync that is ignored or tried again",
		Example: overBacklog(`kind: fsync-error, target: broker-1, count: 1, files: "{messages}", for: 1s`) + followedBy(faults.PowerLoss),

		Needs: Needs{
			Limit: func(s Setup) string {
				return cmp.Or(s.Disclaims(FragileKill), s.Disclaims(FragileSync), s.noPowerLoss(), s.NoBlackout)
			},
			Faults: oneOf(faults.PowerLoss, faults.FsyncError),
			FUSE:   true,
		},
		Disclaimer: FragileSync,
		Episodes:   episodesOfSyncError,
		Blame:      Blame{Fault: func(f Struck) bool { return f.Spec.Fails == faults.Syncs }},
		Observe:    observeSyncErrors,
	}
}

func episodesOfSyncError(Space) []Episode {
	list := []Episode{
		// While no sync succeeds, whatever is acknowledged before its sync is certain to be lost.
		{Rank: 11, Queues: anyBacklog(), Moment: faults.During, Restart: inBlackout},
		// A broker may trust a later sync.
		{Rank: 19, Seeds: EverySeed, Queues: oneOf(faults.Waiting), Moment: faults.JustAfter},
	}
	for i := range list {
		list[i].Impairment, list[i].Victims = faults.FailingSyncs, allBrokers()
		list[i].MainFaults, list[i].Model = oneOf(faults.PowerLoss), faults.ModelTotal
	}
	return list
}

// observeSyncErrors waits for a power loss, because the operating system keeps the data until then.
func observeSyncErrors(run Run) Observer {
	syncs := &failedCalls{outages: outages{run: run}, of: faults.Syncs}
	began := func(f *Fault) {
		if cutsPower(f) {
			syncs.expose(f.Broker)
		}
	}
	return Observer{FailedCall: syncs.remember, FaultBegan: began, Evidence: syncs.evidence}
}
