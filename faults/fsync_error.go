package faults

import "pestle/internal/worlds"

// ActionFilesOnly is the value of Fault.Action with which FsyncError fails no sync of a directory.
const ActionFilesOnly = "files-only"

// fsyncError describes the fault that fails the next Fault.Count syncs the way Linux does:
// the error is reported once, and the pages are then marked clean although they are not
// durable. The fault expires at the end of its duration, even if fewer syncs have failed.
func fsyncError() Spec {
	return Spec{
		Kind:     FsyncError,
		Class:    OfDisk,
		Does:     "the next syncs fail, and the data that they covered never becomes durable; in the process world, the sync of a directory can fail too, which leaves its names unsynced",
		Imitates: "a device error that the page cache reports only once",
		Survives: "only durable messages are acknowledged; the broker exits and is restarted",
		ForIs:    "the time during which syncs can fail",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "count", Unit: InNumber, Is: "the number of syncs that fail", Min: 1, Max: 1000},
			{Name: "action", Unit: NoNumber, Is: "files-only lets the sync of a directory succeed, so that a broker which exits on that error still meets a failed sync of its data", Optional: true},
			aimedFiles(),
		},
		Worlds: worlds.Names(),
		Roles:  brokersOnly(),

		TakesAway: true,
		Fails:     Syncs,
	}
}
