package faults

import "pestle/internal/worlds"

// cpuSlow describes the fault that throttles the process's CPU: computation takes Factor
// times as long, and input queues up meanwhile. Disk and network speed are unaffected.
func cpuSlow() Spec {
	return Spec{
		Kind:     CPUSlow,
		Noun:     "CPU slowdown",
		Class:    OfProcess,
		Does:     "the process gets only a fraction of one CPU, so its computations take several times as long",
		Imitates: "a throttled container, a noisy neighbour or an overheated CPU",
		Survives: "all properties hold; sends may time out with an unknown outcome, and messages whose lease expired are redelivered",
		ForIs:    "the duration of the fault",
		// The kernel enforces CPU quotas in periods of 100 ms.
		MinFor: 100 * millisecond,
		MaxFor: 10 * minute,
		Params: []Param{
			// The kernel's smallest quota is 1% of a CPU.
			{Name: "factor", Unit: InNumber, Is: "the slowdown factor: the process gets one CPU divided by this number", Min: 2, Max: 100},
		},
		Worlds:    worlds.With(worlds.LimitsResources),
		Roles:     everyRole(),
		InProject: true,
	}
}
