package faults

import "pestle/internal/worlds"

// diskFull describes the fault that fills the disk: files cannot be created or extended.
// Writes to space that is already allocated succeed.
func diskFull() Spec {
	return Spec{
		Kind:     DiskFull,
		Noun:     "full disk",
		Class:    OfDisk,
		Does:     "the disk has no space to create or extend a file",
		Imitates: "a full disk or an exceeded quota",
		Survives: "publishes are refused and count as failed, deliveries continue, and publishing resumes when there is space again",
		ForIs:    "the time until there is space again",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params:   []Param{aimedFiles()},
		Worlds:   worlds.Names(),
		Roles:    brokersOnly(),

		TakesAway: true,
		Fails:     Writes,
	}
}
