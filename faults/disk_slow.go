package faults

import "pestle/internal/worlds"

// diskSlow describes the fault that makes every disk operation take Factor times as long.
func diskSlow() Spec {
	return Spec{
		Kind:     DiskSlow,
		Noun:     "slow disk",
		Class:    OfDisk,
		Does:     "every disk operation takes several times as long",
		Imitates: "a failing disk, a noisy neighbour or a RAID rebuild",
		Survives: "all properties hold; sends may time out with an unknown outcome",
		ForIs:    "the duration of the fault",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "factor", Unit: InNumber, Is: "the factor by which disk operations are slower", Min: 2, Max: 10_000},
		},
		Worlds:     worlds.Names(),
		Roles:      brokersOnly(),
		DelaysDisk: true,
	}
}
