package faults

import "pestle/internal/worlds"

// stop describes the fault that shuts a process down gracefully, as a deployment does:
// SIGTERM, then wait for the exit. The process must lose no data or state. The fault takes
// effect with the signal. It ends when the process is restarted, after the duration in
// Fault.For.
func stop() Spec {
	return Spec{
		Kind:     Stop,
		Class:    OfProcess,
		Does:     "the process is stopped with SIGTERM, and restarted after it has exited",
		Imitates: "a deployment or a graceful reboot",
		Survives: "no acknowledged message is lost",
		ForIs:    "the time between the process's exit and its restart",
		MinFor:   0,
		MaxFor:   10 * minute,
		Worlds:   worlds.Names(),
		Roles:    everyRole(),

		Ends:      true,
		TakesAway: true,
		Graceful:  true,
		BySignal:  true,
		InProject: true,
		Commands:  []string{"stop", "start"},
	}
}
