package faults

// stop describes the fault that shuts a process down gracefully, as a deployment does:
// SIGTERM, then wait for the exit. It must lose no data or state. The fault takes effect
// with the signal and ends when the process is restarted after For.
func stop() Spec {
	return Spec{
		Kind:     Stop,
		Class:    OfProcess,
		Does:     "SIGTERM and wait for the end; the process is started again",
		Imitates: "a deployment, a reboot in order",
		Survives: "everything acknowledged",
		ForIs:    "from the end of the process to its restart",
		MinFor:   0,
		MaxFor:   10 * minute,
		Worlds:   everyWorld(),
		Roles:    everyRole(),

		Ends:      true,
		TakesAway: true,
	}
}
