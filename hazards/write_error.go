package hazards

import "pestle/faults"

func writeError() Hazard {
	return Hazard{
		Name:    "write-error",
		Means:   "a write to a file with messages fails, and a backlog lasts until that broker has exited or crashed",
		Finds:   "an ignored write error",
		Example: overBacklog(`kind: disk-write-short, target: broker-1, count: 1, files: "{messages}", for: 1s`) + followedBy(faults.Kill),

		Needs:      Needs{Limit: disclaimedAs(FragileKill, FragileWrite), Faults: oneOf(faults.DiskFull), FUSE: true},
		Disclaimer: FragileWrite,
		Episodes:   episodesOfWriteError,
		Blame:      Blame{Fault: func(f Struck) bool { return f.Spec.Fails == faults.Writes }},
		Observe:    observeWriteErrors,
	}
}

func episodesOfWriteError(s Space) []Episode {
	kill, short := oneOf(faults.Kill), Recipe{Failure: faults.DiskWriteShort}
	list := []Episode{
		{Rank: 7, Queues: anyBacklog(), MainFaults: kill, Moment: faults.During, Recipe: short},
		{Rank: 16, Seeds: EverySeed, Queues: oneOf(faults.Held), MainFaults: oneOf(faults.None), Recipe: short},
		// A broker may go on after a torn record.
		{Rank: 18, Seeds: EverySeed, Queues: oneOf(faults.Waiting), MainFaults: kill, Moment: faults.JustAfter, Recipe: Recipe{Failure: faults.DiskWriteShort, Once: true}},
	}
	if s.GrowsFiles {
		list = append(list, Episode{Rank: 24, Seeds: EverySeed, Queues: anyBacklog(), MainFaults: kill, Moment: faults.JustAfter, Recipe: Recipe{Failure: faults.DiskFull}})
	}
	for i := range list {
		list[i].Impairment, list[i].Victims = faults.FailingWrites, allBrokers()
	}
	return list
}

// observeWriteErrors waits for an end of the broker that leaves it no time to repair its files.
func observeWriteErrors(run Run) Observer {
	writes := &failedCalls{outages: outages{run: run}, of: faults.Writes}
	began := func(f *Fault) {
		if kills(f) {
			writes.expose(f.Broker)
		}
	}
	return Observer{FailedCall: writes.remember, FaultBegan: began, Exited: writes.expose, Evidence: writes.evidence}
}
