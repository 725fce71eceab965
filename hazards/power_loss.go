package hazards

import (
	"cmp"

	"pestle/faults"
)

func powerLoss() Hazard {
	return Hazard{
		Name:    "power-loss",
		Means:   "a broker loses power over a recent backlog",
		Finds:   "a missing sync",
		Example: overBacklog("kind: power-loss, target: broker, for: 500ms"),

		Needs:    Needs{Limit: limitOfPowerLoss, Faults: oneOf(faults.PowerLoss)},
		Episodes: episodesOfPowerLoss,
		Blame:    Blame{Fault: func(f Struck) bool { return f.Spec.CutsPower && !f.hitsWholeCluster() }},
		Observe:  func(run Run) Observer { return observeEach(run, writtenBack, cutsPower) },
	}
}

func limitOfPowerLoss(s Setup) string {
	if s.Brokers == 1 {
		return cmp.Or(s.noPowerLoss(), s.NoBlackout)
	}
	return s.noPowerLoss()
}

func episodesOfPowerLoss(s Space) []Episode {
	victims := allBrokers()
	if s.ReliesOnReplicas {
		victims = oneBroker()
	}
	list := []Episode{{Rank: 6, Queues: anyBacklog(), MainFaults: oneOf(faults.PowerLoss), Victims: victims, Restart: inBlackout, Recipe: Recipe{Model: faults.ModelTotal}}}
	if s.Blackouts { // a broker may not sync what it writes in its shutdown
		list = append(list, Episode{
			Rank: 20, Seeds: EverySeed, Queues: anyBacklog(), MainFaults: oneOf(faults.Stop), Moment: faults.InRecovery, Victims: allBrokers(),
			Recipe: Recipe{Reboots: true},
		})
	}
	return list
}
