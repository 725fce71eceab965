package faults

// wipe describes the fault that kills a broker of a cluster and empties its data directory.
// The broker restarts under its old ID without its votes and acknowledged data. It must
// detect this, stay out of the cluster and report it. The fault takes effect with the
// signal and ends when the process is restarted after For.
func wipe() Spec {
	return Spec{
		Kind:      Wipe,
		Class:     OfMedia,
		Does:      "the broker is killed and its data directory emptied; it is started again under its old id",
		Imitates:  "a disk that was swapped, a container without its volume",
		Survives:  "everything acknowledged: the others go on, and the broker takes part in nothing until it is replaced",
		ForIs:     "from the end of the process to its restart",
		MinFor:    0,
		MaxFor:    10 * minute,
		Worlds:    everyWorld(),
		Roles:     brokersOnly(),
		Ends:      true,
		TakesAway: true,
		Cluster:   true,
	}
}
