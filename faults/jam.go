package faults

import "pestle/internal/worlds"

// jam describes the fault that holds all traffic between the target and its peers and
// delivers it in one burst on healing. No data is lost, but all of it is late.
func jam() Spec {
	return Spec{
		Kind:     Jam,
		Class:    OfNetwork,
		Does:     "traffic to and from the target is held back, and then delivered in one burst",
		Imitates: "a busy switch that buffers packets, or a virtual machine that is migrated with its queues",
		Survives: "all properties hold; sends may time out with an unknown outcome, and still arrive long after their timeout",
		ForIs:    "the time from the first held packet to the burst",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the process at the other end of the link (by default, every other process)", Optional: true},
		},
		Worlds:       worlds.Names(),
		Roles:        everyRole(),
		Severs:       true,
		HoldsPackets: true,
		ByProxy:      true,
	}
}
