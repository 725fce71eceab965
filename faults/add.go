package faults

import "pestle/internal/worlds"

// add describes the operator procedure that grows the cluster by one broker at a time. Any
// member may receive the request, so Fault.Target is ignored. The procedure counts as
// having taken effect when the cluster accepts the first new broker.
func add() Spec {
	return Spec{
		Kind:     Add,
		Noun:     "addition of a broker",
		Class:    OfOperation,
		Does:     "a new broker is started and added to the cluster",
		Imitates: "an operator growing a cluster",
		Survives: "no acknowledged message is lost; publishing continues, and the new broker catches up and becomes a voter",
		ForIs:    "not used, because the operation lasts until the change is complete",
		Worlds:   worlds.Names(),
		Roles:    brokersOnly(),
		Params: []Param{
			{Name: "count", Is: "the number of brokers to add or remove, one at a time; the default is 1", Min: 1, Max: maxPerOperation, Optional: true},
		},
	}
}
