package faults

// outOfMemory describes the fault in which the kernel's OOM killer kills the process. To
// the process this equals a kill; the fault also tests the supervisor that reads the exit
// code and restarts it. The fault takes effect at the kill and ends when the process is
// restarted after For.
func outOfMemory() Spec {
	return Spec{
		Kind:     OutOfMemory,
		Class:    OfProcess,
		Does:     "the kernel kills the process for want of memory; the process is started again",
		Imitates: "a limit of memory that is too low, a leak, a neighbour that takes it all",
		Survives: "everything acknowledged; what was sent and not yet answered is unknown",
		ForIs:    "from the end of the process to its restart",
		MinFor:   0,
		MaxFor:   10 * minute,
		Worlds:   simAndDocker(),
		Roles:    everyRole(),

		Ends:      true,
		TakesAway: true,
	}
}
