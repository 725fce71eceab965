package faults

import "pestle/internal/worlds"

// latency describes the fault that delays every packet between the target and its peers, in
// both directions.
func latency() Spec {
	return Spec{
		Kind:     Latency,
		Noun:     "network latency",
		Class:    OfNetwork,
		Does:     "packets are delayed in both directions",
		Imitates: "a long route or queueing in a switch",
		Survives: "all properties hold; sends may time out with an unknown outcome",
		ForIs:    "the duration of the fault",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the process at the other end of the link (by default, every other process)", Optional: true},
			{Name: "delay", Unit: InNanoseconds, Is: "the latency that is added to every packet", Min: microsecond, Max: minute},
			{Name: "jitter", Unit: InNanoseconds, Is: "the maximum extra latency, which is drawn for each packet", Max: minute, Optional: true},
		},
		Worlds:  worlds.Names(),
		Roles:   everyRole(),
		ByProxy: true,
	}
}
