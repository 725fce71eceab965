package faults

// diskStuck describes the fault that blocks every disk operation until the fault is healed.
func diskStuck() Spec {
	return Spec{
		Kind:     DiskStuck,
		Class:    OfDisk,
		Does:     "no operation of the disk completes",
		Imitates: "a storage network that hangs, a controller that resets",
		Survives: "nothing is acknowledged meanwhile; afterwards all goes on",
		ForIs:    "from the first operation that hangs to the moment all complete",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Worlds:   everyWorld(),
		Roles:    brokersOnly(),

		TakesAway: true,
	}
}
