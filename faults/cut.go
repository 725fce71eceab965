package faults

import "pestle/internal/worlds"

// cut describes the fault that blocks traffic between two processes in both directions.
// Data in flight is treated as lost and waits for retransmission.
func cut() Spec {
	return Spec{
		Kind:     Cut,
		Class:    OfNetwork,
		Does:     "all traffic between two processes is silently dropped",
		Imitates: "a firewall rule or a missing route",
		Survives: "sends time out with an unknown outcome, and progress resumes after the fault",
		ForIs:    "the time until the link is restored",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the process at the other end of the link"},
		},
		Worlds:       worlds.Names(),
		Roles:        everyRole(),
		Severs:       true,
		HoldsPackets: true,
		Silences:     true,
		ByProxy:      true,
	}
}
