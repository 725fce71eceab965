package hazards

import "slices"

// all lists the hazards, in the order in which results list them.
//
//det:table never written
var all = []Hazard{
	nodeCrash(),
	clusterCrash(),
	powerLoss(),
	clusterPowerLoss(),
	directoryLoss(),
	writeError(),
	syncError(),
	partition(),
	leaderChange(),
	longOutage(),
	redelivery(),
	leaseExpiry(),
	replicaRead(),
	gracefulStop(),
	delayedMessages(),
	connectionLoss(),
	largeBacklog(),
	readError(),
	redeploy(),
	divergedLog(),
	catchUp(),
	leaderReturn(),
	rebalance(),
	memoryLimit(),
}

// All returns the hazards, in the order in which results list them.
func All() []Hazard { return slices.Clone(all) }

// Find returns the hazard with a name. For a name of a later release, it has only that name.
func Find(name string) Hazard {
	i := slices.IndexFunc(all, func(h Hazard) bool { return h.Name == name })
	if i < 0 {
		return Hazard{Name: name}
	}
	return all[i]
}
