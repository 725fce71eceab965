package faults

import "pestle/internal/worlds"

// setReplicas describes the operation that changes the workload's replication factor. While
// the topic has fewer replicas than at the start, faults that can destroy a broker's data are
// skipped, because the remaining replicas would not be expected to survive them.
func setReplicas() Spec {
	return Spec{
		Kind:     SetReplicas,
		Noun:     "change of the replica count",
		Class:    OfOperation,
		Does:     "the number of replicas of the workload's topic is changed",
		Imitates: "an operator scaling a topic down or up",
		Survives: "no acknowledged message is lost, the change completes, and every new replica catches up",
		ForIs:    "the time between the change and its rollback",
		MaxFor:   10 * minute,
		Worlds:   worlds.With(worlds.AdminCalls),
		Roles:    brokersOnly(),
		Params: []Param{
			{Name: "count", Is: "the new number of replicas", Min: 1, Max: maxPerOperation},
			{Name: "then", Unit: NoNumber, Is: "the next step: with then: rollback, the previous number of replicas is restored", Optional: true},
		},
	}
}
