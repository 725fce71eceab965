package hazards

import (
	"cmp"

	"pestle/faults"
)

// clusterPowerLoss is tested by the episodes of power-loss, which strike all brokers if they may.
func clusterPowerLoss() Hazard {
	return Hazard{
		Name:    "cluster-power-loss",
		Means:   "all brokers lose power at once over a recent backlog",
		Finds:   "a missing sync that the replicas hide",
		Example: overBacklog("kind: power-loss, target: brokers, for: 500ms"),

		Needs: Needs{
			Cluster: true,
			Limit:   func(s Setup) string { return cmp.Or(s.noPowerLoss(), s.NoBlackout) },
			Faults:  oneOf(faults.PowerLoss),
		},
		Disclaimer: FragileBlackout,
		Blame:      Blame{Fault: func(f Struck) bool { return f.Spec.CutsPower && f.hitsWholeCluster() }},
		Observe:    func(run Run) Observer { return observeAll(run, writtenBack, cutsPower) },
	}
}
