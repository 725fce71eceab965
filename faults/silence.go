package faults

import "pestle/internal/worlds"

// silence describes the fault that drops all packets to and from the target, without FIN or
// RST. Peers notice only through heartbeats and timeouts. Connections that neither end
// closed resume after healing.
func silence() Spec {
	return Spec{
		Kind:         Silence,
		Class:        OfNetwork,
		Does:         "all traffic to and from the target is silently dropped",
		Imitates:     "an unplugged cable or a hung machine",
		Survives:     "the broker detects missing heartbeats and delivers to other consumers, and progress resumes after the fault",
		ForIs:        "the duration of the fault",
		MinFor:       millisecond,
		MaxFor:       10 * minute,
		Worlds:       worlds.Names(),
		Roles:        everyRole(),
		Severs:       true,
		HoldsPackets: true,
		Silences:     true,
		ByProxy:      true,
	}
}
