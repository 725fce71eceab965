package faults

import "pestle/internal/worlds"

// remove describes the operator procedure that shrinks the cluster by one broker at a time,
// beginning with Fault.Target. A broker keeps running until its removal is complete. The
// procedure counts as having taken effect when the cluster accepts the first removal.
func remove() Spec {
	return Spec{
		Kind:     Remove,
		Noun:     "removal of a broker",
		Class:    OfOperation,
		Does:     "the broker is removed from the cluster, and then stopped permanently",
		Imitates: "an operator shrinking a cluster or retiring a machine",
		Survives: "no acknowledged message is lost; the cluster may refuse the removal while its majority is at risk, but completes it once it is healthy",
		ForIs:    "not used, because the operation lasts until the change is complete",
		Worlds:   worlds.Names(),
		Roles:    brokersOnly(),
		Params: []Param{
			{Name: "count", Is: "the number of brokers to add or remove, one at a time; the default is 1", Min: 1, Max: maxPerOperation, Optional: true},
			drainFirst(),
			{Name: "then", Unit: NoNumber, Is: "the next step: with then: replace, a new broker is added for each removed one", Optional: true},
		},
	}
}
