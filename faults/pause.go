package faults

import "pestle/internal/worlds"

// pause describes the fault that freezes a process, like a long GC pause or a suspended
// machine: SIGSTOP, then SIGCONT after the duration in Fault.For. Connections stay open but
// silent, so peers see timeouts instead of errors. The fault takes effect with the signal
// and ends when the process resumes.
func pause() Spec {
	return Spec{
		Kind:     Pause,
		Class:    OfProcess,
		Does:     "the process is suspended with SIGSTOP and resumed with SIGCONT",
		Imitates: "a long garbage collection pause, or a starved or suspended machine",
		Survives: "no acknowledged message is lost; messages whose lease expired are redelivered",
		ForIs:    "the time until the process is resumed",
		// A shorter pause is indistinguishable from a busy machine.
		MinFor: 10 * millisecond,
		MaxFor: 10 * minute,
		Worlds: worlds.Names(),
		Roles:  everyRole(),

		TakesAway: true,
		Pauses:    true,
		Silences:  true,
		BySignal:  true,
		InProject: true,
		Commands:  []string{"pause", "resume"},
	}
}
