package faults

// cpuSlow describes the fault that throttles the process's CPU: computation takes Factor
// times as long, and input queues up meanwhile. Disk and network speed are unaffected.
func cpuSlow() Spec {
	return Spec{
		Kind:     CPUSlow,
		Class:    OfProcess,
		Does:     "the process gets a small share of a processor: all it computes takes several times as long",
		Imitates: "a container that is throttled, a noisy neighbour, a processor that is too hot",
		Survives: "everything; sends may time out and be unknown, leases that ran out meanwhile are delivered again",
		ForIs:    "its length",
		// The kernel enforces CPU quotas in periods of 100 ms.
		MinFor: 100 * millisecond,
		MaxFor: 10 * minute,
		Params: []Param{
			// The kernel's smallest quota is 1% of a CPU.
			{Name: "factor", Unit: InNumber, Is: "how many times as long; the share is one processor divided by it", Min: 2, Max: 100},
		},
		Worlds: simAndDocker(),
		Roles:  everyRole(),
	}
}
