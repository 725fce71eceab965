package faults

// kill describes the fault that crashes a process with SIGKILL, so it cannot flush or shut
// down. Data already written to the operating system survives; data in the process's memory
// is lost. The fault takes effect with the signal and ends when the process is restarted
// after For.
func kill() Spec {
	return Spec{
		Kind:     Kill,
		Class:    OfProcess,
		Does:     "SIGKILL; the process is started again",
		Imitates: "a crash, the kernel killing for memory, kill -9",
		Survives: "everything acknowledged; what was sent and not yet answered is unknown",
		ForIs:    "from the end of the process to its restart",
		MinFor:   0,
		MaxFor:   10 * minute,
		Worlds:   everyWorld(),
		Roles:    everyRole(),

		Ends:      true,
		TakesAway: true,
		Params: []Param{
			{Name: "count", Is: "so many of the starts after it are cut short by SIGKILL", Max: 20, Optional: true},
		},
	}
}
