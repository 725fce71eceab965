package faults

import "pestle/internal/worlds"

// wipe describes the fault that kills a broker of a cluster and empties its data directory.
// The broker restarts under its old ID without its votes and acknowledged data. It must
// detect this, stay out of the cluster and report it. The fault takes effect with the
// signal. It ends when the process is restarted, after the duration in Fault.For.
func wipe() Spec {
	return Spec{
		Kind:      Wipe,
		Class:     OfMedia,
		Does:      "the broker is killed, its data directory is emptied, and it is restarted with its old id",
		Imitates:  "a swapped disk, or a container that lost its volume",
		Survives:  "no acknowledged message is lost; the other brokers continue, and this one stays out of the cluster until it is replaced",
		ForIs:     "the time between the process's exit and its restart",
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
