package faults

import "pestle/internal/worlds"

// diskStuck describes the fault that blocks every disk operation until the fault is healed.
func diskStuck() Spec {
	return Spec{
		Kind:     DiskStuck,
		Noun:     "stuck disk",
		Class:    OfDisk,
		Does:     "every disk operation hangs",
		Imitates: "a hung storage network or a controller reset",
		Survives: "no message is acknowledged while the disk hangs, and progress resumes after the fault",
		ForIs:    "the time from the first operation that hangs until all operations complete",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Worlds:   worlds.Names(),
		Roles:    brokersOnly(),

		TakesAway:  true,
		DelaysDisk: true,
	}
}
