package faults

import "pestle/internal/worlds"

// outOfMemory describes the fault in which the kernel's OOM killer kills the process. To
// the process this equals a kill; the fault also tests the supervisor that reads the exit
// code and restarts it. The fault takes effect at the kill. It ends when the process is
// restarted, after the duration in Fault.For.
func outOfMemory() Spec {
	return Spec{
		Kind:     OutOfMemory,
		Noun:     "out-of-memory kill",
		Class:    OfProcess,
		Does:     "the kernel's OOM killer kills the process, which is then restarted",
		Imitates: "a memory limit that is too low, a leak, or another process that uses all memory",
		Survives: "no acknowledged message is lost; unanswered sends have an unknown outcome",
		ForIs:    "the time between the process's exit and its restart",
		MinFor:   0,
		MaxFor:   10 * minute,
		Worlds:   worlds.With(worlds.LimitsResources),
		Roles:    everyRole(),

		Ends:      true,
		TakesAway: true,
		InProject: true,
	}
}
