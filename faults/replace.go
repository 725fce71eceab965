package faults

import "pestle/internal/worlds"

// replace describes the fault that permanently kills a broker of a cluster and discards its
// data. After the duration in Fault.For, a broker with a new ID is started, and a live
// broker is asked to admit it in place of the old one. The fault takes effect with the
// signal and ends when the new broker is started.
func replace() Spec {
	return Spec{
		Kind:      Replace,
		Noun:      "replacement",
		Class:     OfMedia,
		Does:      "the broker is killed permanently, and a new broker with a new id joins in its place",
		Imitates:  "an operator replacing a lost machine",
		Survives:  "no acknowledged message is lost; publishing continues, and the new broker catches up and becomes a voter",
		ForIs:     "the time between the old broker's exit and the start of the new one",
		MinFor:    0,
		MaxFor:    10 * minute,
		Worlds:    worlds.Names(),
		Roles:     brokersOnly(),
		Ends:      true,
		TakesAway: true,
		Erases:    true,
		BySignal:  true,
		Cluster:   true,
	}
}
