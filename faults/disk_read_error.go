package faults

import "pestle/internal/worlds"

// diskReadError describes the fault that fails some reads with an I/O error. The same read
// may succeed when it is retried.
func diskReadError() Spec {
	return Spec{
		Kind:     DiskReadError,
		Class:    OfDisk,
		Does:     "some reads fail with an I/O error, and may succeed when retried; in the process world, opens of files fail too, a quarter as often",
		Imitates: "a weak sector or a loose cable",
		Survives: "no message is lost; one that cannot be read now is delivered later",
		ForIs:    "the duration of the fault",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "rate", Unit: InPermille, Is: "the share of reads that fail", Min: 1, Max: 1000},
			aimedFiles(),
		},
		Worlds: worlds.Names(),
		Roles:  brokersOnly(),
		Fails:  Reads,
	}
}
