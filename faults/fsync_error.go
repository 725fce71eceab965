package faults

// fsyncError describes the fault that fails the next Count syncs the way Linux does: the
// error is reported once, and the pages are then marked clean although they are not
// durable. The fault expires after For, even if fewer syncs have failed.
func fsyncError() Spec {
	return Spec{
		Kind:     FsyncError,
		Class:    OfDisk,
		Does:     "the next syncs fail, and what they should have made durable is silently not",
		Imitates: "a device error that the page cache reports once",
		Survives: "nothing that was not durable is acknowledged; the broker ends itself and is started again",
		ForIs:    "until then a sync can fail",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "count", Unit: InNumber, Is: "syncs that fail", Min: 1, Max: 1000},
		},
		Worlds: everyWorld(),
		Roles:  brokersOnly(),

		TakesAway: true,
	}
}
