package faults

import "pestle/internal/worlds"

// kill describes the fault that crashes a process with SIGKILL, so it cannot flush or shut
// down. Data already written to the operating system survives; data in the process's memory
// is lost. The fault takes effect with the signal. It ends when the process is restarted,
// after the duration in Fault.For.
func kill() Spec {
	return Spec{
		Kind:     Kill,
		Class:    OfProcess,
		Does:     "the process is killed with SIGKILL, and restarted later",
		Imitates: "a crash, the kernel's OOM killer or kill -9",
		Survives: "no acknowledged message is lost; unanswered sends have an unknown outcome",
		ForIs:    "the time between the process's exit and its restart",
		MinFor:   0,
		MaxFor:   10 * minute,
		Worlds:   worlds.Names(),
		Roles:    everyRole(),

		Ends:      true,
		TakesAway: true,
		BySignal:  true,
		InProject: true,
		Commands:  []string{"kill", "start"},
		Params: []Param{
			{Name: "count", Is: "how many more times the process is killed while it restarts", Max: 20, Optional: true},
		},
	}
}
