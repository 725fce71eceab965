package faults

import "pestle/internal/worlds"

// diskWriteShort describes the fault that makes the next Fault.Count writes fail after a
// partial write. The fault expires at the end of its duration, even if fewer writes have
// failed.
func diskWriteShort() Spec {
	return Spec{
		Kind:     DiskWriteShort,
		Noun:     "short write",
		Class:    OfDisk,
		Does:     "the next writes fail after writing only part of their data",
		Imitates: "an exceeded quota or a device error in the middle of a write",
		Survives: "no acknowledged message is lost; the broker may exit, and is then restarted",
		ForIs:    "the time during which writes can fail",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "count", Unit: InNumber, Is: "the number of writes that fail", Min: 1, Max: 1000},
			aimedFiles(),
		},
		Worlds: worlds.Names(),
		Roles:  brokersOnly(),

		TakesAway: true,
		Fails:     Writes,
	}
}
