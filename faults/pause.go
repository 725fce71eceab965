package faults

// pause describes the fault that freezes a process, like a long GC pause or a suspended
// machine: SIGSTOP, then SIGCONT after For. Connections stay open but silent, so peers see
// timeouts instead of errors. The fault takes effect with the signal and ends when the
// process resumes.
func pause() Spec {
	return Spec{
		Kind:     Pause,
		Class:    OfProcess,
		Does:     "SIGSTOP, then SIGCONT",
		Imitates: "a long garbage collection, a starved or suspended machine",
		Survives: "everything acknowledged; leases that ran out meanwhile are delivered again",
		ForIs:    "from the freeze to the thaw",
		// A shorter pause is indistinguishable from a busy machine.
		MinFor: 10 * millisecond,
		MaxFor: 10 * minute,
		Worlds: everyWorld(),
		Roles:  everyRole(),

		TakesAway: true,
	}
}
