package hazards

import "pestle/faults"

// clusterCrash is tested by the episodes of node-crash, which kill all brokers.
func clusterCrash() Hazard {
	return Hazard{
		Name:    "cluster-crash",
		Means:   "all brokers are killed at once over a backlog",
		Finds:   "a cluster that only replicates in memory",
		Example: overBacklog("kind: kill, target: brokers, for: 500ms"),

		Needs:   Needs{Cluster: true, Limit: disclaimedAs(FragileKill), Restarts: oneOf(faults.Kill)},
		Blame:   Blame{Fault: func(f Struck) bool { return f.Spec.Crashes() && !f.Spec.CutsPower && f.hitsWholeCluster() }},
		Observe: func(run Run) Observer { return observeAll(run, anyAge, kills) },
	}
}
